/** Finds the videos that were submitted for a study, and have no predictions in it. */

import { existsSync } from "node:fs";
import { dirname, extname, join, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { badInput } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { QUALITY_TABLE } from "../../sleap/runner/result_files.ts";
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
 * Why a task's results are not missed: another task has tracked its video or a repaired version, or the
 * user has cancelled it, or has removed its results from the study.
 */
type Exemption = "tracked" | "cancelled" | "removed";

/** What has become of a submitted video whose task has no results here. */
interface SubmittedVideo extends Omit<UntrackedVideo, "kind"> {
  readonly kind: UntrackedVideo["kind"] | Exemption;
}

/** How a study knows a submitted video: with the same content, or with other content in its place. */
type VideoMatch = "same" | "replaced" | "none";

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
  const known = submitted.flatMap(({ kind, video }) => kind === "removed" ? [] : video.recorded);
  return [...submitted.filter(isMissed), ...await amongQualityTables(study, known)];
}

function isMissed(one: SubmittedVideo): one is UntrackedVideo {
  return one.kind !== "tracked" && one.kind !== "cancelled" && one.kind !== "removed";
}

/** Returns the videos whose latest task has no results here. */
async function amongSubmissions(
  { home, recordings }: SurveyedStudy,
  store: LocalStore,
  warn: (warning: string) => void,
): Promise<SubmittedVideo[]> {
  const families = recordings.flatMap(({ state }) => state.families);
  const done = new Set(families.flatMap(({ tracking }) => taskOf(tracking) ?? []));
  const jobs = await incompleteJobs(home, done, store, warn);
  if (jobs.length === 0) return [];
  const found = new Map<string, SubmittedVideo[]>();
  const matchOf = videoMatcher(recordings);
  for (const job of jobs.sort((one, other) => other.submitted_at_ms - one.submitted_at_ms)) {
    for (const task of job.is_batch ? job.tasks : job.tasks.slice(-1)) {
      if (done.has(task.id) || !isOfWholeVideo(job, task, home)) continue;
      const path = resolve(task.package);
      const { fingerprint } = task.request_facts?.inputs.files[0] ?? {};
      const later = found.get(path) ?? [];
      if (later.some(({ video }) => video.fingerprint === fingerprint)) continue;
      const match = matchOf({ recorded: path, place: path, fingerprint }, job);
      const isReplaced = match === "replaced" || later.length > 0;
      // A repair that is unfinished or has failed is missed in its place, but a cancelled one is not.
      const isRepaired = match === "replaced" || later.some(({ kind }) => kind !== "cancelled");
      const video = { recorded: path, place: isReplaced ? undefined : path, fingerprint };
      const kind = match === "same"
        ? "tracked"
        : await absenceOf(job, task, { isReplaced, isRepaired }, store);
      found.set(path, [...later, { video, kind, job: job.job_id }]);
    }
  }
  return [...found.values()].flat();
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

/** Returns a function that looks for a video of some job among the recordings. */
function videoMatcher(
  recordings: readonly StudyRecording[],
): (video: TrackedVideo, job: Submission) => VideoMatch {
  const withoutExtension = (path: string) => path.slice(0, path.length - extname(path).length);
  const [identities, contents] = [new Set<string | undefined>(), new Set<string | undefined>()];
  const contentAt = new Map<string, string>();
  const trackedAtMs = new Map<string, number>();
  for (const { video, state } of recordings) {
    identities.add(video.place ?? video.fingerprint);
    contents.add(video.fingerprint);
    if (video.place && video.fingerprint) contentAt.set(video.place, video.fingerprint);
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
  return ({ recorded: path, fingerprint }, { submitted_at_ms }) => {
    if (fingerprint !== undefined && contentAt.has(path) && contentAt.get(path) !== fingerprint) {
      return contents.has(fingerprint) ? "same" : "replaced";
    }
    if (identities.has(path) || identities.has(fingerprint ?? "")) return "same";
    if (existsSync(path)) return "none";
    if (contents.has(fingerprint ?? "")) return "same";
    // An earlier tracking at that path may be of another video, because cameras reuse their names.
    return (trackedAtMs.get(withoutExtension(path)) ?? 0) > submitted_at_ms ? "replaced" : "none";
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
  { isReplaced, isRepaired }: { readonly isReplaced: boolean; readonly isRepaired: boolean },
  store: LocalStore,
): Promise<SubmittedVideo["kind"]> {
  const { state, download } = task.error === undefined
    ? await store.tasks.read(task.id)
    : { state: "failed", download: "none" } as const;
  if (state === "cancelled") return state;
  if (state === "queued" || state === "running" || download === "due") return "unfinished";
  // Other content in a failed video's place is its repair. An expired result was of a sound video.
  if (state === "failed" ? isRepaired : isReplaced && download !== "missing") return "tracked";
  // A user who deletes the folder of a finished batch has given it up.
  if (is_batch && !existsSync(outputFolderOf(task))) return "removed";
  if (state === "failed") return state;
  return download === "missing" || is_batch && existsSync(task.package) ? "lost" : "removed";
}

/** @param submitted The videos that this computer's own jobs account for. */
async function amongQualityTables(
  { home, state, recordings }: SurveyedStudy,
  submitted: readonly string[],
): Promise<UntrackedVideo[]> {
  const pathsOf = ({ video }: StudyRecording) => [video.recorded, video.place ?? video.recorded];
  const tracked = recordings.flatMap(pathsOf);
  const paths = new Set([...tracked, ...submitted]);
  const found: UntrackedVideo[] = [];
  for (const folder of state.search.foldersBelow(home)) {
    const table = join(folder, QUALITY_TABLE);
    const rows = state.folders.has(table) ? await failedRows(table) : [];
    if (rows.length === 0) continue;
    const neighbours = recordings.filter((one) =>
      one.state.files.some(({ path }) => isWithin(folder, path))
    ).flatMap(pathsOf).map((path) => foreignPathOf(path).parts);
    const isNear = (base: readonly string[]) =>
      neighbours.some((parts) => base.every((part, at) => part === parts[at]));
    for (const typed of rows) {
      const place = await state.search.locate({ path: typed }, folder);
      if (paths.has(place ?? typed) || /\.slp$/i.test(typed)) continue;
      // Without the video, only the end of a path that was typed elsewhere can be compared. A namesake
      // from another day differs in its beginning from the other videos of this table.
      const isKnown = place === undefined &&
        (basesOf(typed, submitted).length > 0 || basesOf(typed, tracked).some(isNear));
      if (isKnown) continue;
      paths.add(place ?? typed);
      const video = { recorded: typed, place, fingerprint: undefined };
      found.push({ video, kind: "failed", job: undefined });
    }
  }
  return found;
}

/** Returns the folders, split into their parts, from which `typed` would name one of `paths`. */
function basesOf(typed: string, paths: readonly string[]): string[][] {
  const [name, tail] = [nameOf(typed), foreignPathOf(typed).parts.filter((part) => part !== "..")];
  return paths.filter((path) => path.endsWith(name)).map((path) => foreignPathOf(path).parts)
    .filter((parts) => sharedTail(tail, parts) === tail.length)
    .map((parts) => parts.slice(0, -tail.length));
}

async function failedRows(path: string): Promise<string[]> {
  const table = await readTable(path);
  if (!table?.includes(FAILED_FLAG)) return [];
  const { parse } = await import("csv-parse/sync");
  try {
    return parse<Record<string, string | undefined>>(table, { columns: true, bom: true })
      .flatMap(({ video, flag_names }) => video && flag_names === FAILED_FLAG ? video : []);
  } catch (cause) {
    throw badInput(
      `Cannot read the failed videos in ${path} (${errorMessage(cause)}). Move that table away.`,
    );
  }
}
