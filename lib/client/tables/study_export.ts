/**
 * Implements `export`: gives each recording of a study one current table.
 *
 * A pass does all that this computer can do alone, and leaves the study consistent. If a worker has to
 * make tables or measure corrections, a job saves them in a hidden folder, and another pass takes them
 * from there. An interrupted export therefore only has to be repeated.
 */

import { dirname, join, resolve } from "node:path";
import type { PathMap } from "../../protocol/job/mount.ts";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { shownPath } from "../../os/shown_path.ts";
import { EXPORT_FORMATS, type ExportFormat } from "../../sleap/runner/prediction_export.ts";
import { failedExports } from "../../sleap/runner/warning_outcome.ts";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { LocalStore } from "../local/local_store.ts";
import { TABLES_FOLDER, TABLES_WORK } from "../study/core/file_names.ts";
import { faultOf, StudyDisk } from "../study/study_disk.ts";
import { markedHome, maySearch, wholeTree } from "../study/study_folders.ts";
import { guessHome } from "../study/study_home.ts";
import { readStudy } from "../study/study_scan.ts";
import { unreadableText } from "../study/study_warnings.ts";
import { waitForLock } from "../submit/batch_lock.ts";
import { isReady, type ReadyRow, recordingNames } from "./core/table_rows.ts";
import type { ExportContext, ExportReport, TableOutcome } from "./export_contract.ts";
import { ExportPasses, STUDY_ROW } from "./export_pass.ts";
import type { ExportSummary } from "./export_summary.ts";
import type { ExportOptions, StudyExport } from "./export_types.ts";
import { workFolderOf } from "./work_folder.ts";

/** Higher: an export keeps up with a busy watch for longer, before it reports the new videos. */
const JOBS_MAX = 3;

/** What one job does. */
interface WorkerOrder {
  readonly recordings: readonly ReadyRow[];
  readonly formats: readonly ExportFormat[];
  /** Whether no table depends on it. */
  readonly onlyMeasures: boolean;
}

/** @throws {UsageError} If an option is invalid, or the folder belongs to no study. */
export async function exportStudy(
  options: ExportOptions,
  context: ExportContext,
): Promise<ExportReport> {
  requireValid(options);
  const { store = new LocalStore(context.jobsFolder), signal } = context;
  await using disk = new StudyDisk(store.predictions, { signal });
  const folder = resolve(options.study ?? ".");
  const listing = await disk.listing(folder);
  if (listing.state === "unknown") throw badInput(unreadableText(faultOf(folder, listing)));
  if (listing.state === "absent") {
    throw badInput(`${options.study} is not a folder. Name a folder of the study.`);
  }
  context.show(STUDY_ROW, { phase: "loading" });
  const home = await findHome(disk, folder).finally(() => context.show(STUDY_ROW, undefined));
  using _lock = await waitForLock(
    ["export", home],
    context,
    () => context.tell("Waiting until another command has exported this study"),
  );
  await using passes = new ExportPasses(home, options, { ...context, store });
  const report = await runWithWorkers(passes, home, context);
  if (passes.corrections.size > 0) {
    context.tell(`Using the corrections in ${someNames([...passes.corrections].map(shownPath))}`);
  }
  return { ...report, warnings: [...new Set([...passes.warnings, ...report.warnings])] };
}

/**
 * Returns the folder of the study that `folder` belongs to.
 *
 *     mice/videos/a.mp4   <- from here too, the answer is mice
 *     mice/results/
 */
async function findHome(disk: StudyDisk, folder: string): Promise<string> {
  if ((await disk.names(folder)).folders.has(TABLES_FOLDER)) return folder;
  const own = await markedHome(disk, folder) ?? await guessHome(disk, folder);
  if (own !== undefined || !await maySearch(disk, dirname(folder))) return own ?? folder;
  const home = await guessHome(disk, dirname(folder));
  if (home === undefined) return folder;
  const tree = await wholeTree(disk, home);
  const { recordings } = await readStudy(disk, { home, tree }, { isThorough: true });
  return recordings.some(({ video }) => video.place && isWithin(folder, video.place))
    ? home
    : folder;
}

