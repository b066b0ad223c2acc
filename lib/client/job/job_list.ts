/**
 * The jobs of a room: those that its workers hold now, those that wait, and those that this installation
 * remembers.
 * Decides from lists alone.
 */

import type { JobId, PeerId, RoomId } from "../../base/id.ts";
import { currentPeerId, haveOneKey } from "../../protocol/name/identity.ts";
import { ownerName } from "../../protocol/name/peer_name.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { jobsOf } from "../../protocol/worker/slots.ts";
import { isUnfetched, type JobRecord } from "./job_records.ts";
import type { JobStanding } from "../../job/client/job_state.ts";
import { type QueueStatus, queueStatusOf } from "./queue_status.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { ownerOf } from "../../protocol/worker/queue_message.ts";
import { expiryMs, KEEP_DAYS_MAX, KEEP_DAYS_PROPERTY } from "../../job/retention.ts";
import { seatsOf } from "../../protocol/worker/pool.ts";

/**
 * How a job stands. `waiting`: no worker is free for it yet; `away`: it keeps its place, but its client
 * is not there; `reserved`: it is its turn, or its package is on its way; `ended`: it runs no more, and
 * this installation has not heard how it ended.
 */
export type ListedStanding = "waiting" | "away" | "reserved" | JobStanding | "ended";

/** One job. */
export interface ListedJob {
  readonly jobId: JobId;
  readonly standing: ListedStanding;
  /** The worker that has it; none while it waits. */
  readonly worker: PeerId | undefined;
  /** Its place in the queue, from 1, while it waits. */
  readonly position: number | undefined;
  /** Whether this installation sent it. */
  readonly isOurs: boolean;
  /** What people call who asked for it; none where only this installation remembers it. */
  readonly owner: string | undefined;
  readonly runName: string | undefined;
  /** When it started, by this machine's clock, or began to wait, by a worker's, in ms; of others' only the latter. */
  readonly startedAtMs: number | undefined;
  /** Epochs that this installation has heard of. */
  readonly epochs: number | undefined;
  /** Until when its worker keeps its unfetched results at least; absent if the worker does not say. */
  readonly expiresAtMs?: number;
  /** Why it waits, while it does. */
  readonly queueStatus: QueueStatus | undefined;
}

/** What a list is made of. */
export interface JobSources {
  /** The workers, and the requests that wait, in order. */
  readonly list: WorkerList;
  readonly records: readonly JobRecord[];
  readonly roomId: RoomId;
  /** Any peer id of this installation. */
  readonly self: PeerId;
}

/** Those that are held first, then those that wait, then the remembered ones, the youngest first. */
export function listJobs(
  { list, records, roomId, self }: JobSources,
): readonly ListedJob[] {
  const { workers, waiting = [] } = list;
  const ofRoom = records.filter((record) => record.room_id === roomId)
    .map((record) => ({ ...record, worker: currentPeerId(record.worker, workers) }));
  const held = workers.filter(({ alive }) => alive)
    .flatMap((view) => jobsOf(view).map((job) => ({ job, worker: view.peer_id })))
    .map(({ job, worker }): ListedJob => {
      const record = ofRoom.find(({ job_id }) => jobOfRunId(job_id) === jobOfRunId(job.job_id));
      return {
        jobId: job.job_id,
        standing: job.isStarted ? "running" : "reserved",
        worker,
        position: undefined,
        isOurs: haveOneKey(job.client_id, self),
        owner: ownerName(job),
        queueStatus: undefined,
        ...recalled(record),
      };
    });
  const present = waiting.filter(({ is_present }) => is_present);
  const queued = waiting.flatMap((request): ListedJob[] => {
    const { job_id: jobId, is_present, queued_at_ms } = request;
    if (held.some((job) => job.jobId === jobId)) return [];
    return [{
      jobId,
      standing: is_present ? "waiting" : "away",
      worker: undefined,
      position: is_present ? present.indexOf(request) + 1 : undefined,
      isOurs: haveOneKey(ownerOf(request).client_id, self),
      owner: ownerName(ownerOf(request)),
      ...recalled(undefined),
      startedAtMs: queued_at_ms,
      queueStatus: queueStatusOf(list, jobId, request.needs),
    }];
  });
  const isHeld = ({ job_id }: JobRecord) =>
    [...held, ...queued].some(({ jobId }) => jobOfRunId(jobId) === jobOfRunId(job_id));
  const remembered = ofRoom.filter((record) => !isHeld(record)).map((record): ListedJob => ({
    jobId: record.job_id,
    standing: record.standing === "running" ? "ended" : record.standing,
    worker: record.worker,
    position: undefined,
    isOurs: true,
    owner: undefined,
    queueStatus: undefined,
    ...recalled(record),
    ...expiry(record, workers),
  }));
  return [...held, ...queued, ...remembered];
}

function recalled(record: JobRecord | undefined) {
  return {
    runName: record?.run_name,
    startedAtMs: record?.started_at_ms,
    epochs: record?.heard.epochs,
  };
}

/** The worker counts from the job's end, which this computer may have missed, so this counts from its start. */
function expiry(record: JobRecord, workers: WorkerList["workers"]): Pick<ListedJob, "expiresAtMs"> {
  if (!isUnfetched(record)) return {};
  const holder = workers.find(({ peer_id }) => peer_id === record.worker) ??
    workers.find((pool) => seatsOf(pool).includes(record.worker));
  const days = holder?.metadata.properties[KEEP_DAYS_PROPERTY];
  if (typeof days !== "number" || days < 1 || days > KEEP_DAYS_MAX) return {};
  return { expiresAtMs: expiryMs({ retention: "unfetched", sinceMs: record.started_at_ms }, days) };
}
