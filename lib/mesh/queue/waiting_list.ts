/**
 * Derives the queue from the replicated rows and the set of live workers. It is a pure function, so
 * replicas with the same state compute the same order.
 *
 * Several workers may have a row of one request, if its client moved between them. Those rows merge
 * into one request, which has the earliest ticket and is over as soon as any row says so or a
 * worker has started the job.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import { runNumberOf } from "../../protocol/job/run.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import {
  ownerOf,
  QUEUE_NUMBER_MAX,
  type QueueRow,
  type Waiting,
} from "../../protocol/worker/queue_message.ts";
import type { Shares } from "../../protocol/worker/shares.ts";
import { jobsOf } from "../../protocol/worker/slots.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";
import { fairOrder } from "./fair_order.ts";

/**
 * Maximum rows that count per author. Higher: a member can cost the others more; lower: busy labs
 * run out.
 */
export const ROWS_MAX = 64;

/** Queue rows by author and job. */
export type QueueRows = ReadonlyMap<PeerId, ReadonlyMap<JobId, QueueRow>>;

/** One worker's row of a request. */
export interface AuthoredRow extends QueueRow {
  readonly author: PeerId;
}

/** One request, merged from all its rows. */
export interface QueuedRequest extends Waiting {
  /** Never empty. */
  readonly rows: readonly AuthoredRow[];
  /** Whether it has left the queue. */
  readonly isOver: boolean;
}

export interface QueueInfo {
  readonly rows: QueueRows;
  readonly entries: ReadonlyMap<PeerId, WorkerEntry>;
  /** Per-person usage. Without it, tickets alone decide. */
  readonly shares?: Shares | undefined;
  /** Whether an author is alive. The clients of a dead author count as absent. */
  isLiving(author: PeerId): boolean;
}

/** Returns the open requests in queue order, followed by those that are over. */
export function requestsIn(info: QueueInfo): readonly QueuedRequest[] {
  const { entries, isLiving, shares } = info;
  const requests = byArrival(info);
  if (shares === undefined) return requests;
  const living = [...entries.values()].filter(({ peer_id }) => isLiving(peer_id));
  const open = requests.filter(({ isOver }) => !isOver);
  return [...fairOrder(open, living, shares), ...requests.filter(({ isOver }) => isOver)];
}

function byArrival({ rows, entries, isLiving }: QueueInfo): readonly QueuedRequest[] {
  const started = [...entries.values()].flatMap(jobsOf).filter(({ isStarted }) => isStarted);
  const byJob = new Map<JobId, { jobId: JobId; rows: AuthoredRow[] }[]>();
  for (const [author, written] of rows) {
    for (const [jobId, row] of counted(written)) {
      const requests = byJob.get(jobId) ?? [];
      byJob.set(jobId, requests);
      // Rows merge only if their client keys match, so knowing a job ID is not enough to take its
      // position.
      const request = requests.find(({ rows: [first] }) =>
        first !== undefined && haveOneKey(first.client_id, row.client_id)
      );
      if (request === undefined) requests.push({ jobId, rows: [{ author, ...row }] });
      else request.rows.push({ author, ...row });
    }
  }
  const requests = [...byJob.values()].flat().flatMap(({ jobId, rows }): QueuedRequest[] => {
    const ordered = rows.toSorted((one, other) =>
      one.ticket - other.ticket || compareText(one.author, other.author)
    );
    const [first] = ordered;
    if (first === undefined) return [];
    const present = ordered.filter(({ standing, author }) =>
      standing === "waits" && isLiving(author)
    );
    const { client_id, pass, needs } = present.at(-1) ?? first;
    const { ticket, queued_at_ms } = first;
    const owner = ownerOf({ client_id, needs });
    const isOver = rows.some(({ standing }) => standing === "over") ||
      started.some((job) => job.job_id === jobId && haveOneKey(job.client_id, owner.client_id));
    const is_present = present.length > 0;
    return [{
      job_id: jobId,
      client_id,
      ...(pass && { pass }),
      needs,
      ticket,
      queued_at_ms,
      is_present,
      rows: ordered,
      isOver,
    }];
  });
  return requests.toSorted(compareRequests);
}

/**
 * Returns the open requests as queries report them.
 *
 * An absent keeper's request to restart a job is left out. That keeper could not withdraw it when the
 * job's worker returned or the job ended, so it does not show that anything still waits.
 */
export function waitingIn(info: QueueInfo): readonly Waiting[] {
  const isListed = ({ isOver, is_present, job_id }: QueuedRequest) =>
    !isOver && (is_present || runNumberOf(job_id) === 1);
  return requestsIn(info).filter(isListed).map(
    ({ rows: _rows, isOver: _isOver, ...waiting }) => waiting,
  );
}

/** Returns a ticket behind all existing ones. */
export function nextQueueNumber(requests: readonly QueuedRequest[]): number {
  const last = requests.reduce((highest, { ticket }) => Math.max(highest, ticket), 0);
  return Math.min(last + 1, QUEUE_NUMBER_MAX);
}

/** Returns an author's earliest `ROWS_MAX` rows. Any others are ignored. */
function counted(rows: ReadonlyMap<JobId, QueueRow>): Iterable<readonly [JobId, QueueRow]> {
  if (rows.size <= ROWS_MAX) return rows;
  return [...rows].toSorted(([one, { ticket }], [other, { ticket: later }]) =>
    ticket - later || compareText(one, other)
  ).slice(0, ROWS_MAX);
}

function compareRequests(one: QueuedRequest, other: QueuedRequest): number {
  return one.ticket - other.ticket || compareText(one.job_id, other.job_id) ||
    compareText(one.client_id, other.client_id);
}

function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0;
}
