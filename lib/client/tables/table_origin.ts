/** Finds out from a study's own files how one of its tables was made. */

import { dirname, join, resolve } from "node:path";
import { badInput } from "../../base/usage_error.ts";
import { shownPath } from "../../os/shown_path.ts";
import { EXPORT_FORMATS } from "../../sleap/runner/prediction_export.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { isPoseFile, tableName, TABLES_FOLDER } from "../study/core/file_names.ts";
import { isTrackerOnly, type StudyJob } from "../study/core/job_record.ts";
import { currentOf, recordingViewOf } from "../study/core/recording_state.ts";
import { predictionsOf } from "../study/core/runs.ts";
import { judgeTables } from "../study/saved_exports.ts";
import { faultOf, StudyDisk } from "../study/study_disk.ts";
import { markedHome, wholeTree } from "../study/study_folders.ts";
import { readStudy } from "../study/study_scan.ts";
import { unreadableText } from "../study/study_warnings.ts";
import { locate } from "../study/video_search.ts";
import { exportCommand } from "../view/export_command.ts";
import { optionWords } from "../study/core/track_words.ts";
import { findRecordingModels, modelFolders, predictionOf } from "../study/recording_model.ts";

/** How a table was made. All paths are absolute. */
export interface TableOrigin {
  readonly table: string;
  readonly video: string;
  /** The `.slp` file that it shows. */
  readonly file: string;
  readonly corrected: boolean;
  readonly model: string | null;
  /** The job that has predicted, and then the one that has tracked its predictions, as far as recorded. */
  readonly steps: readonly OriginStep[];
}

/** One job behind a table. */
export interface OriginStep {
  readonly job_id: string;
  readonly submitted_at: string;
  readonly sleap_nn_version: string | null;
  readonly model_files: readonly { readonly path: string; readonly sha256: string | null }[];
  /** As flags of `track`. */
  readonly options: readonly string[];
  /** The words of the command that repeats it. Null if `obstacle` says why there is none. */
  readonly command: readonly string[] | null;
  readonly obstacle: string | null;
}

/** @throws {UsageError} If the file is not a current table of a study. */
export async function tableOrigin(path: string, known: KnownPredictions): Promise<TableOrigin> {
  const table = resolve(path);
  await using disk = new StudyDisk(known);
  const home = await markedHome(disk, dirname(table));
  const tree = home && await wholeTree(disk, home);
  const study = home && tree && await readStudy(disk, { home, tree }, { isThorough: true });
  if (study && study.saved.state === "unknown") {
    throw badInput(unreadableText(faultOf(join(home, TABLES_RECORD), study.saved)));
  }
  const name = study &&
    Object.keys(study.ledger.recordings).find((one) =>
      EXPORT_FORMATS.some((format) => join(home, TABLES_FOLDER, tableName(one, format)) === table)
    );
  if (!name) {
    throw badInput(
      `${shownPath(table)} is not the table of a recording. ` +
        `Name a file in a study's folder ${TABLES_FOLDER}.`,
    );
  }
  const recording = study.recordings.find(({ last }) => last?.name === name);
  const view = recording?.runs[0] && recordingViewOf(recording, recording.runs[0]);
  const file = view && currentOf(view);
  const tables = view ? await judgeTables(disk, view, study, name) : [];
  if (!file || tables.find((one) => one.file === table)?.state !== "current") {
    throw badInput(
      `${shownPath(table)} was edited, or its poses have changed or gone. Run: ${
        exportCommand(home)
      }`,
    );
  }
  const row = { recording, file };
  const models = await findRecordingModels(disk, [row], home);
  const { place, path: tracked } = view.video;
  const steps: OriginStep[] = [];
  for (const run of new Set([predictionOf(row) ?? file.run, file.run])) {
    const folder = dirname(predictionsOf(run) ?? file.path);
    if (run.job) steps.push(await stepOf(run.job, { folder, video: place }, disk));
  }
  return {
    table,
    video: place ?? tracked,
    file: file.path,
    corrected: file.isCorrected,
    model: models.get(row)?.name ?? null,
    steps,
  };
}

async function stepOf(
  job: StudyJob,
  { folder, video }: { readonly folder: string; readonly video: string | undefined },
  disk: StudyDisk,
): Promise<OriginStep> {
  const { job_id, request, worker } = job;
  const version = worker?.["sleap_nn_version"];
  const [given] = request.inputs.files;
  const input = given && (isPoseFile(given.path) ? await locate(disk, given, folder) : video);
  // A publication or a job stands in for files that have gone.
  const name = request.model_name ?? request.model_job;
  const models = isTrackerOnly(job)
    ? []
    : await modelFolders(disk, request, folder) ?? (name ? [name] : undefined);
  const { words: options, others } = optionWords(request.options);
  const sleap_nn_version = typeof version === "string" ? version : null;
  const [obstacle = null] = [
    ...input === undefined ? [`${given?.path} is no longer here with the content that it had`] : [],
    ...models === undefined ? ["its model is no longer here with the content that it had"] : [],
    ...others.length > 0 ? [`track has no flag for ${others.join(" or ")}`] : [],
  ];
  const command = [
    ...["sleap-rtc", "track", input ?? ""],
    ...models?.flatMap((model) => ["--model", model]) ?? [],
    ...options,
    ...sleap_nn_version === null ? [] : ["--trainer-version", sleap_nn_version],
  ];
  return {
    job_id,
    submitted_at: request.submitted_at,
    sleap_nn_version,
    model_files: request.models.files.map(({ path, sha256 }) => ({ path, sha256 })),
    options,
    command: obstacle === null ? command : null,
    obstacle,
  };
}
