/** Defines the part of a job's view that a list shows, which is small enough to be cached. */

import { z } from "zod";
import { jobIdSchema, peerIdSchema } from "../../protocol/name/name.ts";
import { QUALITY_FLAG_KINDS } from "../../sleap/quality/video_quality.ts";
import type { JobView } from "./task_view.ts";

const text = z.string().optional();
const number = z.number().optional();

/** The row of a job that has ended, and so has no place in the queue. */
export const settledRowSchema = z.object({
  jobId: jobIdSchema,
  state: z.enum(["succeeded", "failed", "cancelled"]),
  detail: z.literal("lost").optional(),
  worker: peerIdSchema.optional(),
  isOurs: z.boolean(),
  owner: text,
  person: text,
  runName: text,
  title: text,
  model: text,
  kind: text,
  input: text,
  failure: text,
  startedAtMs: number,
  submittedAtMs: number,
  epochs: number,
  keepers: z.array(peerIdSchema).optional(),
  isPartial: z.literal(true).optional(),
  isDownloaded: z.boolean().optional(),
  downloadError: text,
  flags: z.array(z.enum(QUALITY_FLAG_KINDS)).optional(),
  flaggedTasks: number,
  counts: z.object({
    total: z.number(),
    queued: z.number(),
    running: z.number(),
    succeeded: z.number(),
    failed: z.number(),
    cancelled: z.number(),
    partial: number,
  }).optional(),
  missing: z.object({ names: z.array(z.string()), command: z.string() }).optional(),
  tasks: z.array(z.object({ epochs: number })),
});
type SettledRow = z.infer<typeof settledRowSchema>;
type LiveField = "position" | "queueStatus" | "trouble" | "waitsFor" | "progress";

/** A job in a list. `tasks` may lack those that have no epochs. */
export type JobRow =
  & Pick<JobView, "jobId" | "state" | "isOurs">
  & { readonly [Key in Exclude<keyof SettledRow, "tasks"> | LiveField]?: JobView[Key] | undefined }
  & { readonly tasks: Readonly<SettledRow["tasks"]> };

/** Returns the row of a job, or `undefined` if the job has not ended. */
export function settledRow(job: JobView): SettledRow | undefined {
  return settledRowSchema.safeParse({ ...job, tasks: job.tasks.filter(({ epochs }) => epochs) })
    .data;
}
