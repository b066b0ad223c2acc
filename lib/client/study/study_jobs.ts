/** Tells which of this computer's batches continue or export an earlier one. */

import { dirname } from "node:path";
import type { JobId } from "../../base/id.ts";
import type { LocalStore } from "../local/local_store.ts";
import { firstCopyIn } from "./folder_records.ts";
import { StudyDisk } from "./study_disk.ts";

/** The part that a batch plays in its study. */
export interface StudyStep {
  /** The batch that began the study. */
  readonly first: JobId;
  readonly kind: "track" | "resume" | "export";
}

/** Returns the step of each batch. `jobs` reports the submissions that cannot be read. */
export async function studySteps(store: LocalStore): Promise<Map<JobId, StudyStep>> {
  await using disk = new StudyDisk(store.predictions);
  const batches = [...await store.summaries(() => {})].filter(([, { folders }]) =>
    folders.length > 0
  )
    .sort(([, one], [, other]) => one.submittedAtMs - other.submittedAtMs);
  const steps = new Map<JobId, StudyStep>();
  const firstIn = new Map<string, JobId>();
  for (const [id, { folders, isResumed, exportedFolder }] of batches) {
    const source = exportedFolder && (await firstCopyIn(disk, exportedFolder))?.record.source;
    const homes = exportedFolder === null ? folders : [source ? dirname(source) : exportedFolder];
    const [first = id] = isResumed ? homes.flatMap((folder) => firstIn.get(folder) ?? []) : [];
    for (const folder of homes) firstIn.set(folder, first);
    steps.set(id, {
      first,
      kind: exportedFolder !== null ? "export" : first === id ? "track" : "resume",
    });
  }
  return steps;
}
