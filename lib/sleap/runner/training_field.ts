/** The training options that all trainers share, and the name of the predictions file. */

import { z } from "zod";
import { specifiedShape } from "./training_option.ts";

/** The predictions file, within the output folder. */
export const PREDICTIONS_NAME = "predictions.slp";

/** The common training options. */
export const trainingFields = {
  ...specifiedShape(),
  /** Whether to predict on the training labels afterwards. */
  predict: z.boolean().optional(),
};

/** The inputs in which the prediction of a split training finds its models, as `trained/1`. */
export const TRAINED_FOLDER = "trained";
