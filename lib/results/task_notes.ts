/**
 * Defines the lines of a job's record, and how they add up. The record has what only this computer knows:
 * where results go, what was downloaded, and what was found in it. A task's state is in its journal.
 */

import { z } from "zod";
import type { JobId } from "../base/id.ts";
import { withSharedParts } from "../base/shared_parts.ts";
import { manifestSchema } from "../protocol/job/manifest.ts";
import { recordedStatusSchema, savedProgressSchema } from "../protocol/job/saved_progress.ts";
import { jobIdSchema, peerIdSchema, roomIdSchema } from "../protocol/name/name.ts";
import { QUALITY_FLAG_KINDS } from "../sleap/quality/video_quality.ts";
import { requestFactsSchema, workerFactsSchema } from "./provenance.ts";
import { resultLayoutSchema } from "./result_layout.ts";
import {
  type SubmissionHeader,
  submissionHeaderSchema,
  type SubmittedTask,
  submittedTaskSchema,
} from "./submission_record.ts";

export const runNotesSchema = z.object({
  /** The ID of the run. */
  job_id: jobIdSchema,
  room_id: roomIdSchema,
  worker: peerIdSchema,
  run_name: z.string().max(64),
  /** The absolute local path of the package. Absent in older records. */
  package: z.string().max(4_096).exactOptional(),
  /** The absolute path of the results folder. */
  output_folder: z.string().max(4_096),
  /** The arrangement of the results in a shared folder. Absent if the folder is the job's own. */
  layout: resultLayoutSchema.exactOptional(),
  /** For the provenance record of its results. Older records have neither. */
  request_facts: requestFactsSchema.exactOptional(),
  worker_facts: workerFactsSchema.exactOptional(),
  /** When it started, by this machine's clock. */
  started_at_ms: z.number(),
  standing: recordedStatusSchema,
  heard: savedProgressSchema,
  /** The manifest of the results, once they are downloaded. */
  home: manifestSchema.exactOptional(),
  /** Where `results` has put them, which need not be `output_folder`. */
  fetched_to: z.object({ folder: z.string().max(4_096), layout: resultLayoutSchema.optional() })
    .exactOptional(),
});
/** The last run of a task that a command has followed or downloaded. The videos of a batch have none. */
export type RunNotes = z.infer<typeof runNotesSchema>;

const sightingSchema = z.object({
  predictions: z.string(),
  /** The file with the corrections, and its digest unless several files were in conflict. */
  corrected: z.object({ file: z.string(), sha256: z.string().optional() }).optional(),
});
/** The absolute paths at which one task's results were seen. */
export type Sighting = z.infer<typeof sightingSchema>;

export const folderMovesSchema = z.array(z.object({
  from: z.string(),
  to: z.string(),
  /** Whether another job's folder has taken the old name. */
  is_reused: z.boolean(),
})).readonly();
/** A folder of a job at its submission, and where it was found later. */
export type FolderMove = z.infer<typeof folderMovesSchema>[number];

const notesSchema = z.object({
  run: runNotesSchema.exactOptional(),
  /** Null if its results have no measurements. Shards count as one task, under their job's ID. */
  flags: z.array(z.enum(QUALITY_FLAG_KINDS)).readonly().nullable().exactOptional(),
  /** Why its last download could not be saved. Null once another has begun. */
  refusal: z.string().nullable().exactOptional(),
  sighting: sightingSchema.exactOptional(),
  /** The folders that have got a proofreading copy, with their IDs and its source. Paths are absolute. */
  reviews: z.record(z.string(), z.object({ id: z.string(), source: z.string() })).exactOptional(),
  /** Only under the job's own ID. The first move that contains a path applies to it. */
  moves: folderMovesSchema.exactOptional(),
  /** Whether a watch has yet to add it to its quality table. */
  is_unassessed: z.boolean().exactOptional(),
});
/** What has become of one task on this computer. */
export type TaskNotes = z.infer<typeof notesSchema>;

export const recordLineSchema = notesSchema.extend({
  /** The task, or the job. */
  id: jobIdSchema,
  header: submissionHeaderSchema.exactOptional(),
  entry: submittedTaskSchema.exactOptional(),
  /** Updates the run, without repeating all of it. */
  progress: runNotesSchema.pick({ job_id: true, standing: true, heard: true }).exactOptional(),
  /** Identifies a line that was converted from the files of an earlier release. */
  origin: z.string().exactOptional(),
});
/** One change of a record. Each of its keys replaces the earlier value. */
export type RecordLine = z.infer<typeof recordLineSchema>;

/** The sum of a record's lines. */
export class JobNotes {
  /** Absent unless the job was submitted from this computer. */
  header: SubmissionHeader | undefined;
  /** In the order of their submission. */
  readonly entries: Map<JobId, SubmittedTask> = new Map();
  readonly tasks: Map<JobId, TaskNotes> = new Map();
  readonly #origins = new Set<string>();
  #lastEntry: SubmittedTask | undefined;

  /** A converted line counts only once, so that a second conversion cannot undo a later change. */
  isRepeated({ origin }: RecordLine): boolean {
    return origin !== undefined && this.#origins.has(origin);
  }

  add(line: RecordLine): void {
    if (this.isRepeated(line)) return;
    const { id, header, entry, progress, origin, ...notes } = line;
    if (origin !== undefined) this.#origins.add(origin);
    this.header ??= header;
    if (entry !== undefined) {
      this.#lastEntry = withSharedParts(entry, this.#lastEntry);
      this.entries.set(id, this.#lastEntry);
    }
    const task = { ...this.tasks.get(id), ...notes };
    // Another command may have moved on to a later run.
    if (task.run !== undefined && task.run.job_id === progress?.job_id) {
      task.run = { ...task.run, ...progress };
    }
    if (Object.keys(task).length > 0) this.tasks.set(id, task);
  }

  get runs(): RunNotes[] {
    return [...this.tasks.values()].flatMap(({ run }) => run ?? []);
  }
}

/** Returns where the results were last downloaded, or else where they will go. */
export function downloadPlace(
  { fetched_to, output_folder, layout }: RunNotes,
): NonNullable<RunNotes["fetched_to"]> {
  return fetched_to ?? { folder: output_folder, layout };
}
