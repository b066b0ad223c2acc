/**
 * Implements `export`: gives each recording of a study one current table.
 *
 * A pass does all that this computer can do alone, and leaves the study consistent. If tables are still
 * due, a job exports them to a hidden folder, and another pass moves them into place. An interrupted
 * export therefore only has to be repeated.
 */

import { dirname, join, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import { count } from "../../text/amount.ts";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { pathKind } from "../../os/folder_content.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { shownPath } from "../../os/shown_path.ts";
import { EXPORT_FORMATS } from "../../sleap/runner/prediction_export.ts";
import { failedExports } from "../../sleap/runner/warning_outcome.ts";
import type { ExportPlace } from "../local/export_place.ts";
import { LocalStore } from "../local/local_store.ts";
import type { ExportOptions, StudyExport } from "./export_types.ts";
import { TABLES_WORK } from "../study/study_records.ts";
import { StudyState } from "../study/study_state.ts";
import { selectVersions } from "../study/version_selection.ts";
import { waitForLock } from "../submit/batch_lock.ts";
import type { ExportContext, ExportReport, TableJob, TableOutcome } from "./export_contract.ts";
import { type PassOutcome, runPass } from "./export_pass.ts";
import { workFolderOf, workPlaceOf } from "./table_folder.ts";
import type { SurveyedStudy } from "./untracked_videos.ts";

/** Higher: an export keeps up with a busy watch for longer, before it reports the new videos. */
const JOBS_MAX = 3;

/** @throws {UsageError} If an option is invalid, or the folder belongs to no study. */
export async function exportStudy(
  options: ExportOptions,
  context: ExportContext,
): Promise<ExportReport> {
  requireValid(options);
  const folder = resolve(options.study ?? ".");
  if (await pathKind(folder) !== "folder") {
    throw badInput(`${options.study} is not a folder. Name a folder of the study.`);
  }
  const { store = new LocalStore(context.jobsFolder), tell } = context;
  await using states = new AsyncDisposableStack();
  const survey = async (start: string, hints = {}): Promise<SurveyedStudy> => {
    const state = states.use(new StudyState(store.predictions, hints));
    return { ...await state.recordings(start), state };
  };
  let study = await findStudy(folder, survey);
  const { home } = study;
  let hasWaited = false;
  using _lock = await waitForLock(["export", home], context, () => {
    hasWaited = true;
    tell("Waiting until another command has exported this study");
  });
  const again = async (hints = {}) => ({ ...await survey(home, hints), home });
  if (hasWaited) study = await again();
  const warnings: string[] = [];
  if (options.use?.length) {
    const videos = study.recordings.map(({ state }) => state);
    const dropped = await selectVersions(
      options.use.map((path) => resolve(path)),
      videos,
      study.state,
    );
    warnings.push(...setAsideWarnings(dropped));
    study = await again();
  }
  let pass = await runPass(study, options, { ...context, store, failures: undefined });
  const passes: [PassOutcome, ...PassOutcome[]] = [pass];
  const [failures, tried] = [new Map<string, string>(), new Map<string, ExportPlace>()];
  // A watch may deliver more results during a job, and a proofreader may save.
  while (passes.length <= JOBS_MAX) {
    const due = new Map(pass.due.entries().filter(([one]) => !tried.has(workFolderOf(one))));
    if (due.size === 0) break;
    for (const one of due.keys()) tried.set(workFolderOf(one), workPlaceOf(one, home));
    const failed = await context.run(tableJob(due, pass.animals, home)).then(
      (outcomes) => addFailures(failures, outcomes),
      (jobError: unknown) => ({ jobError }),
    );
    context.signal.throwIfAborted();
    // The tables that did arrive are moved into place even if the job has failed.
    study = await again({ exportPlaces: [...tried.values()] });
    passes.push(pass = await runPass(study, options, { ...context, store, failures }));
    if (failed) return { ...reportOf(passes, warnings), ...failed };
  }
  return reportOf(passes, warnings);
}

function tableJob(due: PassOutcome["due"], animals: number | undefined, home: string): TableJob {
  return {
    files: [...due.keys()].map(({ file }) => file.path),
    subfolders: [...due.keys()].map(workFolderOf),
    output: join(home, TABLES_WORK),
    formats: [...new Set([...due.values()].flat())],
    animals,
  };
}

function addFailures(failures: Map<string, string>, outcomes: readonly TableOutcome[]): undefined {
  for (const { predictions, error, warnings = [], outcomes: codes } of outcomes) {
    const failure = error === undefined ? failedExports(warnings, codes)[0] : errorMessage(error);
    if (failure !== undefined) failures.set(predictions, failure);
  }
}

/**
 * Returns the tables of a study that has them all.
 *
 * @param isExplained Whether the user has seen the problems already.
 * @throws {UsageError | Failure} If it does not.
 */
export function requireTables(report: ExportReport, isExplained = false): StudyExport {
  const { recordings, problems, jobError, hasCombined: _, ...rest } = report;
  if (jobError !== undefined) throw jobError;
  if (problems.length === 0) {
    const complete = recordings.flatMap(({ problem: _, file, ...row }) =>
      file ? { ...row, file } : []
    );
    return { ...rest, recordings: complete };
  }
  const kinds = recordings.flatMap(({ problem }) => problem ?? []);
  const summary = kinds.length === 0
    ? "The tables are not all current."
    : `${kinds.length} of ${count(recordings.length, "recording")} ${
      kinds.length === 1 ? "has" : "have"
    } no current table.`;
  const message = [summary, ...isExplained ? [] : problems.map((line) => line.trim())].join(" ");
  const hasFailed = kinds.includes("failed") || kinds.includes("export_failed");
  throw hasFailed ? new Failure("job_failed", message) : badInput(message);
}

/** A folder of videos belongs to the study that has their results beside it. */
async function findStudy(
  folder: string,
  survey: (folder: string) => Promise<SurveyedStudy>,
): Promise<SurveyedStudy> {
  const own = await survey(folder);
  if (own.recordings.length > 0 || !own.state.folders.maySearch(dirname(folder))) return own;
  if (own.state.folders.tablesRecord(own.home) !== undefined) return own;
  const above = await survey(dirname(folder));
  return above.recordings.some(({ video }) => video.place && isWithin(folder, video.place))
    ? above
    : own;
}

/** Programs may pass anything. */
function requireValid({ formats = [], maxTracks = 1 }: ExportOptions): void {
  const unknown = formats.find((format) => !EXPORT_FORMATS.includes(format));
  if (unknown !== undefined) {
    throw new UsageError(
      `${unknown} is not a format. The choices are ${EXPORT_FORMATS.join(", ")}.`,
    );
  }
  if (!Number.isInteger(maxTracks) || maxTracks < 1) {
    throw new UsageError("maxTracks must be a whole number of 1 or more.");
  }
}

function setAsideWarnings(files: readonly string[]): string[] {
  return files.slice(0, 1).map((first) =>
    `The corrections in ${shownPath(first)}${
      files.length > 1 ? ` and ${count(files.length - 1, "more file")}` : ""
    } no longer count.`
  );
}

function reportOf(
  passes: readonly [PassOutcome, ...PassOutcome[]],
  warnings: string[],
): ExportReport {
  const { report } = passes.at(-1) ?? passes[0];
  const written = new Set(passes.flatMap(({ report }) => report.written));
  return {
    ...report,
    written: [...written],
    removed: passes.flatMap(({ report }) => report.removed).filter((path) => !written.has(path)),
    warnings: [...new Set([...warnings, ...passes.flatMap(({ report }) => report.warnings)])],
  };
}
