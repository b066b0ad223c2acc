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
 * Records that a folder has proofreading copies.
 *
 * @param sources The predictions that were copied, by their task.
 * @throws {Error} If the disk fails.
 */
export function saveReview(
  records: JobRecords,
  { folder, id }: { readonly folder: string; readonly id: string },
  sources: ReadonlyMap<JobId, string>,
): void {
  const notesOf = taskNotesIn(records);
  records.add([...sources].flatMap(([task, source]) => {
    const known = notesOf(task)?.reviews;
    if (known?.[folder]?.id === id && known[folder].source === source) return [];
    return { id: task, reviews: { ...known, [folder]: { id, source } } };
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
