/**
 * Finds a job that has no journal here and no keeper in the room, and gives it a task in memory. Its
 * worker may have kept the run for longer than the task, or have joined another room.
 */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId, RoomId } from "../../base/id.ts";
import { msBetween, SECOND_MS } from "../../base/time.ts";
import { LedgerCopy } from "../../remote/record/ledger_copy.ts";
import type { ProgressWatcher } from "../../remote/run/event.ts";
import { holderOf, newestRunIn, waitingJob } from "../../remote/run/queue_status.ts";
import { linkedEvent } from "../../remote/run/worker_session.ts";
import { EMPTY_RECORD, mergeRecords, runChange, type Task } from "../../keeper/core/task_record.ts";
import { systemClock } from "../../os/clock.ts";
import { jobOfRunId, runNumberOf } from "../../protocol/job/run.ts";
import { parentJobId, type Run, type TaskInfo } from "../../protocol/job/task.ts";
import { shownPass } from "../../protocol/member/pass.ts";
import { personOf } from "../../protocol/member/person.ts";
import { currentPeerId } from "../../protocol/name/identity.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { jobsOf } from "../../protocol/worker/slots.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { FollowedLocalTask, LocalTask, SavedRun } from "../local/local_tasks.ts";
import { missingJobFailure, type WorkerRefusal } from "../view/missing_job.ts";
import type { TaskView } from "../view/task_view.ts";

/** The `kind` of an adopted task, whose real kind is unknown. */
const ADOPTED_KIND = "";
const GRACE_MS = 30 * SECOND_MS;

/** Returns whether a task was made by {@linkcode adoptUnkeptJob}. */
export function isAdoptedTask({ info }: Task): boolean {
  return info.kind === ADOPTED_KIND;
}

/**
 * Gives the keeper a task for a job that no worker keeps. Does nothing while the job is in the
 * queue.
 *
 * @param watch Receives a `linked` event for each worker that denies having the job.
 * @throws {Failure} If no worker of this room has the job, or it is someone else's.
 */
export async function adoptUnkeptJob(
  id: JobId,
  context: JobContext,
  watch?: ProgressWatcher,
): Promise<void> {
  const { keeper, store, options: { room } } = context;
  const local = await store.tasks.read(id, { keeper });
  const known = local.run;
  const { list } = keeper;
  const runId = newestRunIn(list, known?.job_id ?? id);
  const holder = holderOf(list, runId);
  if (holder === undefined ? waitingJob(list, runId) : holder.status === "reserved") return;
  if (known?.job_id !== runId) {
    const worker = await findHolder(runId, context, watch);
    return adopt({ job_id: runId, worker, started_at_ms: systemClock.wallMs() }, context);
  }
  // A worker keeps its jobs when it joins another room.
  const worker = currentPeerId(known.worker, list.workers);
  if (known.room_id === room.roomId || list.workers.some(({ peer_id }) => peer_id === worker)) {
    return adopt({ ...known, worker }, context, local);
  }
  throw new Failure(
    "no_worker",
    `${id} was submitted to room ${known.room_id}, and its worker is not in room ${room.roomId}. ` +
      "Use the invite for the job's room.",
  );
}

/** Returns the last known state of the runs that this computer has followed in a room. */
export function followedRuns(
  followed: readonly FollowedLocalTask[],
  roomId: RoomId,
  { workers }: WorkerList,
): TaskView[] {
  return followed.filter(({ run }) => run.room_id === roomId).map((local) => {
    const { state, isLost, run: record } = local;
    const worker = currentPeerId(record.worker, workers);
    return {
      jobId: record.job_id,
      // Only the room can tell whether a run is still going.
      state: state === "queued" || state === "running" ? "unknown" : state,
      detail: isLost ? "lost" : undefined,
      worker,
      position: undefined,
      isOurs: true,
      owner: undefined,
      runName: record.run_name,
      startedAtMs: record.started_at_ms,
      epochs: record.heard.epochs,
      queueStatus: undefined,
    };
  });
}

