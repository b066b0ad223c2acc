/** Finds the videos that were submitted for a study, and have no predictions in it. */

import { existsSync } from "node:fs";
import { dirname, extname, join, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { QUALITY_TABLE } from "../../sleap/quality/quality_table.ts";
import { foreignPathOf, nameOf, sharedTail } from "../../sleap/runner/foreign_path.ts";
import type { LocalStore, SubmissionSummary } from "../local/local_store.ts";
import type { TrackedVideo } from "../study/core/recording_groups.ts";
import { readTable } from "../study/study_columns.ts";
import { taskOf } from "../study/study_folders.ts";
import type { StudyRecording, StudyState } from "../study/study_state.ts";
import type { Submission, SubmittedTask } from "../view/submission_record.ts";

/** The flag of a row whose task has failed. */
const FAILED_FLAG = "no_predictions";

/** A video without predictions. */
export interface UntrackedVideo {
  readonly video: TrackedVideo;
  readonly kind: "failed" | "unfinished" | "lost";
  /** The job that was to track it, if it was submitted from this computer. */
  readonly job: string | undefined;
}

/**
 * Why a task's results are not missed: another task has tracked its video, or the user has cancelled it,
 * or has removed its results from the study.
 */
type Exemption = "tracked" | "cancelled" | "removed";

/** Where a study is, and what it has. */
export interface SurveyedStudy {
  readonly home: string;
  readonly recordings: readonly StudyRecording[];
  readonly state: StudyState;
}

/**
 * This computer's jobs know of unfinished videos. On another one, the quality tables show the failed ones.
 * A video counts even if it cannot be found, because its disk may only be unplugged.
 */
export async function findUntrackedVideos(
  study: SurveyedStudy,
  store: LocalStore,
  warn: (warning: string) => void,
): Promise<UntrackedVideo[]> {
  const submitted = await amongSubmissions(study, store, warn);
  const known = [
    ...study.recordings.flatMap(({ video }) => [video.recorded, video.place ?? video.recorded]),
    ...submitted.entries().flatMap(([path, one]) => one === "removed" ? [] : [path]),
  ];
  return [
    ...submitted.values().filter((one) => typeof one === "object"),
    ...await amongQualityTables(study, known),
  ];
}

/** Returns what has become of each video whose latest task has no results here, by its path. */
async function amongSubmissions(
  { home, recordings }: SurveyedStudy,
  store: LocalStore,
  warn: (warning: string) => void,
): Promise<Map<string, UntrackedVideo | Exemption>> {
  const families = recordings.flatMap(({ state }) => state.families);
  const done = new Set(families.flatMap(({ tracking }) => taskOf(tracking) ?? []));
  const jobs = await incompleteJobs(home, done, store, warn);
  const found = new Map<string, UntrackedVideo | Exemption>();
  if (jobs.length === 0) return found;
  const isTracked = trackedTest(recordings);
  for (const job of jobs.sort((one, other) => other.submitted_at_ms - one.submitted_at_ms)) {
    for (const task of job.is_batch ? job.tasks : job.tasks.slice(-1)) {
      const path = resolve(task.package);
      if (done.has(task.id) || found.has(path) || !isOfWholeVideo(job, task, home)) continue;
      const { fingerprint } = task.request_facts?.inputs.files[0] ?? {};
      const video = { recorded: path, place: path, fingerprint };
      const kind = isTracked(video, job) ? "tracked" : await absenceOf(job, task, store);
      const isExempt = kind === "tracked" || kind === "cancelled" || kind === "removed";
      found.set(path, isExempt ? kind : { video, kind, job: job.job_id });
    }
  }
  return found;
}

/** Returns the jobs that were to save more results in `home` than those of the tasks in `done`. */
async function incompleteJobs(
  home: string,
  done: ReadonlySet<JobId>,
  store: LocalStore,
  warn: (warning: string) => void,
): Promise<Submission[]> {
  const doneOf = Map.groupBy(done, parentJobId);
  const isHere = ({ folders, singleFolder }: SubmissionSummary) =>
    [...folders, ...singleFolder ? [singleFolder] : []].some((one) => isWithin(home, one));
  let summaries = await store.summaries(warn);
  const moved = [...summaries].filter(([id, summary]) => doneOf.has(id) && !isHere(summary));
  // Reading a job whose results are here, but belong elsewhere, finds out that the study has moved.
  for (const [id, { singleFolder }] of moved) {
    const reading = singleFolder
      ? store.tasks.read(doneOf.get(id)?.[0] ?? id)
      : store.submission(id);
    await reading.catch((error: unknown) => warn(errorMessage(error)));
  }
  if (moved.length > 0) summaries = await store.summaries(warn);
  const wanted = new Map(
    summaries.entries().filter(([id, summary]) =>
      summary.exportedFolder === null && (doneOf.get(id)?.length ?? 0) < summary.tasks &&
      isHere(summary)
    ),
  );
  return wanted.size === 0 ? [] : await store.submissions(warn, (id) => wanted.has(id));
}

/** Returns a test for whether a video of some job is among the recordings. */
function trackedTest(
  recordings: readonly StudyRecording[],
): (video: TrackedVideo, job: Submission) => boolean {
  const withoutExtension = (path: string) => path.slice(0, path.length - extname(path).length);
  const [identities, contents] = [new Set<string | undefined>(), new Set<string | undefined>()];
  const trackedAtMs = new Map<string, number>();
  for (const { video, state } of recordings) {
    identities.add(video.place ?? video.fingerprint);
    contents.add(video.fingerprint);
    for (const { path } of state.files) identities.add(path);
    for (const { tracking } of state.families) {
      const input = tracking?.request.inputs.files[0];
      if (input && /\.slp$/i.test(input.path)) identities.add(input.fingerprint);
      const atMs = tracking ? Date.parse(tracking.request.submitted_at) : Infinity;
      for (const name of [video.recorded, video.place ?? video.recorded].map(withoutExtension)) {
        trackedAtMs.set(name, Math.max(atMs, trackedAtMs.get(name) ?? 0));
      }
    }
  }
  return ({ recorded: path, fingerprint = "" }, { submitted_at_ms }) => {
    if (identities.has(path) || identities.has(fingerprint)) return true;
    if (existsSync(path)) return false;
    // It was renamed, or else repaired or converted. An earlier tracking at that path may be of another
    // video, because cameras reuse their names.
    return contents.has(fingerprint) ||
      (trackedAtMs.get(withoutExtension(path)) ?? 0) > submitted_at_ms;
  };
}

function outputFolderOf({ stem, output_folder }: SubmittedTask): string {
  return stem === undefined ? resolve(output_folder) : dirname(stem);
}

function isOfWholeVideo({ is_batch }: Submission, task: SubmittedTask, home: string): boolean {
  if (task.is_export || !isWithin(home, outputFolderOf(task))) return false;
  if (task.request_facts?.options["frame_filter"] !== undefined) return false;
  // Labels alone are tracked to check a model.
  return is_batch || !/\.(slp|zip)$/i.test(task.package);
}

async function absenceOf(
  { is_batch }: Submission,
  task: SubmittedTask,
  store: LocalStore,
): Promise<UntrackedVideo["kind"] | Exemption> {
  const { state, download } = task.error === undefined
    ? await store.tasks.read(task.id)
    : { state: "failed", download: "none" } as const;
  if (state === "cancelled") return state;
  if (state === "queued" || state === "running" || download === "due") return "unfinished";
  // A user who deletes the folder of a finished batch has given it up.
  if (is_batch && !existsSync(outputFolderOf(task))) return "removed";
  if (state === "failed") return state;
  return download === "missing" || is_batch && existsSync(task.package) ? "lost" : "removed";
}

async function amongQualityTables(
  { home, state }: SurveyedStudy,
  known: readonly string[],
): Promise<UntrackedVideo[]> {
  const paths = new Set(known);
  const found: UntrackedVideo[] = [];
  let byName: Map<string, string[]> | undefined;
  for (const folder of state.search.foldersBelow(home)) {
    const table = join(folder, QUALITY_TABLE);
    for (const typed of state.folders.has(table) ? await failedRows(table) : []) {
      const place = await state.search.locate({ path: typed }, folder);
      if (paths.has(place ?? typed) || /\.slp$/i.test(typed)) continue;
      // Without the video, only the end of a path that was typed elsewhere can be compared.
      const parts = foreignPathOf(typed).parts.filter((part) => part !== "..");
      const namesakes = place ? [] : (byName ??= Map.groupBy(known, nameOf)).get(nameOf(typed));
      if (namesakes?.some((one) => sharedTail(parts, foreignPathOf(one).parts) === parts.length)) {
        continue;
      }
      paths.add(place ?? typed);
      const video = { recorded: typed, place, fingerprint: undefined };
      found.push({ video, kind: "failed", job: undefined });
    }
  }
  return found;
}

async function failedRows(path: string): Promise<string[]> {
  const table = await readTable(path);
  if (!table?.includes(FAILED_FLAG)) return [];
  const { parse } = await import("csv-parse/sync");
  try {
    return parse<Record<string, string | undefined>>(table, { columns: true, bom: true })
      .flatMap(({ video, flag_names }) => video && flag_names === FAILED_FLAG ? video : []);
  } catch (cause) {
    throw new UsageError(
      `Cannot read the failed videos in ${path} (${errorMessage(cause)}). Move that table away.`,
      { kind: "bad_input" },
    );
  }
}
