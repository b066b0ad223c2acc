/** Summarizes a job's record, so that a command with a long history reads only the records that it needs. */

import { dirname, resolve } from "node:path";
import { z } from "zod";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { folderMovesSchema, type JobNotes, type RunNotes, runNotesSchema } from "./task_notes.ts";

const submissionSchema = z.object({
  runName: z.string(),
  submittedAtMs: z.number(),
  isTraining: z.boolean(),
  tasks: z.int(),
  /** The folders of a batch's predictions. */
  folders: z.array(z.string()),
  /** The folder of its first results, if that is a mount point. */
  mountPoint: z.string().nullable(),
  /** The output folder of a prediction that is no batch. */
  singleFolder: z.string().nullable(),
  isResumed: z.boolean(),
  /** The folder of the first file, if it only exports. */
  exportedFolder: z.string().nullable(),
  moves: folderMovesSchema.optional(),
});
export type SubmissionSummary = z.infer<typeof submissionSchema>;

const runSchema = runNotesSchema.pick({
  job_id: true,
  room_id: true,
  worker: true,
  run_name: true,
  package: true,
  started_at_ms: true,
  standing: true,
}).extend({ isTraining: z.boolean(), isDownloaded: z.boolean() });
export type RunOutline = z.infer<typeof runSchema>;

export const recordSummarySchema = z.object({
  submission: submissionSchema.nullable(),
  runs: z.array(runSchema),
});
export type RecordSummary = z.infer<typeof recordSummarySchema>;

const resumedSchema = z.object({ resume: z.literal(true) });

export function summarizeRecord(notes: JobNotes): RecordSummary {
  return { submission: summarizeSubmission(notes), runs: notes.runs.map(outlineOfRun) };
}

function summarizeSubmission({ header, entries, tasks }: JobNotes): SubmissionSummary | null {
  if (header === undefined) return null;
  const [first] = entries.values();
  const { trains, predicts } = kindTraits(first?.request_facts?.options["kind"]);
  const { path, mount_point } = first?.destination ?? {};
  const folders = entries.values().flatMap(({ stem }) => stem === undefined ? [] : [dirname(stem)]);
  return {
    runName: header.run_name,
    submittedAtMs: header.submitted_at_ms,
    tasks: entries.size,
    isTraining: trains,
    isResumed: header.is_watched === true || resumedSchema.safeParse(header.description).success,
    exportedFolder: first?.is_export ? dirname(resolve(first.package)) : null,
    singleFolder: first && predicts && !header.is_batch ? resolve(first.output_folder) : null,
    mountPoint: path !== undefined && path === mount_point ? path : null,
    folders: [...new Set(folders)],
    moves: tasks.get(header.job_id)?.moves,
  };
}

function outlineOfRun(run: RunNotes): RunOutline {
  const isTraining = kindTraits(run.request_facts?.options["kind"] ?? "train").trains;
  return runSchema.parse({ ...run, isTraining, isDownloaded: run.home !== undefined });
}
