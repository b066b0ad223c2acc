/**
 * Lists the job data in a folder, and asks `core/deletion_choice.ts` what is due. Workers, clients and
 * `clean` remove job data only by this pass, so none of them deletes what another would keep.
 */

import { basename, dirname, join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { isJobId, type JobId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { DAY_MS } from "../base/time.ts";
import type { ClockRecord } from "../files/core/clock_gaps.ts";
import { type Retained, SPARE_DAYS } from "../files/core/retention.ts";
import { isOwnEntry } from "../files/jobs/own_entries.ts";
import type { JobFolder } from "../files/jobs/job_folder.ts";
import { type StoredItem, WorkerStorage } from "../files/jobs/worker_storage.ts";
import { CACHE_FOLDER } from "../files/stamped_cache.ts";
import { systemClock } from "../os/clock.ts";
import { mayExistSync } from "../os/disk/existence.ts";
import { modifiedMs, namesIn, removeTree } from "../os/folder_content.ts";
import { isPublicationId } from "../protocol/job/publication.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId, type Run } from "../protocol/job/task.ts";
import { JobRecords, RECORDS_FOLDER } from "../results/job_records.ts";
import type { RecordSummary } from "../results/record_summary.ts";
import {
  type DeletionCause,
  dueOnLaptop,
  dueOnWorker,
  type HistoryRecord,
  isOldOnLaptop,
  jobOfFile,
  type TaskFile,
  type TaskIndex,
  type WorkerListing,
} from "./core/deletion_choice.ts";
import {
  isClosedTask,
  isFinished,
  needsDependencies,
  type Task,
  taskState,
} from "./core/task_record.ts";
import { COPY_INFO_NAME } from "./job_copy.ts";
import { settledJobs } from "./settled_jobs.ts";
import { TaskStore } from "./task_store.ts";

/** A kind of stored data, as `clean` reports it. */
export type UsageKind =
  | "cache"
  | "fetched"
  | "unfetched"
  | "live"
  | "backups"
  | "models"
  | "temporary"
  | "records"
  | "allocations";

/** A file or folder, with the decision about it. A `spare` item may also be removed for space. */
export interface ReviewedItem extends Retained {
  readonly path: string;
  readonly kind: UsageKind;
  readonly due?: DeletionCause | undefined;
  /** Set if it is the folder of a run. */
  readonly job?: JobFolder | undefined;
  /** The owner of unfetched results is told `reason` when they ask for them. */
  remove(reason: string): Promise<void>;
}

/** The task records of one folder. */
export interface KeptTasks {
  readonly tasks: Iterable<Task>;
  /** Returns the ID under which a run is stored. */
  runId(id: JobId, run: Run): JobId;
  /** Deletes a job's records and inputs. Only a running keeper can, since it has them in memory too. */
  forget?(jobId: JobId): Promise<void>;
}

/** Why an item that is due is removed. */
export const NOT_NEEDED = "they are no longer needed";

const KINDS = {
  live: "live",
  unfetched: "unfetched",
  record: "unfetched",
  spare: "fetched",
  history: "records",
  temporary: "temporary",
} as const;

/**
 * Reviews the runs, uploads and tasks in a worker's folder.
 *
 * @param clock The time, and the spans that do not count towards an item's age.
 * @param running The worker's setting and keeper, if it runs in this process.
 */
export async function reviewWorkerFolder(
  folder: string,
  clock: ClockRecord,
  running?: { readonly keepDays: number; readonly keeper: KeptTasks | undefined },
): Promise<ReviewedItem[]> {
  const storage = new WorkerStorage(folder);
  const keepDays = running?.keepDays ?? SPARE_DAYS;
  const items = await storage.items();
  const files = await filesIn(folder, TASK_FOLDERS);
  const keeper = running?.keeper ?? readTasks(folder);
  const index = indexTasks(keeper);
  // A pool keeps the tasks that its workers have run.
  const isPooled = running === undefined && basename(dirname(folder)) === "workers";
  const pool = isPooled && indexTasks(readTasks(dirname(dirname(folder))));
  const awaitedRuns = pool ? index.awaitedRuns.union(pool.awaitedRuns) : index.awaitedRuns;
  const stored = items.map((item) =>
    isSuperseded(item, index) || pool && isSuperseded(item, pool)
      ? { ...item, retention: "spare" } as const
      : item
  );
  const removable = keeper.forget === undefined ? [] : files;
  const journals = removable.filter(({ type }) => type === "journal");
  const listing = { stored, journals, orphans: await orphansAmong(removable, index) };
  const due = dueOnWorker(listing, { ...index, awaitedRuns }, { clock, keepDays });
  const runs = stored.map((item): ReviewedItem => {
    const isAwaited = item.job !== undefined && awaitedRuns.has(item.job.jobId);
    const retention = isAwaited && item.retention === "spare" ? "live" : item.retention;
    return {
      ...item,
      retention,
      kind: KINDS[retention],
      due: due.get(item.path),
      remove: (reason) => storage.remove(item, reason),
    };
  });
  const tasks = files.map((file): ReviewedItem => {
    const item = reviewedFile(file, index, due);
    const { id, type } = file;
    const isForgotten = type === "journal" && id !== undefined && item.due !== undefined;
    return isForgotten ? { ...item, remove: async () => await keeper.forget?.(id) } : item;
  });
  return [...runs, ...tasks];
}

/** Returns whether a run has left only a checkpoint of a task that is downloaded or cancelled. */
function isSuperseded({ job, hasOnlyCheckpoint }: StoredItem, { tasks }: TaskIndex): boolean {
  const task = job && hasOnlyCheckpoint ? tasks.get(jobOfRunId(job.jobId)) : undefined;
  if (task === undefined || !isClosedTask(task)) return false;
  return taskState(task) === "succeeded" || taskState(task) === "cancelled";
}

/** A copy without a task is an unfinished upload, or is unreadable and may hold a checkpoint. */
async function orphansAmong(
  files: TaskFile[],
  index: TaskIndex,
): Promise<WorkerListing["orphans"]> {
  const orphans = [];
  for (const { id, type, path, sinceMs } of files) {
    if (type !== "copy" || id === undefined || index.tasks.has(id)) continue;
    if (!await isOwnEntry("copies", dirname(path), basename(path))) continue;
    const retention = mayExistSync(join(path, COPY_INFO_NAME)) ? "unfetched" : "temporary";
    orphans.push({ path, sinceMs, retention } as const);
  }
  return orphans;
}

/**
 * Reviews what a client stores about its jobs. Every command does, so it reads as little as it can.
 *
 * @param needsKinds Whether the caller wants more than what is due.
 */
export async function reviewClientFolder(
  folder: string,
  nowMs: number,
  { needsKinds = true } = {},
): Promise<ReviewedItem[]> {
  const isOld = (file: TaskFile) => isOldOnLaptop(file, nowMs);
  // Nothing of a batch is due before its journal, so its many copies need not be listed until then.
  const journals = needsKinds ? [] : await filesIn(folder, ["tasks"]);
  const youngJobs = new Set(journals.filter((file) => !isOld(file)).map(({ id }) => id));
  const isSkipped = (id: JobId) => id !== parentJobId(id) && youngJobs.has(parentJobId(id));
  const records = new JobRecords(folder);
  // A record that cannot be read expires with its job.
  const summaries = await records.summaries(() => {});
  const files = await filesIn(folder, [...TASK_FOLDERS, RECORDS_FOLDER], isSkipped);
  const summaryOf = ({ id, type }: TaskFile) =>
    id && type === "record" ? summaries.get(id) : undefined;
  const history = files.flatMap((file) => listedHistory(file, summaryOf(file)) ?? []);
  const historyPaths = new Set(history.map(({ path }) => path));
  const taskFiles = files.filter(({ path }) => !historyPaths.has(path));
  const wanted = taskFiles.filter((file) => isOld(file) || (needsKinds && file.type === "copy"));
  const index = indexTasks(readTasks(folder, await jobsToRead(folder, taskFiles, wanted)));
  const caches = await filesIn(folder, AGED_FOLDERS);
  const due = dueOnLaptop({ taskFiles, history, caches }, index, nowMs);
  return [...files, ...caches].map((file) => {
    const item = reviewedFile(file, index, due);
    const { id } = file;
    const hasRuns = summaryOf(file)?.runs.length;
    if (id === undefined || !hasRuns || historyPaths.has(file.path)) return item;
    return { ...item, remove: () => Promise.try(() => records.keepOnlyRuns(id)) };
  });
}

/** Returns the jobs of the `wanted` files, and the unsettled jobs, which may need their results. */
async function jobsToRead(folder: string, all: TaskFile[], wanted: TaskFile[]): Promise<JobId[]> {
  const jobsOf = (files: TaskFile[]) => new Set(files.flatMap((file) => jobOfFile(file) ?? []));
  const own = jobsOf(wanted);
  return own.size === 0 ? [] : [...jobsOf(all).difference(await settledJobs(folder)).union(own)];
}

/** Describes a record that has only runs, because its job has expired or was submitted elsewhere. */
function listedHistory(file: TaskFile, summary?: RecordSummary): HistoryRecord | undefined {
  if (summary?.submission !== null || summary.runs.length === 0) return undefined;
  const unfetched = summary.runs.filter((run) => !run.isDownloaded && run.standing !== "cancelled");
  return {
    ...file,
    sinceMs: Math.max(...summary.runs.map(({ started_at_ms }) => started_at_ms)),
    isUnfetched: unfetched.length > 0,
    hasFailed: unfetched.every(({ standing }) => standing === "failed" || standing === "lost"),
  };
}

/** Returns why a time cannot be trusted, or `undefined` if another clock confirms it. */
export type ClockCheck = (nowMs: number) => Promise<string | undefined>;

/** Returns the items to remove, and why expired ones have to wait if they do. */
export async function confirmDue(
  items: readonly ReviewedItem[],
  nowMs: number,
  checkClock: ClockCheck,
): Promise<{ readonly due: ReviewedItem[]; readonly doubt: string | undefined }> {
  const doubt = items.some(({ due }) => due === "expired") ? await checkClock(nowMs) : undefined;
  const due = items.filter(({ due }) => due === "surplus" || due === "expired" && !doubt);
  return { due, doubt: doubt && `Files that seem to have expired are kept, because ${doubt}` };
}

/** A client's folder with more files is pruned once a day, and not by every command. */
const ALWAYS_PRUNED_MAX = 500;

/** Removes what is due in a client's folder. A failure is logged, and not thrown. */
export async function pruneClientFolder(
  folder: string,
  { log, checkClock }: { readonly log: Log; readonly checkClock: ClockCheck },
  nowMs = systemClock.wallMs(),
): Promise<void> {
  try {
    const marker = join(folder, CACHE_FOLDER, "pruned");
    if (Math.abs(nowMs - (await modifiedMs(marker) ?? -Infinity)) < DAY_MS) return;
    const items = await reviewClientFolder(folder, nowMs, { needsKinds: false });
    const { due, doubt } = await confirmDue(items, nowMs, checkClock);
    if (doubt !== undefined) log.write("warning", doubt, { event: "expiry_postponed" });
    for (const { remove } of due) await remove(NOT_NEEDED);
    if (items.length - due.length <= ALWAYS_PRUNED_MAX) return;
    await Deno.mkdir(dirname(marker), { recursive: true, mode: 0o700 });
    await Deno.writeTextFile(marker, "");
  } catch (error) {
    log.write("warning", `Cannot remove the files of old jobs: ${errorMessage(error)}`);
  }
}

const TASK_FOLDERS = ["tasks", "copies"];
const FILE_TYPES: Readonly<Record<string, TaskFile["type"]>> = {
  copies: "copy",
  [RECORDS_FOLDER]: "record",
};
const AGED_FOLDERS = [CACHE_FOLDER, "studies"];

async function filesIn(
  folder: string,
  subfolders: readonly string[],
  isSkipped = (_id: JobId) => false,
): Promise<TaskFile[]> {
  const files: TaskFile[] = [];
  for (const kind of subfolders) {
    for (const name of await namesIn(join(folder, kind))) {
      const id = idOf(name);
      if (id !== undefined && isSkipped(id)) continue;
      const path = join(folder, kind, name);
      const sinceMs = await modifiedMs(path);
      const isJournal = kind === "tasks" && name.endsWith(".jsonl");
      const type = isJournal ? "journal" : FILE_TYPES[kind] ?? "other";
      if (sinceMs !== undefined) files.push({ id, path, sinceMs, type });
    }
  }
  return files;
}

function idOf(name: string): JobId | undefined {
  const id = name.replace(/\.(jsonl?|lock)$/, "");
  return isJobId(id) ? id : undefined;
}

function readTasks(folder: string, jobIds?: readonly JobId[]): KeptTasks {
  // The keeper that owns the folder reports damaged lines.
  const store = new TaskStore(folder, { write() {} });
  const tasks = (jobIds ?? store.jobIds()).flatMap((jobId) => store.read(jobId));
  return { tasks, runId: (id, run) => store.runId(id, run) };
}

function indexTasks(kept: KeptTasks): TaskIndex {
  const all = [...kept.tasks];
  const tasks = new Map(all.map((task) => [task.info.id, task]));
  const awaited = new Set(all.filter(needsDependencies).flatMap(({ info }) => info.after));
  const runs = [...awaited]
    .flatMap((id) => tasks.get(id)?.record.runs.map((run) => kept.runId(id, run)) ?? []);
  const jobs = Map.groupBy(all, ({ info }) => parentJobId(info.id));
  return { tasks, jobs, awaited, awaitedRuns: new Set(runs) };
}

function reviewedFile(
  { id, path, sinceMs, type }: TaskFile,
  { tasks }: TaskIndex,
  due: ReadonlyMap<string, DeletionCause>,
): ReviewedItem {
  const task = id && tasks.get(id);
  const openKind = task && isFinished(taskState(task)) ? "unfetched" : "live";
  const copyKind = task === undefined || isClosedTask(task) ? "backups" : openKind;
  const isModel = task && isPublicationId(task.info.id);
  const kind = type !== "copy" ? "records" : isModel ? "models" : copyKind;
  return {
    path,
    sinceMs,
    kind,
    retention: "live",
    due: due.get(path),
    remove: () => removeTree(path),
  };
}
