/** Defines how a training can end. */

import { z } from "zod";

/** How a training ended. `stopped_early` means on request, with a saved model. */
export const trainingOutcomeSchema = z.enum([
  "completed",
  "stopped_early",
  "diverged",
  "failed",
  "cancelled",
]);
/** How a training ended. */
export type TrainingOutcome = z.infer<typeof trainingOutcomeSchema>;
