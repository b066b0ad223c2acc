/** Remembers the quality flags of a job's tasks, so that a list of jobs need not read all their measurements. */

import { isDeepStrictEqual } from "node:util";
import type { JobId } from "../../base/id.ts";
import type { JobRecords } from "../../results/job_records.ts";
import type { QualityFlagKind } from "../../sleap/quality/video_quality.ts";

/** The flags of each task, or null if it has no measurements. Shards count as one, under their job. */
export type TaskFlags = ReadonlyMap<JobId, readonly QualityFlagKind[] | null>;

/** @throws {Error} If the job's record cannot be read. */
export function savedFlags(records: JobRecords, jobId: JobId): TaskFlags {
  return new Map(
    records.read(jobId).tasks.entries()
      .flatMap(([id, { flags }]) => flags === undefined ? [] : [[id, flags] as const]),
  );
}

/**
 * Replaces the flags of some tasks. A task keeps its flags if its measurements have since gone.
 *
 * @throws {Error} If the disk fails.
 */
export function saveFlags(records: JobRecords, tasks: TaskFlags): void {
  records.add([...tasks].flatMap(([id, kinds]) => {
    const old = records.notesOn(id).flags;
    const flags = kinds ?? old ?? null;
    return isDeepStrictEqual(flags, old) ? [] : { id, flags };
  }));
}
