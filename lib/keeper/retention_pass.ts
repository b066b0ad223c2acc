/**
 * Decides from the task records which stored items are still needed. Workers, clients and `clean` remove
 * job data only by this pass, so none of them deletes what another would keep.
 */

import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { isJobId, type JobId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { DAY_MS } from "../base/time.ts";
import { isUnfetched, JobRecords } from "../remote/run/job_records.ts";
import { type ClockRecord, hasExpired, reprieveMs } from "../files/core/clock_gaps.ts";
import { expiryMs, type Retained, surplusOf } from "../files/core/retention.ts";
import { CACHE_FOLDER } from "../files/stamped_cache.ts";
import { isOwnEntry } from "../files/jobs/own_entries.ts";
import { WorkerStorage } from "../files/jobs/worker_storage.ts";
import { systemClock } from "../os/clock.ts";
import { datedEntries, modifiedMs, namesIn, removeTree } from "../os/folder_content.ts";
import { isPublicationId } from "../protocol/job/publication.ts";
import { parentJobId, type Run } from "../protocol/job/task.ts";
import { lastEventMs, taskExpiryMs } from "./core/task_expiry.ts";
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
  /** Why it is to be removed now. A second clock must confirm that it has `expired`. */
  readonly due?: "expired" | "surplus" | undefined;
  /** Set if it is the folder of a run. */
  readonly run?: { readonly id: JobId; readonly expiresAtMs: number } | undefined;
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

const KINDS = {
  live: "live",
  unfetched: "unfetched",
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
  const keepDays = running?.keepDays ?? await storage.keepDays();
  const [stored, files] = [await storage.items(), await taskFiles(folder)];
  const keeper = running?.keeper ?? await readTasks(folder);
  const index = indexTasks(keeper);
  // A pool keeps the tasks that its workers have run.
  const isPooled = running === undefined && basename(dirname(folder)) === "workers";
  const awaited = isPooled
    ? index.awaitedRuns.union(indexTasks(await readTasks(dirname(dirname(folder)))).awaitedRuns)
    : index.awaitedRuns;
  const surplus = new Set(surplusOf(stored.filter(({ job }) => !job || !awaited.has(job.jobId))));
  const ifExpired = (item: Retained) =>
    hasExpired(clock, item.sinceMs, expiryMs(item, keepDays)) ? "expired" : undefined;
  const runs = stored.map((item): ReviewedItem => {
    const isAwaited = item.job !== undefined && awaited.has(item.job.jobId);
    const retention = isAwaited && item.retention === "spare" ? "live" : item.retention;
    const usualMs = expiryMs(item, keepDays);
    const expiresAtMs = usualMs + reprieveMs(clock, item.sinceMs, usualMs);
    return {
      ...item,
      retention,
      kind: KINDS[retention],
      due: isAwaited ? undefined : surplus.has(item) ? "surplus" : ifExpired(item),
      run: item.job && { id: item.job.jobId, expiresAtMs },
      remove: (reason) => storage.remove(item, reason),
    };
  });
  const isExpired = (task: Task) =>
    hasExpired(clock, lastEventMs(task), taskExpiryMs(task, keepDays)) &&
    !index.awaited.has(task.info.id);
  const orphans = new Set<TaskFile>();
  for (const file of files) {
    const { id, isCopy, path } = file;
    if (!isCopy || id === undefined || index.tasks.has(id)) continue;
    if (await isOwnEntry("copies", dirname(path), basename(path))) orphans.add(file);
  }
  const tasks = files.map((file): ReviewedItem => {
    const item = keptItem(file, index);
    const { id, path, sinceMs } = file;
    if (keeper.forget === undefined) return item;
    if (path.endsWith(".jsonl") && id !== undefined && index.jobs.get(id)?.every(isExpired)) {
      return { ...item, due: "expired", remove: async () => await keeper.forget?.(id) };
    }
    if (!orphans.has(file)) return item;
    // A copy without a task is an unfinished upload, or is unreadable and may hold a checkpoint.
    const retention = existsSync(join(path, COPY_INFO_NAME)) ? "unfetched" : "temporary";
    return { ...item, due: ifExpired({ retention, sinceMs }) };
  });
  return [...runs, ...tasks];
}

/**
 * Reviews what a client stores about its jobs. Unreadable files stay: a later release may own them.
 *
 * @param needsKinds Whether the caller wants more than what is due.
 */
export async function reviewClientFolder(
  folder: string,
  nowMs: number,
  { needsKinds = true } = {},
): Promise<ReviewedItem[]> {
  const isPast = (retention: Retained["retention"], sinceMs: number) =>
    nowMs > expiryMs({ retention, sinceMs });
  // Every command prunes, so it skips the many copies of a batch that is too young to be due.
  const young = new Set(
    (needsKinds ? [] : await datedEntries(join(folder, "tasks")))
      .flatMap(({ name, sinceMs }) => isPast("unfetched", sinceMs) ? [] : idOf(name) ?? []),
  );
  const files = await taskFiles(
    folder,
    (id) => id !== parentJobId(id) && young.has(parentJobId(id)),
  );
  const jobs = Map.groupBy(files, ({ id }) => id && parentJobId(id));
  const inspected = new Set(
    files.flatMap(({ id, isCopy, sinceMs }) =>
      id && ((needsKinds && isCopy) || isPast("unfetched", sinceMs)) ? parentJobId(id) : []
    ),
  );
  // Of the other jobs, only an unsettled one can be waiting for their results.
  const settled = inspected.size > 0 && await settledJobs(folder);
  const read = [...jobs.keys()].flatMap((id) =>
    id && settled && (inspected.has(id) || !settled.has(id)) ? id : []
  );
  const index = indexTasks(await readTasks(folder, read));
  const items = [...jobs].flatMap(([jobId, group]) => {
    const isOver = jobId && index.jobs.get(jobId)
      ?.every((task) => !needsDependencies(task) && !index.awaited.has(task.info.id));
    const hasJournal = group.some(({ path }) => path === join(folder, "tasks", `${jobId}.jsonl`));
    const isDue = jobId !== undefined && (isOver ?? !hasJournal) &&
      group.every(({ sinceMs }) => isPast("unfetched", sinceMs));
    return group.map((file): ReviewedItem => ({
      ...keptItem(file, index),
      due: isDue ? "expired" : undefined,
    }));
  });
  const rest = (await datedEntries(folder)).filter(({ name }) =>
    ![...TASK_FOLDERS, ...AGED_FOLDERS].includes(name)
  )
    .map((entry) => ({ ...entry, id: idOf(entry.name), isCopy: false }));
  // A batch may have more records than are kept by count, and needs them while it is in use.
  const recent = new Set(
    [...jobs].filter(([, group]) => group.some(({ sinceMs }) => !isPast("temporary", sinceMs)))
      .map(([jobId]) => jobId),
  );
  const restartable = new Set(files.filter(({ isCopy }) => isCopy).map(({ id }) => id));
  const unused = rest.flatMap(({ id, path, sinceMs }) =>
    id && !restartable.has(id) && !recent.has(parentJobId(id))
      ? { id, path, sinceMs, retention: "history" } as const
      : []
  );
  const closed = [];
  // Records go only by count, so they need not be read while there are few.
  for (const item of surplusOf(unused).length > 0 ? unused : []) {
    const record = await new JobRecords(folder).find(item.id).catch(() => undefined);
    if (record === undefined) continue;
    // A job that may have succeeded stays until it is fetched: only its worker knows when it expires.
    const hasFailed = record.standing === "failed" || record.standing === "lost";
    const isClosed = !isUnfetched(record) ||
      (hasFailed && isPast("unfetched", record.started_at_ms));
    if (isClosed) closed.push({ ...item, sinceMs: record.started_at_ms });
  }
  const surplus = new Set(surplusOf(closed).map(({ path }) => path));
  const aged = await Promise.all(AGED_FOLDERS.map((name) => datedEntries(join(folder, name))));
  return [
    ...rest.map((file): ReviewedItem => ({
      ...keptItem(file, index),
      due: surplus.has(file.path) ? "surplus" : undefined,
    })),
    ...items,
    ...aged.flat().map((entry): ReviewedItem => ({
      ...keptItem({ ...entry, id: undefined, isCopy: false }, index),
      due: isPast("unfetched", entry.sinceMs) ? "expired" : undefined,
    })),
  ];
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
    for (const { path } of due) await removeTree(path);
    if (items.length - due.length <= ALWAYS_PRUNED_MAX) return;
    await Deno.mkdir(dirname(marker), { recursive: true, mode: 0o700 });
    await Deno.writeTextFile(marker, "");
  } catch (error) {
    log.write("warning", `Cannot remove the files of old jobs: ${errorMessage(error)}`);
  }
}

