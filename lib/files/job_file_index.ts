/** Summarizes the files in a folder that has one for each job, and reads only those that have changed. */

import { sep } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { isJobId, type JobId } from "../base/id.ts";
import { fileStampSync } from "../os/disk/file_stamp.ts";
import { namesInSync } from "../os/folder_content.ts";
import type { StampedCache } from "./stamped_cache.ts";

/** The stamp of each job's file. One that has just changed has none. */
export type JobStamps = ReadonlyMap<JobId, string | undefined>;

/** The files of one kind. */
export interface IndexedFiles<Summary> {
  readonly stamps: JobStamps;
  readonly cache: StampedCache<Summary>;
  /** Reads a job's file. Returns `undefined` if it is empty or gone. */
  summarize(id: JobId): Promise<Summary | undefined> | Summary | undefined;
}

/**
 * Returns the current summary of each job's file.
 *
 * @param onUnreadable Called for each file that cannot be summarized.
 */
export async function indexJobFiles<Summary>(
  { stamps, cache, summarize }: IndexedFiles<Summary>,
  onUnreadable: (reason: string) => void,
): Promise<Map<JobId, Summary>> {
  const summaries = new Map<JobId, Summary>();
  for (const [id, stamp] of stamps) {
    const cached = cache.get(id, stamp);
    try {
      const summary = cached ?? await summarize(id);
      if (summary === undefined) continue;
      if (cached === undefined) cache.set(id, stamp, summary);
      summaries.set(id, summary);
    } catch (error) {
      onUnreadable(errorMessage(error));
    }
  }
  cache.keepOnly(summaries);
  cache.save();
  return summaries;
}

/** Returns a function that calls `read` again only if the folder's own stamp has changed. */
export function untilFolderChanges<Value>(folder: string, read: () => Value): () => Value {
  let last: { readonly stamp: string | undefined; readonly value: Value } | undefined;
  return () => {
    const stamp = fileStampSync(folder);
    if (stamp === undefined || last?.stamp !== stamp) last = { stamp, value: read() };
    return last.value;
  };
}

/** Returns the current stamps of the files whose names are an ID and `ending`. */
export function jobFileStamps(
  folder: string,
  ending: string,
  ids = jobFileIds(folder, ending),
): JobStamps {
  const stamps = new Map<JobId, string | undefined>();
  for (const id of ids) {
    stamps.set(id, fileStampSync(folder + sep + id + ending));
  }
  return stamps;
}

/** Returns the IDs in the names of those files. */
export function jobFileIds(folder: string, ending: string): JobId[] {
  return namesInSync(folder).filter((name) => name.endsWith(ending))
    .map((name) => name.slice(0, -ending.length)).filter(isJobId);
}
