/** Computes a job's queue position, and why each worker is not running it, from a worker list. */

import type { JobId, PeerId } from "../../base/id.ts";
import { freeAtMsOf } from "../../protocol/worker/free_time.ts";
import { personOf } from "../../protocol/member/person.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";
import { maintenanceReason, needsOfRequest, unfitReason } from "../../protocol/worker/fitness.ts";
import { awaitedSlotOf, occupiedReason, reservingWorker } from "../../protocol/worker/gpu_fit.ts";
import { holdAgainst } from "../../protocol/worker/hold.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import {
  type Needs,
  ownerOf,
  slotOwner,
  type Waiting,
} from "../../protocol/worker/queue_message.ts";
import { jobsOf, slotsOf } from "../../protocol/worker/slots.ts";
import type { WorkerStatus, WorkerView } from "../../protocol/worker/worker.ts";
import { jobOfRunId, runNumberOf } from "../../protocol/job/run.ts";

/** The statuses of workers that accept jobs now or will again. */
const SERVING: readonly WorkerStatus[] = ["available", "reserved", "busy", "maintenance"];

/** Why one worker is not running a queued job. */
export interface WaitReason {
  readonly worker: PeerId;
  /** The worker's display name. */
  readonly name: string;
  /**
   * - `unfit`: it cannot run this job.
   * - `away`: it is unavailable, but may return.
   * - `busy`: it is taken by another job, person or program.
   * - `free`: it will take the first job in the queue.
   */
  readonly kind: "unfit" | "away" | "busy" | "free";
  /** A predicate that follows the worker's name, such as `is free`. */
  readonly reason: string;
  /** The worker's estimate of when it will be free, in ms since 1970 by its own clock. */
  readonly freeAtMs?: number;
}

/** The status of a queued job. */
export interface QueueStatus {
  /**
   * From 1, among the jobs whose clients are present. Absent until a worker has recorded the job.
   */
  readonly position: number | undefined;
  /** The number of queued jobs whose clients are present. */
  readonly waiting: number;
  /** Anything besides fair share that affects its position, such as its priority. */
  readonly rank?: string;
  /** The worker that is reserved for it, once its turn has come. */
  readonly turnAt: PeerId | undefined;
  readonly waitReasons: readonly WaitReason[];
  /** Set if the worker that answered is cut off from most of the room. */
  readonly isCutOff?: true;
  /** Why no worker holds its place at the moment. If set, the other fields are stale. */
  readonly trouble?: string;
}

/** Returns the status of `jobId` in the queue of `list`. */
export function queueStatusOf(list: WorkerList, jobId: JobId, needs: Needs): QueueStatus {
  const present = (list.waiting ?? []).filter(({ job_id, is_present }) =>
    is_present || job_id === jobId
  );
  const index = present.findIndex(({ job_id }) => job_id === jobId);
  const ahead = index < 0 ? present : present.slice(0, index);
  const nameOf = namesAmong(list.workers);
  return {
    position: index < 0 ? undefined : index + 1,
    waiting: present.length,
    ...(list.stale && { isCutOff: true }),
    ...rankOf(present[index]),
    turnAt: holderOf(list, jobId)?.peer_id,
    waitReasons: list.workers.flatMap((worker) =>
      waitReasonsOf(worker, { jobId, needs, ahead }, list).map((found) => ({
        ...found,
        name: nameOf(found.worker),
      }))
    ),
  };
}

/**
 * Returns {@linkcode queueStatusOf} for many jobs. Those that `list` omits share a status if their
 * needs are equal.
 */
export function queueStatuses(list: WorkerList): (jobId: JobId, needs: Needs) => QueueStatus {
  const listed = new Set(
    [...list.waiting ?? [], ...list.workers.flatMap(jobsOf)].map(({ job_id }) => job_id),
  );
  const shared = new Map<string, QueueStatus>();
  return (jobId, needs) => {
    if (listed.has(jobId)) return queueStatusOf(list, jobId, needs);
    const key = JSON.stringify(needs);
    return shared.getOrInsertComputed(key, () => queueStatusOf(list, jobId, needs));
  };
}

