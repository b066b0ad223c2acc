/**
 * Remembers where this computer has last seen the predictions of each task, and their corrections. A
 * job can then follow its study after a move, and knows that a new download would lack corrections.
 */

import type { JobId } from "../../base/id.ts";
import { memoized } from "../../base/memoized.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobRecords } from "../../results/job_records.ts";
import type { Sighting, TaskNotes } from "../../results/task_notes.ts";

/** Returns a function that gives a task's notes. It reads the record of each job once. */
export function taskNotesIn(records: JobRecords): (task: JobId) => TaskNotes | undefined {
  const notesOf = memoized((job: JobId) => records.read(job).tasks);
  return (task) => notesOf(parentJobId(task)).get(task);
}

/**
 * Records that a folder has proofreading copies of the results of these tasks.
 *
 * @throws {Error} If the disk fails.
 */
export function saveReview(
  records: JobRecords,
  tasks: Iterable<JobId>,
  review: { readonly folder: string; readonly id: string },
): void {
  const notesOf = taskNotesIn(records);
  records.add([...tasks].flatMap((id) => {
    const known = notesOf(id)?.reviews;
    if (known?.[review.folder] === review.id) return [];
    return { id, reviews: { ...known, [review.folder]: review.id } };
  }));
}

/**
 * Saves sightings. Another download of a task does not replace the sighting of its corrections.
 *
 * @throws {Error} If the disk fails.
 */
export function saveSightings(records: JobRecords, sightings: ReadonlyMap<JobId, Sighting>): void {
  const notesOf = taskNotesIn(records);
  records.add([...sightings].flatMap(([id, sighting]) => {
    const old = notesOf(id)?.sighting;
    const isNews = sighting.corrected || !old?.corrected ||
      old.predictions === sighting.predictions;
    return isNews && JSON.stringify(sighting) !== JSON.stringify(old) ? { id, sighting } : [];
  }));
}
