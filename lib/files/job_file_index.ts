/** Summarizes the files in a folder that has one for each job, and reads only those that have changed. */

import { sep } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { isJobId, type JobId } from "../base/id.ts";
import { memoized } from "../base/memoized.ts";
import { fileStampSync } from "../os/disk/file_stamp.ts";
import { namesInSync } from "../os/folder_content.ts";
import type { StampedCache } from "./stamped_cache.ts";

/** Follows a job's ID in the name of its file. */
export const JOB_FILE_ENDING = ".jsonl";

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

/** Returns the current stamps of the jobs' files in `folder`. */
export function jobFileStamps(folder: string): JobStamps {
  const stamps = new Map<JobId, string | undefined>();
  for (const id of jobFileIds(folder)) {
    stamps.set(id, fileStampSync(folder + sep + id + JOB_FILE_ENDING));
  }
  return stamps;
}

/** Returns the IDs in the names of those files. */
export function jobFileIds(folder: string): readonly JobId[] {
  return listingOf(folder)();
}

/** Several parts of a command need the same listing, which is slow after thousands of jobs. */
const listingOf = memoized((folder: string) =>
  untilFolderChanges(
    folder,
    () =>
      namesInSync(folder).filter((name) => name.endsWith(JOB_FILE_ENDING))
        .map((name) => name.slice(0, -JOB_FILE_ENDING.length)).filter(isJobId),
  )
);
