/** Finds the videos that were submitted for a study, and have no predictions in it. */

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { QUALITY_TABLE } from "../../sleap/quality/quality_table.ts";
import { foreignPathOf, nameOf, sharedTail } from "../../sleap/runner/foreign_path.ts";
import type { LocalStore } from "../local/local_store.ts";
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

/** Where a study is, and what it has. */
export interface SurveyedStudy {
  readonly home: string;
  readonly recordings: readonly StudyRecording[];
  readonly state: StudyState;
}

/** This computer's jobs know of unfinished videos. On another one, the quality tables show the failed ones. */
export async function findUntrackedVideos(
  study: SurveyedStudy,
  store: LocalStore,
  warn: (warning: string) => void,
): Promise<UntrackedVideo[]> {
  const submitted = await amongSubmissions(study, store, warn);
  const known = [...study.recordings, ...submitted].map(({ video }) => video.recorded);
  return [...submitted, ...await amongQualityTables(study, known)];
}

async function amongSubmissions(
  { home, recordings }: SurveyedStudy,
  store: LocalStore,
  warn: (warning: string) => void,
): Promise<UntrackedVideo[]> {
  const families = recordings.flatMap(({ state }) => state.families);
  const done = new Set(families.flatMap(({ tracking }) => taskOf(tracking) ?? []));
  const doneOf = Map.groupBy(done, parentJobId);
  const jobs: Submission[] = [];
  const read = new Set<JobId>();
  // Reading a job whose results are here, but belong elsewhere, finds out that the study has moved.
  for (const isFirst of [true, false]) {
    const wanted = new Set<JobId>();
    for (const [id, summary] of await store.summaries(warn)) {
      const { tasks, folders, singleFolder, exportedFolder } = summary;
      const isHere = [...folders, ...singleFolder ? [singleFolder] : []].some((one) =>
        isWithin(home, one)
      );
      const isWanted = isHere ? (doneOf.get(id)?.length ?? 0) < tasks : isFirst && doneOf.has(id);
      if (isWanted && exportedFolder === null && !read.has(id)) wanted.add(id);
    }
    if (wanted.size === 0) break;
    wanted.forEach((id) => read.add(id));
    jobs.push(...await store.submissions(warn, (id) => wanted.has(id)));
  }
  const tracked = new Set([
    ...recordings.flatMap(({ video, state }) => [
      video.place ?? video.fingerprint,
      ...state.files.map(({ path }) => path),
    ]),
    ...families.map(({ tracking }) => tracking?.request.inputs.files[0]).flatMap((input) =>
      input && /\.slp$/i.test(input.path) ? input.fingerprint : []
    ),
  ]);
  const found = new Map<string, UntrackedVideo | undefined>();
  // A video's latest task decides.
  for (const job of jobs.sort((one, other) => other.submitted_at_ms - one.submitted_at_ms)) {
    for (const task of job.is_batch ? job.tasks : job.tasks.slice(-1)) {
      if (done.has(task.id) || !isOfWholeVideo(job, task, home)) continue;
      const path = resolve(task.package);
      const { fingerprint } = task.request_facts?.inputs.files[0] ?? {};
      const isTracked = tracked.has(path) || fingerprint !== undefined && tracked.has(fingerprint);
      if (isTracked || found.has(path) || !existsSync(path)) continue;
      const kind = await absenceOf(job, task, store);
      const video = { recorded: path, place: path, fingerprint };
      found.set(path, kind && { video, kind, job: job.job_id });
    }
  }
  return [...found.values()].filter((one) => one !== undefined);
}

function isOfWholeVideo({ is_batch }: Submission, task: SubmittedTask, home: string): boolean {
  const folder = task.stem === undefined ? resolve(task.output_folder) : dirname(task.stem);
  if (task.is_export || !isWithin(home, folder)) return false;
  if (task.request_facts?.options["frame_filter"] !== undefined) return false;
  // A user who deletes a batch's folder has given it up. Labels alone are tracked to check a model.
  return is_batch ? existsSync(folder) : !/\.(slp|zip)$/i.test(task.package);
}

/** Returns `undefined` if the user has cancelled the task, or has deleted the results of a single job. */
async function absenceOf(
  { is_batch }: Submission,
  { id, error }: SubmittedTask,
  store: LocalStore,
): Promise<UntrackedVideo["kind"] | undefined> {
  if (error !== undefined) return "failed";
  const { state, download } = await store.tasks.read(id);
  if (state === "cancelled") return undefined;
  if (state === "failed") return state;
  const isGone = state === "unknown" || ["here", "elsewhere", "missing"].includes(download);
  return !isGone ? "unfinished" : is_batch ? "lost" : undefined;
}

async function amongQualityTables(
  { home, state }: SurveyedStudy,
  known: readonly string[],
): Promise<UntrackedVideo[]> {
  const byName = Map.groupBy(known, nameOf);
  const found: UntrackedVideo[] = [];
  for (const folder of state.search.foldersBelow(home)) {
    const path = join(folder, QUALITY_TABLE);
    for (const typed of state.folders.has(path) ? await failedRows(path) : []) {
      const place = await state.search.locate({ path: typed }, folder);
      // Only the end of a path that was typed elsewhere can be compared.
      const parts = foreignPathOf(typed).parts.filter((part) => part !== "..").slice(-2);
      const namesakes = byName.get(nameOf(typed)) ?? [];
      const isKnown = namesakes.some((one) =>
        sharedTail(parts, foreignPathOf(one).parts) === parts.length
      );
      if (isKnown || place === undefined || /\.slp$/i.test(typed)) continue;
      byName.set(nameOf(typed), [...namesakes, typed]);
      const video = { recorded: typed, place: resolve(place), fingerprint: undefined };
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
