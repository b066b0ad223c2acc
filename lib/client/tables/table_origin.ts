/** Finds out from a study's own files how one of its tables was made. */

import { dirname, extname, join, resolve } from "node:path";
import { badInput } from "../../base/usage_error.ts";
import { shownPath } from "../../os/shown_path.ts";
import { EXPORT_FORMATS } from "../../sleap/runner/prediction_export.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import type { RecordedInput, StudyJob } from "../study/core/job_record.ts";
import { isPoseFile } from "../study/core/pose_files.ts";
import { exportedAround } from "../study/core/study_folders.ts";
import { type KnownRecording, tableName, TABLES_FOLDER } from "../study/core/study_records.ts";
import { locate } from "../study/core/video_search.ts";
import { StudyState } from "../study/study_state.ts";
import { unreadableText } from "../study/study_warnings.ts";
import { exportCommand } from "../view/export_command.ts";
import { findRecordingModels, predictionOf } from "./core/recording_model.ts";
import { optionWords } from "./core/track_words.ts";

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
  await using study = new StudyState(known);
  const { home, name, entry } = await entryOf(table, study);
  const state = await study.recording(resolve(home, entry.source ?? entry.predictions));
  const file = state.files.find((one) => one.path === state.file);
  if (!file || state.tables.find((one) => one.file === table)?.state !== "current") {
    throw badInput(
      `${shownPath(table)} was edited, or its poses have changed or gone. Run: ${
        exportCommand(home)
      }`,
    );
  }
  const place = await placeOf(join(home, name + extname(entry.video)), entry, study) ??
    await placeOf(entry.video, entry, study, dirname(file.path));
  const video = { recorded: entry.video, place, fingerprint: entry.fingerprint };
  const recording = { name, video, state, file };
  const models = await study.decide(findRecordingModels, [recording], home);
  const steps: OriginStep[] = [];
  for (const tracking of new Set([predictionOf(recording), file.tracking])) {
    const { provenance, predictions = file.path } = tracking ?? {};
    if (provenance) {
      steps.push(await stepOf(provenance, { folder: dirname(predictions), video: place }, study));
    }
  }
  return {
    table,
    video: place ?? entry.video,
    file: file.path,
    corrected: file.isCorrected,
    model: models.get(recording)?.name ?? null,
    steps,
  };
}

async function entryOf(
  table: string,
  study: StudyState,
): Promise<{ home: string; name: string; entry: KnownRecording }> {
  for (const home of await study.decide(exportedAround, dirname(table))) {
    const path = join(home, TABLES_RECORD);
    const fault = await study.decide((inventory) => inventory.ifUnknown("tablesRecord", path));
    if (fault !== undefined) throw badInput(unreadableText(fault));
    const { recordings = {} } = await study.ifPresent("tablesRecord", path) ?? {};
    for (const [name, entry] of Object.entries(recordings)) {
      const tables = EXPORT_FORMATS.map((one) => join(home, TABLES_FOLDER, tableName(name, one)));
      if (tables.includes(table)) return { home, name, entry };
    }
  }
  throw badInput(
    `${
      shownPath(table)
    } is not the table of a recording. Name a file in a study's folder ${TABLES_FOLDER}.`,
  );
}

/** Returns where the file with that content is now, near `folder`. */
async function placeOf(
  path: string,
  { fingerprint }: { readonly fingerprint?: string | undefined },
  study: StudyState,
  folder = dirname(path),
): Promise<string | undefined> {
  return (await study.decide(locate, { path, ...fingerprint && { fingerprint } }, folder)).place;
}

async function stepOf(
  { job_id, request, worker }: StudyJob,
  { folder, video }: { readonly folder: string; readonly video: string | undefined },
  study: StudyState,
): Promise<OriginStep> {
  const version = worker?.["sleap_nn_version"];
  const find = (file: RecordedInput) => placeOf(file.path, file, study, folder);
  const [given] = request.inputs.files;
  const input = given && (isPoseFile(given.path) ? await find(given) : video);
  const models = await modelsOf(request, find);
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

/** Returns the values of `--model`. A job or a publication stands in for files that have gone. */
async function modelsOf(
  { models: { files }, model_name, model_job }: StudyJob["request"],
  find: (file: RecordedInput) => Promise<string | undefined>,
): Promise<string[] | undefined> {
  const folders = new Set<string | undefined>();
  for (const file of files) {
    const place = await find(file);
    folders.add(place && dirname(place));
  }
  const name = model_name ?? model_job;
  if (folders.has(undefined) || folders.size === 0 && name) return name ? [name] : undefined;
  return [...folders].filter((folder) => folder !== undefined);
}
