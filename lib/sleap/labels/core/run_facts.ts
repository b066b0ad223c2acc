/** What a file of predictions says about the run that made it. */

import { z } from "zod";

/** The settings that move points slightly, and that the worker may choose. */
export const networkSchema = z.object({
  batch_size: z.int(),
  /** How a point is placed between pixels. */
  integral_refinement: z.string().exactOptional(),
  /** These two are set for a run on CUDA. */
  memory_format: z.string().exactOptional(),
  precision: z.string().exactOptional(),
});

export const runFactsSchema = z.object({
  /** Identifies the run in every file that is saved from its predictions. */
  origin: z.string().exactOptional(),
  network: networkSchema.exactOptional(),
});
export type RunFacts = z.infer<typeof runFactsSchema>;
