/** Defines the files that the worker and the runner of a job's stages share to stop one model. */

import { z } from "zod";

/** The files through which one model of several is stopped. Only their existence counts. */
export const modelStopFilesSchema = z.object({
  /** Written by the worker, out of the trainer's reach. */
  request: z.string(),
  /** The trainer's stop file, written by the process that runs the stages. So are the next two. */
  stop: z.string(),
  started: z.string(),
  ended: z.string(),
});
export type ModelStopFiles = z.infer<typeof modelStopFilesSchema>;
