/**
 * Remembers where this computer has last seen the predictions of each task, and their corrections. A
 * job can then follow its study after a move, and knows that a new download would lack corrections.
 */

import type { JobId } from "../../base/id.ts";
import { memoized } from "../../base/memoized.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobRecords } from "../../results/job_records.ts";
import type { Sighting } from "../../results/task_notes.ts";

/** Returns a function that gives a task's sighting. It reads the record of each job once. */
export function sightingsIn(records: JobRecords): (task: JobId) => Sighting | undefined {
  const notesOf = memoized((job: JobId) => records.read(job).tasks);
  return (task) => notesOf(parentJobId(task)).get(task)?.sighting;
}

/**
 * Saves sightings. Another download of a task does not replace the sighting of its corrections.
 *
 * @throws {Error} If the disk fails.
 */
export function saveSightings(records: JobRecords, sightings: ReadonlyMap<JobId, Sighting>): void {
  const seen = sightingsIn(records);
  records.add([...sightings].flatMap(([id, sighting]) => {
    const old = seen(id);
    const isNews = sighting.corrected || !old?.corrected ||
      old.predictions === sighting.predictions;
    return isNews && JSON.stringify(sighting) !== JSON.stringify(old) ? { id, sighting } : [];
  }));
}
