/**
 * Adds the records of a prediction that has ended to its checkpoints. A shutdown may kill it before it
 * can save its last frames there itself.
 */

import { join } from "node:path";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { linkOrCopy } from "../../keeper/file_linking.ts";
import { infoIfPresent, namesIn } from "../../os/folder_content.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { newestCheckpoints, recordsCheckpoint } from "../../protocol/job/checkpoint.ts";

/** Maximum entries listed per folder. Higher: a trainer that writes many files delays its verdict. */
const ENTRIES_MAX = 100;

/** @throws {Error} If the disk fails. */
export async function addRecords(folder: JobFolder, records: string): Promise<void> {
  const info = await infoIfPresent(records);
  if (info?.isFile !== true) return;
  const sizes = new Map<string, number>();
  for (const place of [folder.checkpoints, folder.shelf, folder.resumedCheckpoints]) {
    for (const name of await namesIn(place, ENTRIES_MAX)) {
      sizes.set(name, (await infoIfPresent(join(place, name)))?.size ?? 0);
    }
  }
  const newest = newestCheckpoints([...sizes.keys()])
    .map((name) => ({ name, bytes: sizes.get(name) ?? 0 }));
  const name = recordsCheckpoint(info.size, newest);
  if (name === undefined) return;
  // The store may look at any moment, and must not find half a copy.
  const unfinished = join(folder.checkpoints, "unfinished");
  await linkOrCopy(records, unfinished);
  await renamePath(unfinished, join(folder.checkpoints, name));
}