/** Returns the slot that is reserved for `jobId` or runs it, as a worker with that one GPU. */
export function holderOf(
  { workers }: { readonly workers: readonly WorkerView[] },
  jobId: JobId,
): WorkerView | undefined {
  return workers.flatMap(slotsOf).find(({ alive, current_job, status }) =>
    alive && status !== "left" && current_job?.job_id === jobId
  );
}

/** Returns the ID of the job's newest queued or running run, or `jobId` if there is none. */
export function newestRunIn({ workers, waiting = [] }: WorkerList, jobId: JobId): JobId {
  const listed = [...waiting, ...workers.filter(({ alive }) => alive).flatMap(jobsOf)];
  return listed.map(({ job_id }) => job_id).filter((id) => jobOfRunId(id) === jobOfRunId(jobId))
    .toSorted((one, other) => runNumberOf(other) - runNumberOf(one))[0] ?? jobId;
}

/** Returns the queue entry of `jobId`, if it is queued. */
export function waitingJob({ waiting }: WorkerList, jobId: JobId): Waiting | undefined {
  return waiting?.find(({ job_id }) => job_id === jobId);
}

/**
 * Returns the live workers that could run the job, now or after their current job or maintenance.
 */
export function eligibleWorkers(
  { workers }: { readonly workers: readonly WorkerView[] },
  needs: Needs,
): readonly WorkerView[] {
  return workers.filter((worker) =>
    worker.alive && SERVING.includes(worker.status) && unfitReason(worker, needs) === undefined
  );
}

function rankOf(request: Waiting | undefined): Pick<QueueStatus, "rank"> {
  if (request?.priority === undefined) return {};
  if (request.is_overdue === true) return { rank: "overdue" };
  if (request.priority !== "normal") return { rank: `${request.priority} priority` };
  return request.needs.priority === "high" ? { rank: "no high-priority hours left" } : {};
}

function waitReasonsOf(
  worker: WorkerView,
  { jobId, needs, ahead }: { jobId: JobId; needs: Needs; ahead: readonly Waiting[] },
  list: WorkerList,
): readonly Omit<WaitReason, "name">[] {
  const slot = awaitedSlotOf(worker, needs);
  const { alive, current_job: job, peer_id, status } = slot;
  const is = (kind: WaitReason["kind"], reason: string) => [{ worker: peer_id, kind, reason }];
  if (jobsOf(worker).some(({ job_id }) => job_id === jobId)) return [];
  if (!alive) return is("away", "is not responding");
  const request = waitingJob(list, jobId);
  const unfit = unfitReason(worker, request ? needsOfRequest({ ...request, needs }) : needs);
  if (unfit !== undefined) return is("unfit", unfit);
  if (needs.cpu_only && SERVING.includes(status) && status !== "maintenance") {
    return is("free", "will run it in its next free CPU slot");
  }
  const hold = request && holdAgainst(worker, ownerOf(request));
  if (hold !== undefined) {
    const freeAtMs = Math.max(hold.untilMs, freeAtMsOf(slot) ?? 0);
    return is("busy", `is held by ${hold.person}`).map((waitReason) => ({
      ...waitReason,
      freeAtMs,
    }));
  }
  const of = job === null
    ? "another job"
    : `${job.job_id} from ${personOf(slotOwner(job, list.waiting))}`;
  switch (status) {
    case "available": {
      const occupied = occupiedReason(slot.metadata.properties, needs);
      if (occupied !== undefined) return is("busy", occupied);
      const first = ahead.find(({ needs }) =>
        reservingWorker(eligibleWorkers(list, needs), needs) === worker
      );
      if (first === undefined) return is("free", "is free");
      return is(
        "busy",
        `is keeping its free GPUs for ${first.job_id}, which needs ${first.needs.gpus}`,
      );
    }
    case "reserved":
      return is("busy", `is reserved for ${of}`);
    case "busy":
      return is("busy", `is running ${of}`).map((waitReason) => {
        const freeAtMs = freeAtMsOf(slot);
        return freeAtMs === undefined ? waitReason : { ...waitReason, freeAtMs };
      });
    case "draining":
      return is("unfit", "is not accepting jobs");
    case "maintenance":
      return is("away", maintenanceReason(slot, Date.now()));
    case "left":
      return is("away", "has left");
    default:
      return status satisfies never;
  }
}
