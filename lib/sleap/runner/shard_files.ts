/** Names what the shards of a video pass to their merge, besides their records. */

/** The file in which a shard describes the frames that it has read. `shard.py` has the same name. */
export const SHARD_DESCRIPTION = "shard.json";

/** The file in which the worker of a shard that has failed leaves its error. */
export const SHARD_FAILURE = "failure.json";

/** Returns the folder of each shard's results among the inputs of the merge. */
export function shardFolders(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `shards/${index + 1}`);
}