function adopt(
  run: Pick<SavedRun, "job_id" | "worker" | "started_at_ms"> & Partial<SavedRun>,
  { keeper, options: { room } }: JobContext,
  local?: LocalTask,
): void {
  const { job_id: runId, worker, started_at_ms: at_ms } = run;
  const id = jobOfRunId(runId);
  const number = runNumberOf(runId);
  const { peerId, membership: { pass } } = keeper.session;
  const info: TaskInfo = {
    id,
    owner: { client_id: peerId, ...(pass && { pass: shownPass(pass) }) },
    kind: ADOPTED_KIND,
    name: run.run_name ?? id,
    run_name: run.run_name ?? id,
    count: 1,
    submitted_at_ms: at_ms,
    runs_max: number,
    needs: { runner: "unknown", min_gpu_memory_mb: 0, worker },
    grace_ms: GRACE_MS,
    after: [],
  };
  const state = local?.isLost ? "lost" : local?.state ?? "unknown";
  const hasEnded = state !== "unknown" && state !== "queued" && state !== "running";
  const details: Partial<Run> = {
    ...(hasEnded && { end: { state, at_ms } }),
    ...(state === "succeeded" && local?.download === "here" && { is_fetched: true }),
  };
  const suffix = runId.slice(`${id}run${number}`.length);
  keeper.borrow(
    { info, room_id: room.roomId, run_suffixes: "-".repeat(6 * Math.max(0, number - 2)) + suffix },
    mergeRecords(EMPTY_RECORD, runChange({ number, worker, at_ms }, details)),
  );
}

/** Returns the live workers, with the one that lists the run first. */
export function placesToAsk(workers: readonly WorkerView[], runId: JobId): PeerId[] {
  const lists = (worker: WorkerView) => Number(jobsOf(worker).some((job) => job.job_id === runId));
  return workers.filter(({ alive, status }) => alive && status !== "left")
    .toSorted((one, other) => lists(other) - lists(one)).map(({ peer_id }) => peer_id);
}

async function findHolder(
  runId: JobId,
  context: JobContext,
  watch: ProgressWatcher | undefined,
): Promise<PeerId> {
  const { keeper, options } = context;
  const refusals: WorkerRefusal[] = [];
  let denier: PeerId | undefined;
  for (const worker of placesToAsk(keeper.list.workers, runId)) {
    const found = new AbortController();
    const startedAt = systemClock.now();
    try {
      const { answer, linked } = await keeper.sessions.withLink(
        worker,
        AbortSignal.any([options.signal, found.signal]),
        async (client) => {
          const linked = linkedEvent(
            client,
            keeper.session.isNear(worker),
            msBetween(startedAt, systemClock.now()),
          );
          const answer = await client.follow(
            { type: "job_follow", job_id: runId, after_sequence: 0 },
            undefined,
            () => found.abort(new Error("The job was found")),
          );
          return { answer, linked };
        },
      );
      if (answer.type !== "job_refused" || answer.code === "over") return worker;
      watch?.(linked);
      if (answer.code === "unknown_job") denier ??= worker;
      refusals.push({ worker, kind: "job_refused", text: answer.reason });
    } catch (error) {
      options.signal.throwIfAborted();
      if (found.signal.aborted) return worker;
      if (!(error instanceof Failure)) throw error;
      refusals.push({ worker, kind: error.kind, text: error.message });
    }
  }
  const owner = denier && await otherOwner(runId, denier, context);
  throw missingJobFailure(runId, refusals, owner);
}

/**
 * Returns the person under whom `history` lists a job that has left its worker's slot, unless that is
 * this client's user or computer. A worker denies somebody else's job just as one that it lacks.
 */
async function otherOwner(
  runId: JobId,
  worker: PeerId,
  { keeper, store, options }: JobContext,
): Promise<string | undefined> {
  const jobId = parentJobId(runId);
  if (holderOf(keeper.list, runId) !== undefined) return undefined;
  if (await store.submission(jobId) !== undefined) return undefined;
  const history = new LedgerCopy(options);
  try {
    await keeper.sessions.withLink(worker, options.signal, (link) => history.pull(link));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    options.log.write("debug", `Cannot look up the owner of ${jobId}: ${error.message}`);
  }
  const runs = history.records.filter((record) => record.kind === "run");
  const owner = runs.find(({ job_id }) => parentJobId(job_id) === jobId)?.person;
  const { peerId: client_id, membership: { pass } } = keeper.session;
  const isOurs = owner === personOf({ client_id, pass }) || owner === personOf({ client_id });
  return isOurs ? undefined : owner;
}
