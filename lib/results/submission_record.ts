/** Defines what a computer records when it submits a job. */

import { z } from "zod";
import { folderMarkSchema } from "../os/mount_point.ts";
import { requestFactsSchema } from "./provenance.ts";
import { resultLayoutSchema } from "./result_layout.ts";
import { jobIdSchema, roomIdSchema, sha256Schema } from "../protocol/name/name.ts";

export const submissionHeaderSchema = z.object({
  version: z.literal(1),
  job_id: jobIdSchema,
  room_id: roomIdSchema,
  run_name: z.string(),
  submitted_at_ms: z.number(),
  is_batch: z.boolean(),
  /** Set if a watch has submitted it. */
  is_watched: z.literal(true).exactOptional(),
  /** For `parseDescription`. Absent if the job cannot be run again. */
  description: z.unknown().optional(),
});

export const submittedTaskSchema = z.object({
  id: jobIdSchema,
  /** Its input, as the user named it. */
  name: z.string(),
  package: z.string(),
  output_folder: z.string(),
  layout: resultLayoutSchema.exactOptional(),
  /** The folder that its download is staged in. Earlier releases did not record it. */
  destination: folderMarkSchema.exactOptional(),
  /** In a batch, the path that the names of its results begin with. */
  stem: z.string().exactOptional(),
  /** In a recursive batch, the folder of its results within any output folder. */
  subfolder: z.string().exactOptional(),
  /** Set if the task only exports `package`. */
  is_export: z.literal(true).exactOptional(),
  /**
   * Set if `--replace` has found earlier predictions of its video. Lists those that its download sets
   * aside, each with its path from `output_folder`, and the run that has made it.
   */
  replaces: z.array(z.object({ path: z.string(), run: jobIdSchema })).exactOptional(),
  request_sha256: sha256Schema.exactOptional(),
  request_facts: requestFactsSchema.exactOptional(),
  /** Why it could not be submitted. */
  error: z.string().exactOptional(),
});
/** One input of a job. */
export type SubmittedTask = z.infer<typeof submittedTaskSchema>;

/** The fields that all tasks of a job share. */
export type SubmissionHeader = z.infer<typeof submissionHeaderSchema>;

/** A job that was submitted from this computer. */
export interface Submission extends SubmissionHeader {
  readonly tasks: readonly SubmittedTask[];
}