async function runWithWorkers(
  passes: ExportPasses,
  home: string,
  context: ExportContext,
): Promise<ExportReport> {
  const tried = new Set<string>();
  let summary = await passes.run();
  let { hasCombined } = summary.report;
  let failure: { readonly error: unknown; readonly order: WorkerOrder } | undefined;
  // A watch may deliver more results during a job, and a proofreader may save.
  for (let jobs = 0; jobs < JOBS_MAX && failure === undefined; jobs++) {
    const order = nextOrder(summary, tried);
    if (order.recordings.length === 0) break;
    const files = order.recordings.map(({ file }) => file.path);
    const subfolders = order.recordings.map(workFolderOf);
    for (const subfolder of subfolders) tried.add(subfolder);
    const { formats, onlyMeasures } = order;
    const { animals } = summary.plan.ledger;
    const output = join(home, TABLES_WORK);
    try {
      const outcomes = await context.run({
        files,
        subfolders,
        output,
        formats,
        animals,
        maps: mapsToVideos(order.recordings),
        onlyMeasures,
      });
      for (const file of files) passes.sent.set(file, undefined);
      for (const outcome of outcomes) passes.sent.set(outcome.predictions, failureOf(outcome));
    } catch (error) {
      failure = { error, order };
    }
    context.signal.throwIfAborted();
    // What has arrived is used even if the job has failed.
    summary = await passes.run();
    hasCombined ||= summary.report.hasCombined;
  }
  const report = { ...summary.report, hasCombined };
  if (failure && !failure.order.onlyMeasures) return { ...report, jobError: failure.error };
  const [first] = summary.toMeasure;
  if (first === undefined) return report;
  const reason = failure ? errorMessage(failure.error) : passes.sent.get(first.file.path);
  const warning = `The flags of ${recordingNames(summary.toMeasure)} are unmeasured since the ` +
    `corrections. A later export fills them in if it reaches a worker. ${reason ?? ""}`;
  return { ...report, warnings: [...report.warnings, warning.trim()] };
}

/** Tables come before measurements. No version of a file is sent twice. */
function nextOrder({ plan, toMeasure }: ExportSummary, tried: ReadonlySet<string>): WorkerOrder {
  const isNew = (recording: ReadyRow) => !tried.has(workFolderOf(recording));
  const recordings = plan.rows.filter(isReady).filter((row) =>
    row.forWorker.length > 0 && isNew(row)
  );
  const formats = [...new Set(recordings.flatMap(({ forWorker }) => forWorker))];
  if (recordings.length > 0) return { recordings, formats, onlyMeasures: false };
  // Workers measure a file only along with an export, and CSV is the quickest.
  return { recordings: toMeasure.filter(isNew), formats: ["csv"], onlyMeasures: true };
}

/** A map applies to all files of a job, so a path that several videos have had gets none. */
function mapsToVideos(recordings: readonly ReadyRow[]): PathMap[] {
  return [...Map.groupBy(recordings, ({ video }) => video.path)].flatMap(([from, alike]) => {
    const [to, ...others] = new Set(alike.map(({ video }) => video.place));
    return to === undefined || to === from || others.length > 0 ? [] : { from, to };
  });
}

function failureOf({ error, warnings = [], outcomes }: TableOutcome): string | undefined {
  return error === undefined ? failedExports(warnings, outcomes)[0] : errorMessage(error);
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
    ? recordings.length === 0 ? "No table was written." : "The tables may not all be current."
    : `${kinds.length} of ${count(recordings.length, "recording")} ${
      kinds.length === 1 ? "has" : "have"
    } no current table.`;
  const message = [summary, ...isExplained ? [] : problems.map((line) => line.trim())].join(" ");
  const hasFailed = kinds.includes("failed") || kinds.includes("export_failed");
  throw hasFailed ? new Failure("job_failed", message) : badInput(message);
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
