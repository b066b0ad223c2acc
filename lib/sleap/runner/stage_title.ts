/** The titles and notices that a job's stages print among the trainer's output. */

import { stageInSentence } from "../../protocol/compat/sentences.ts";
import type { StageCode, StageLine } from "../../protocol/job/stage_outcome.ts";
import type { ExportFormat } from "./prediction_export.ts";

/** The titles of the stages that follow once the predictions or models are saved. */
export const RESTORING_TITLE = "Restoring the video paths";
export const QUALITY_TITLE = "Measuring the quality";

/** Returns the title of an export. */
export function exportTitle(format: ExportFormat): string {
  return `Writing ${format}`;
}

/** The title of the prediction on the training labels. */
export const PREDICTION_TITLE = "Predicting on the labels";

/** Returns the title of a model's training. `index` counts from 0. */
export function trainingTitle(index: number, count: number, name: string): string {
  return `Training model ${index + 1}/${count}: ${name}`;
}

/** Returns the index of the model whose training `line` announces, if it is such a title. */
export function titledModel(line: StageLine): number | undefined {
  const stage = stageOf(line);
  return stage?.code === "training" ? stage.model : undefined;
}

/** Returns the stage that a line announces, if any. */
export function stageOf({ text, stage }: StageLine): StageCode | undefined {
  return stage ?? stageInSentence(text);
}

/** Ends the warning about a failed cleanup stage. */
export const CLEANUP_FAILED =
  "failed. The model is not affected, but check the video paths in its .slp files.";

/** Begins the lines in which a prediction says which frames it has read or kept. */
export const FRAME_NOTE = "Note on frames:";

/** Whether a line of a job's output shows that at least one model is completely trained. */
export function showsTrainedModel(line: StageLine): boolean {
  // sleap-nn logs the last of these before it evaluates the model.
  return stageOf(line)?.code === "prediction" || (titledModel(line) ?? 0) > 0 ||
    /\bFinished training at: /.test(line.text);
}

/** Returns whether a line of a job's output is for the user, and is printed without `--verbose`. */
export function isNotice(line: StageLine): boolean {
  return line.text.endsWith(CLEANUP_FAILED) || stageOf(line)?.code === "retry" ||
    line.text.startsWith(FRAME_NOTE);
}

/** The line about a stage without a GPU that was killed for the first time. */
export const RERUN_NOTICE =
  "This step was killed, probably for lack of memory. It runs again alone.";

/** Returns the line about a prediction that has crashed, and is repeated. `end` is its signal or exit code. */
export function crashNotice(end: string | number): string {
  const how = typeof end === "number" ? `crashed with code ${end}` : `was killed by ${end}`;
  const cause = end === "SIGKILL" ? ", probably for lack of memory" : "";
  return `The prediction ${how}${cause}. Continuing from its saved frames.`;
}

/** Returns the line about an optional stage that a request to stop has ended or skipped. */
export function stoppedNotice(loss: string): string {
  return `${loss}, because the job was stopped.`;
}

/** Returns the line about a failed optional stage. `end` is its exit code or signal, if known. */
export function lossNotice(loss: string, end?: string | number): string {
  const how = typeof end === "number" ? `exit code ${end}` : end;
  const failed = how === undefined ? "failed" : `failed with ${how}`;
  const cause = end === "SIGKILL" ? "was killed, probably for lack of memory" : failed;
  return `${loss}, because that step ${cause}. See \`sleap-rtc logs\`.`;
}
