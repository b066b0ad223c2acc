/** The training options that all trainers share, and the name of the predictions file. */

import { z } from "zod";
import { gpusField } from "../../protocol/job/job_spec.ts";

/** The predictions file, within the output folder. */
export const PREDICTIONS_NAME = "predictions.slp";

/** The common training options, with the original sleap-rtc's limits. */
export const trainingFields = {
  ...gpusField,
  max_epochs: z.int().min(1).max(10_000).optional(),
  batch_size: z.int().min(1).max(256).optional(),
  learning_rate: z.number().min(1e-10).max(1).optional(),
  /** Whether to predict on the training labels afterwards. */
  predict: z.boolean().optional(),
};

/** The inputs in which the prediction of a split training finds its models, as `trained/1`. */
export const TRAINED_FOLDER = "trained";
