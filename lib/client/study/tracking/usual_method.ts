/** Reads from a study's provenance records how it is tracked, so that `track` needs no `--model`. */

import { dirname, resolve } from "node:path";
import { isJobId } from "../../../base/id.ts";
import type { NoteListener } from "../../../base/note.ts";
import { badInput, UsageError } from "../../../base/usage_error.ts";
import { isWithin } from "../../../os/platform/paths.ts";
import { shellWord } from "../../../os/shell_word.ts";
import { shownPath } from "../../../os/shown_path.ts";
import { startFolder } from "../../../os/start_folder.ts";
import { parseDescription } from "../../../planning/job_description.ts";
import type { BatchPlan } from "../../../planning/job_plan.ts";
import { OPTION_KINDS, PREDICTION_OPTIONS } from "../../../sleap/runner/tracking_option.ts";
import { count } from "../../../text/amount.ts";
import { KnownPredictions } from "../../local/known_predictions.ts";
import { isTrackerOnly, weightsOf } from "../core/job_record.ts";
import { predictionsOf } from "../core/runs.ts";
import type { DecidedStudy } from "../core/study.ts";
import { optionWords } from "../core/track_words.ts";
import { findRecordingModels, modelFolders, predictionOf } from "../recording_model.ts";
import { StudyDisk } from "../study_disk.ts";
import { markedHome, maySearch } from "../study_folders.ts";
import { guessHome } from "../study_home.ts";
import { StudyState } from "../study_state.ts";
import { unreadableText } from "../study_warnings.ts";

type Tracking = BatchPlan["description"];

/** Lower: a study of many trials does not list the method that the user wants. */
const LISTED_MAX = 8;

/** The recordings that share a model and its options. */
interface Method {
  readonly recordings: number;
  readonly name: string | null;
  readonly options: Readonly<Record<string, unknown>>;
  /** The values of `--model`. Absent if the model has gone or changed. */
  readonly models: readonly string[] | undefined;
}

/**
 * Completes a prediction with the model and the options of its study. Typed options win. Returns
 * `undefined` if no job has predicted anything there.
 *
 * @throws {UsageError} If the recordings were tracked in several ways, or their model is not found.
 */
export async function withUsualMethod(
  typed: Tracking,
  known: KnownPredictions,
  tell: NoteListener,
): Promise<Tracking | undefined> {
  await using state = new StudyState(known);
  const home = await homeOf(state.disk, resolve(typed.output ?? typed.files[0] ?? "."));
  const methods = home === undefined ? [] : await methodsOf(await state.around(home), state.disk);
  const [method, other] = methods;
  if (method === undefined) return undefined;
  const { models, options } = method;
  if (other !== undefined || models === undefined) {
    const problem = other ? "was tracked in several ways" : "has a model that cannot be found";
    const choices = methods.slice(0, LISTED_MAX).map(methodText).join("; ");
    throw new UsageError(
      `No model was given, and the study ${problem}: ${choices}. Add --model, and its options.`,
    );
  }
  tell(`Tracking like the rest of the study: ${methodText(method)}`);
  const given = (values: object) =>
    Object.entries(values).filter(([, value]) => value !== undefined && value !== false);
  const recorded = parseDescription({
    ...Object.fromEntries(PREDICTION_OPTIONS.map(({ key, field }) => [key, options[field]])),
    runner: options["runner"],
    trainerVersion: options["trainer_version"],
    ...Object.fromEntries(given(typed).filter(([name]) => name !== "runner")),
    models,
    exports: typed.exports.length > 0 ? typed.exports : options["export"],
    options: Object.fromEntries([
      ...Object.entries(options).filter(([name]) => OPTION_KINDS.has(name)),
      ...given(typed.options),
    ]),
  });
  return recorded.kind === "track" ? recorded : undefined;
}

/** Before its first export, a study is the project above a folder, or else the current folder. */
async function homeOf(disk: StudyDisk, path: string): Promise<string | undefined> {
  const folder = (await disk.file(path)).state === "present" ? dirname(path) : path;
  const current = isWithin(startFolder(), folder) ? [startFolder()] : [];
  const marked = await markedHome(disk, folder);
  for (const one of marked ? [] : [folder, ...current]) {
    const home = await maySearch(disk, one) ? await guessHome(disk, one) : undefined;
    if (home !== undefined) return home;
  }
  return marked;
}

/** Returns the most usual first. A conflict has those of all its versions. */
async function methodsOf({ recordings, scan }: DecidedStudy, disk: StudyDisk): Promise<Method[]> {
  const versions = recordings.flatMap((recording) => {
    const { verdict } = recording;
    if (verdict.type === "unreadable") throw badInput(unreadableText(verdict.fault));
    const files = verdict.type === "conflict"
      ? verdict.versions
      : verdict.type === "counts"
      ? [verdict.file]
      : [];
    return files.map((file) => ({ recording, file }));
  });
  const uses = [...await findRecordingModels(disk, versions, scan.home)].flatMap(([one, model]) => {
    const run = predictionOf(one);
    if (run?.job === undefined || isTrackerOnly(run.job)) return [];
    // A second job may have given its predictions their tracks.
    const options = { ...run.job.request.options, ...one.file.run.job?.request.options };
    const key = JSON.stringify([
      weightsOf(model.files) || run.job.request.model_job,
      optionWords(options).words,
      optionWords(options).others.map((name) => options[name]),
    ]);
    const near = dirname(predictionsOf(run) ?? one.file.path);
    return { key, near, request: run.job.request, name: model.name, options };
  });
  const methods: Method[] = [];
  for (const alike of Map.groupBy(uses, ({ key }) => key).values()) {
    const newest = alike.reduce((one, other) =>
      other.request.submitted_at > one.request.submitted_at ? other : one
    );
    const { request, near, name, options } = newest;
    // Unlike a name, the ID of a training or a publication never comes to mean another model.
    const models = await modelFolders(disk, request, near) ??
      (request.model_job ? [request.model_job] : undefined);
    methods.push({ recordings: alike.length, name, options, models });
  }
  return methods.sort((one, other) => other.recordings - one.recordings);
}

function methodText({ recordings, name, options, models }: Method): string {
  const flags = models?.flatMap((model) => ["--model", isJobId(model) ? model : shownPath(model)]);
  const words = [...flags ?? [], ...optionWords(options).words].map(shellWord);
  const model = models ? [] : [`the model ${name}, which has gone or changed,`];
  return [...model, ...words, `(${count(recordings, "recording")})`].join(" ");
}
