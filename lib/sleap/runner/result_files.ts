/** Recognizes the files among a job's results by their paths, which have forward slashes. */

import { exportFormatOf, isRendered } from "./prediction_export.ts";

/** The file that says where a job that succeeded differs from its request. */
export const WARNINGS_NAME = "sleap-rtc-warnings.txt";

/** Returns whether the file is a job's {@linkcode WARNINGS_NAME}, under the name that it was saved as. */
export function isWarningsFile(path: string): boolean {
  return /(?:^|[/.])sleap-rtc-warnings(?:\.job-[a-z0-9]+)?\.txt$/.test(path);
}

/** The provenance record in a folder that belongs to one job. */
export const PROVENANCE_NAME = "provenance.json";

/** Returns the path of the record for a result that shares its folder with other jobs' results. */
export function provenancePathOf(result: string): string {
  return `${result}.${PROVENANCE_NAME}`;
}

/** The log's name in a model's folder. */
export const MODEL_LOG_NAME = "training_log.csv";

/** The table's name beside a batch's predictions. */
export const QUALITY_TABLE = "quality.csv";
/** The hidden folder beside predictions to which `track --replace` moves the earlier ones. */
export const REPLACED_FOLDER = ".replaced";
/** The hidden record of a study's tables, which marks its folder. */
export const TABLES_RECORD = ".sleap-rtc-tables.json";

/** Returns whether the file's folder holds a model. */
export function marksModelFolder(path: string): boolean {
  return /\.ckpt$|(^|\/)training_log\.csv$/.test(path);
}

/**
 * Returns whether a training has saved this file's frames or predictions to evaluate its model.
 *
 * @param names All names in the file's folder.
 */
export function isEvaluationFile(name: string, names: ReadonlySet<string>): boolean {
  // Before version 0.1, sleap-nn wrote `labels_val_gt_0.slp` and `pred_val_0.slp`.
  return names.has(MODEL_LOG_NAME) &&
    /^(labels_(gt|pr)\..*|(labels|pred)_(train|val|test)(_gt)?(_\d+)?\.)slp$/.test(name);
}

/** Returns whether the file holds predictions that SLEAP can open. */
export function isPredictionsFile(path: string): boolean {
  return /(?:^|[/.])predictions(?:\.\d+)?(?:\.job-[a-z0-9]+)?\.slp$/.test(path);
}

/** Returns whether the file is an export of predictions. */
export function isExportedFile(path: string): boolean {
  const format = exportFormatOf(path);
  return format !== undefined && (!isRendered(format) || isRenderedVideo(path));
}

/** Returns whether the file is a video with drawn skeletons, under any name that it may be saved as. */
export function isRenderedVideo(path: string): boolean {
  const format = exportFormatOf(path);
  return format !== undefined && isRendered(format) &&
    /(?:^|[/.])predictions\.(?:[^/]+\.)?rendered(?:\.[^/]+)?\.\w+$/.test(path);
}

/** The measurements of a prediction. Like {@linkcode WARNINGS_NAME}, it sorts after the predictions. */
export const QUALITY_NAME = "sleap-rtc-quality.json";

/** Returns whether the file is a job's {@linkcode QUALITY_NAME}, under the name that it was saved as. */
export function isQualityFile(path: string): boolean {
  return /(?:^|[/.])sleap-rtc-quality(?:\.job-[a-z0-9]+)?\.json$/.test(path);
}

/** sleap-nn's metrics of a prediction on labelled frames. It sorts after the predictions too. */
export const ACCURACY_NAME = "sleap-rtc-accuracy.json";

/** Returns whether the file is a job's {@linkcode ACCURACY_NAME}, under the name that it was saved as. */
export function isAccuracyFile(path: string): boolean {
  return /(?:^|[/.])sleap-rtc-accuracy(?:\.job-[a-z0-9]+)?\.json$/.test(path);
}

/** What `tracker_input.py` leaves in the output for the measurements. It is not one of the results. */
export const TRACKER_INPUT_NAME = ".tracker-input";
/** The same for `survey_file.py`. */
export const SURVEY_NAME = ".picture-survey";
/** What `result.py` leaves in the output if it is killed while it saves. */
export const UNFINISHED_NAME = ".unfinished.slp";
/** The codes of the warnings, which the worker takes out of the output and reports. */
export const OUTCOMES_NAME = ".stage-outcomes";
/** What `output_transit.py` leaves in the output if it is killed. */
const PARTIAL_COPY_NAME = ".partial-copy";
/** What sleap-io 0.10 leaves beside a file if it is killed while it saves that. */
const INTERRUPTED_SAVE = /^\.tmp-[\da-f]{8}\./;

/** Returns whether a stage has left a file that is not one of the results. */
export function isStageLeftover(name: string): boolean {
  return [TRACKER_INPUT_NAME, SURVEY_NAME, UNFINISHED_NAME, PARTIAL_COPY_NAME].includes(name) ||
    INTERRUPTED_SAVE.test(name);
}

/** What `partial_result.py` leaves in the output of a prediction that lacks frames. */
export const PARTIAL_MARK_NAME = ".partial-result";

/** Begins the name of each result of such a prediction. */
export const PARTIAL_PREFIX = "partial.";
/**
 * The records of a prediction: the batches that no later attempt need predict again. They are among the
 * results only if those lack frames.
 */
export const FRAMES_CHECKPOINT_NAME = "sleap-rtc-checkpoint.bin";

/** The poses of a job whose tracker has failed. `result.py` has the same name. */
export const UNTRACKED_NAME = "untracked.slp";

/** Returns whether the file is named like the poses of a job that was stopped or has failed. */
export function isPartialPredictions(path: string): boolean {
  return /(?:^|[/\\.])partial\.(?:predictions|untracked)(?:\.job-[a-z0-9]+)?\.slp$/.test(path);
}

/** Returns whether the file has the poses that such a job has left. Without tracks, they may be complete. */
export function isUnfinishedPoses(path: string): boolean {
  return isPartialPredictions(path) || /(?:^|[/\\.])untracked(?:\.job-[a-z0-9]+)?\.slp$/.test(path);
}

/** Returns whether the file is a job's {@linkcode FRAMES_CHECKPOINT_NAME}, under the name that it was saved as. */
export function isFramesCheckpoint(path: string): boolean {
  return /(?:^|[/.])sleap-rtc-checkpoint(?:\.\d+)?(?:\.job-[a-z0-9]+)?\.bin$/.test(path);
}

/** Returns the name in the output of a converted configuration of SLEAP 1.4. It is not a result. */
export function convertedName(config: string): string {
  return `.converted-${config}`;
}

/** Returns the results that programs are told about. Records of a job are not among them. */
export function listedFiles<File extends { readonly path: string }>(
  files: readonly File[],
): File[] {
  const records = [isQualityFile, isAccuracyFile, isFramesCheckpoint];
  return files.filter(({ path }) => !records.some((isRecord) => isRecord(path)));
}