const TASK_FOLDERS = ["submitted", "tasks", "copies", "unassessed", "flags", "seen"];
/** Their files belong to no job, and expire by their own age. */
const AGED_FOLDERS = [CACHE_FOLDER, "studies"];

/** A record of a job, or the folder with a task's inputs and checkpoints. */
interface TaskFile {
  readonly id: JobId | undefined;
  readonly path: string;
  readonly sinceMs: number;
  readonly isCopy: boolean;
}

interface TaskIndex {
  readonly tasks: ReadonlyMap<JobId, Task>;
  readonly jobs: ReadonlyMap<JobId, readonly Task[]>;
  /** The tasks whose results other tasks need, and their runs. */
  readonly awaited: ReadonlySet<JobId>;
  readonly awaitedRuns: ReadonlySet<JobId>;
}

async function taskFiles(folder: string, isSkipped = (_id: JobId) => false): Promise<TaskFile[]> {
  const files: TaskFile[] = [];
  for (const kind of TASK_FOLDERS) {
    for (const name of await namesIn(join(folder, kind))) {
      const id = idOf(name);
      if (id !== undefined && isSkipped(id)) continue;
      const path = join(folder, kind, name);
      const sinceMs = await modifiedMs(path);
      if (sinceMs !== undefined) files.push({ id, path, sinceMs, isCopy: kind === "copies" });
    }
  }
  return files;
}

function idOf(name: string): JobId | undefined {
  const id = name.replace(/\.(jsonl?|lock)$/, "");
  return isJobId(id) ? id : undefined;
}

async function readTasks(folder: string, jobIds?: readonly JobId[]): Promise<KeptTasks> {
  // The keeper that owns the folder reports damaged lines.
  const store = new TaskStore(folder, { write() {} });
  const tasks = (jobIds ?? await store.jobIds()).flatMap((jobId) => store.read(jobId));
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

function keptItem({ id, path, sinceMs, isCopy }: TaskFile, { tasks }: TaskIndex): ReviewedItem {
  const task = id && tasks.get(id);
  const openKind = task && isFinished(taskState(task)) ? "unfetched" : "live";
  const copyKind = task === undefined || isClosedTask(task) ? "backups" : openKind;
  const kind = !isCopy ? "records" : task && isPublicationId(task.info.id) ? "models" : copyKind;
  return { path, sinceMs, kind, retention: "live", remove: () => removeTree(path) };
}
