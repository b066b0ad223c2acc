/** Defines how far a command has followed a run. */

import { z } from "zod";

/** A job's progress. It is stored, so that a later command can resume following. */
export const savedProgressSchema = z.object({
  /** The sequence number of the last event. */
  sequence: z.int().min(0),
  /** Finished epochs of the most recent model. */
  epochs: z.int().min(0),
  /** Training loss of its first epoch that has one. */
  first_loss: z.number().nullable(),
  /** Null before the first epoch, and if the last loss is not a number. */
  last_loss: z.number().nullable(),
  /** Validation losses of its first and last epochs that have one. */
  val_losses: z.tuple([z.number(), z.number()]).exactOptional(),
  /** Set if a loss of the last epoch is not a number. */
  is_diverged: z.literal(true).exactOptional(),
  /** How the job succeeded. Absent until `job_done` arrives. */
  done: z.enum(["whole", "stopped_early"]).exactOptional(),
});
/** A job's progress, as of the last event received. */
export type SavedProgress = z.infer<typeof savedProgressSchema>;

/** A job's status, as of the last event received. */
export const recordedStatusSchema = z.enum(["running", "done", "failed", "cancelled", "lost"]);
/** A job's status, as of the last event received. */
export type RecordedStatus = z.infer<typeof recordedStatusSchema>;
