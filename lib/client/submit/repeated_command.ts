/** Recognizes a command whose job is still open, so that typing it again does not repeat the work. */

import { dirname, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isJobId, type JobId } from "../../base/id.ts";
import { summarizeJob, wasStopped } from "../../keeper/core/job_summary.ts";
import { isFinished, type Task } from "../../keeper/core/task_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { TaskStore } from "../../keeper/task_store.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import type { SentJob } from "../../planning/input_option.ts";
import { withAbsolutePaths } from "../../planning/job_description.ts";
import { buildRequest, type JobPlan, type SinglePlan } from "../../planning/job_plan.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { RequestComparison } from "../../remote/run/request_info.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import { isStored } from "../tasks/hand_over.ts";
import { withdrawTasks } from "../tasks/job_ending.ts";
import { subscribeToJobs } from "../tasks/job_tasks.ts";
import { isShard, taskIds } from "../tasks/task_traits.ts";
import { waitForLock } from "./batch_lock.ts";
import { askWorkerVideoDigest } from "./worker_video_digest.ts";

/** Who submits a plan. */
export interface RepetitionRules {
  /**
   * Set for a program, which may submit one job twice on purpose. It gets a second job, unless the
   * first has the same output folder, or was abandoned during its upload.
   */
  readonly allowsSecond: boolean;
}

/** A plan's turn to be submitted. Disposing of it lets the same command in another terminal go on. */
export interface SubmissionTurn extends Disposable {
  /** The open job that the same command has submitted. */
  readonly repeats: JobId | undefined;
}

/**
 * Waits while the same command is being submitted, and then looks for its job. A job is recorded only
 * once its inputs are hashed, which can take minutes.
 *
 * @throws {Failure} If the room is unreachable, and the same job may be open.
 */
export async function takeSubmissionTurn(
  plan: JobPlan,
  connection: RoomConnection,
  rules: RepetitionRules,
): Promise<SubmissionTurn> {
  using held = new DisposableStack();
  const { description } = plan;
  const isUnique = !rules.allowsSecond || description?.output !== undefined;
  if (!plan.isBatch && description !== undefined && isUnique) {
    const tell = () =>
      plan.context.tell("Waiting until another command has submitted the same job");
    const name = JSON.stringify(withAbsolutePaths(description));
    held.use(await waitForLock([name], connection.options, tell));
  }
  const repeats = await findRepeatedJob(plan, connection, rules);
  if (repeats !== undefined) return Object.assign(new DisposableStack(), { repeats });
  return Object.assign(held.move(), { repeats });
}

/**
 * Returns the open job that a plan continues instead of being submitted, if any. A batch and
 * `--replace` compare their results too, and so find their earlier work themselves.
 *
 * @throws {Failure} If the room is unreachable, and the same job may be open.
 */
async function findRepeatedJob(
  plan: JobPlan,
  connection: RoomConnection,
  { allowsSecond }: RepetitionRules,
): Promise<JobId | undefined> {
  if (plan.isBatch || plan.description?.kind === "track" && plan.description.replace) {
    return undefined;
  }
  const same = await sameJobs(plan, connection);
  if (same.length === 0) return undefined;
  const context = await connection.open();
  await subscribeToJobs(same, context);
  const open: JobId[] = [];
  for (const id of same.filter((id) => isOpenJob(id, context.keeper))) {
    const tasks = context.keeper.tasksOf(id);
    if (!await isAbandonedUpload(id, context.keeper)) open.push(id);
    else if (await hasInputFiles(tasks, context.keeper)) return id;
    else await withdrawTasks(taskIds(tasks), context);
  }
  const [newest] = open;
  if (newest === undefined || !allowsSecond || plan.options.output !== undefined) return newest;
  plan.context.tell(`Submitting this job again, although ${newest} is the same and still open.`);
  return undefined;
}

/** Returns this computer's recent jobs with a plan's options, destination and files, newest first. */
async function sameJobs(
  { description, options: given, job, place, context }: SinglePlan,
  { store, options }: RoomConnection,
): Promise<JobId[]> {
  if (description === undefined) return [];
  // A task's signed copy stays until it has ended, so a long history need not be read.
  const copies = await new TaskStore(options.jobsFolder, options.log).folders();
  const recent = new Set(copies.map(({ name }) => name).filter(isJobId).map(parentJobId));
  if (recent.size === 0) return [];
  const asked: unknown = JSON.parse(JSON.stringify(withAbsolutePaths(description)));
  // The default folder of a custom command has the time in its name.
  const isDated = description.output === undefined && place.layout === undefined;
  const destinationOf = (folder: string) => isDated ? dirname(resolve(folder)) : resolve(folder);
  const comparison = new RequestComparison();
  const requestFor = (sent: SentJob) => buildRequest(given, job, { ...context, ...place }, sent);
  const same: JobId[] = [];
  for (const earlier of await store.submissions(context.tell, (id) => recent.has(id))) {
    const [entry] = earlier.tasks;
    if (earlier.is_batch || earlier.room_id !== options.room.roomId) continue;
    if (entry?.request_facts === undefined) continue;
    if (!isDeepStrictEqual(earlier.description, asked)) continue;
    if (destinationOf(entry.output_folder) !== destinationOf(place.outputFolder)) continue;
    if (await comparison.difference(entry.request_facts, job) !== undefined) continue;
    const remoteDigest = await askWorkerVideoDigest(job, requestFor, options);
    if (remoteDigest === entry.request_facts.worker_videos_digest) same.push(earlier.job_id);
  }
  return same;
}

/** After `stop`, the same command asks for the whole job again. */
function isOpenJob(id: JobId, keeper: LocalKeeper): boolean {
  const tasks = keeper.tasksOf(id);
  if (tasks.length === 0 || wasStopped(tasks)) return false;
  if (tasks.some(({ record }) => record.request !== undefined)) return false;
  const { state } = summarizeJob(tasks);
  if (!isFinished(state)) return true;
  return state === "succeeded" &&
    tasks.some((task) => !isShard(task) && keeper.scheduler.nextStep(task).actor !== "nobody");
}

/** A command holds its job's lock while it uploads, so a free lock means that it was killed. */
async function isAbandonedUpload(id: JobId, keeper: LocalKeeper): Promise<boolean> {
  const isUnsent = keeper.tasksOf(id).some((task) =>
    !isStored(task) && task.record.runs.length === 0
  );
  using lock = isUnsent ? await keeper.store.lock(id) : undefined;
  return lock !== undefined;
}

/** Frames that were packed for the upload are temporary files, which a reboot may have removed. */
async function hasInputFiles(tasks: readonly Task[], keeper: LocalKeeper): Promise<boolean> {
  for (const { info } of tasks.filter((task) => !isStored(task))) {
    const paths = (await keeper.store.copy(info.id))?.info.local_paths;
    if (paths?.every((path) => pathExistsSync(path)) !== true) return false;
  }
  return true;
}
