/**
 * Maintains this worker's queue rows: one for each request made through it.
 *
 * A row is written only on a state change: `waits` when its client connects, `away` when it
 * disconnects, and `over` when the request ends. An `over` row is a tombstone. It is deleted as
 * soon as no other worker has a row of that request in another state.
 *
 * Requests come from clients, and from this worker's *keeper*, which queues the tasks that their
 * owners have handed over to it.
 */

import type { JobId, LinkId, PeerId } from "../../base/id.ts";
import { DAY_MS, type Instant, msBetween } from "../../base/time.ts";
import { jobAccess, type JobParty } from "../../protocol/member/job_access.ts";
import type { ShownPass } from "../../protocol/member/pass.ts";
import { isPeerRevoked, type Removal } from "../../protocol/member/removal.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import {
  fitsRow,
  type Needs,
  needsSchema,
  ownerOf,
  type QueueRow,
  ROW_LENGTH_MAX,
} from "../../protocol/worker/queue_message.ts";
import { type AuthoredRow, nextQueueNumber, type QueuedRequest, ROWS_MAX } from "./waiting_list.ts";

/**
 * Maximum queued requests per machine key. Higher: one person can fill the queue; lower: scripts
 * fail.
 */
export const REQUESTS_PER_KEY_MAX = 16;
/** Maximum queued requests per room. */
export const REQUESTS_MAX = 256;
/** How long a disconnected client keeps its position. */
export const AWAY_MAX_MS = 7 * DAY_MS;

/** A client that is waiting through this worker, and its request. */
export interface Waiter {
  readonly client: PeerId;
  /** The client's pass. Absent for the owner's invite. */
  readonly pass?: ShownPass | undefined;
  readonly jobId: JobId;
  readonly needs: Needs;
  /** When it joined, on this worker's wall clock. */
  readonly wallMs: number;
}

/** A waiting client whose request was ended by someone else. */
export interface Dismissal {
  readonly linkId: LinkId;
  readonly jobId: JobId;
}

export interface RequestContext {
  readonly requests: readonly QueuedRequest[];
  /** The jobs that this worker is running. */
  readonly runningJobIds: readonly JobId[];
  /** Whether the client on that link is still subscribed. */
  watches(linkId: LinkId): boolean;
  /** The room's revocations. */
  readonly removals: readonly Removal[];
}

/** The rows to write, by job. `undefined` deletes a row. */
export type RowChanges = ReadonlyMap<JobId, QueueRow | undefined>;

export class OwnRequests {
  readonly #self: PeerId;
  readonly #waiters = new Map<LinkId, Waiter>();
  /** Withdrawals that have not been written yet. */
  readonly #withdrawn = new Map<JobId, JobParty>();
  readonly #awaySince = new Map<JobId, Instant>();
  readonly #dismissed: Dismissal[] = [];

  constructor(self: PeerId) {
    this.#self = self;
  }

  /** Whether no client is waiting here and no withdrawal is pending. */
  get isEmpty(): boolean {
    return this.#waiters.size === 0 && this.#withdrawn.size === 0;
  }

  /** Adds a waiting client, or returns why it is refused. Idempotent. */
  join(
    linkId: LinkId,
    waiter: Waiter,
    requests: readonly QueuedRequest[],
  ): string | undefined {
    const { client, jobId } = waiter;
    const known = this.#waiters.get(linkId);
    const isKnown = known?.jobId === jobId &&
      JSON.stringify(known.needs) === JSON.stringify(waiter.needs);
    if (isKnown) return undefined;
    if (!fitsRow({ ...waiter, client_id: client })) {
      return `The queue request is longer than ${ROW_LENGTH_MAX} characters; choose one worker with ` +
        "--worker";
    }
    const open = requests.filter(({ isOver }) => !isOver);
    const own = requests.filter((request) => this.#rowOf(request) !== undefined);
    const request = requests.find((one) => isOf(one, jobId, client));
    if (request?.isOver === true) return `${jobId} is no longer queued; submit a new job`;
    const other = own.find((one) => one.job_id === jobId && one !== request);
    if (other !== undefined && !this.#takesOver(waiter, other)) {
      return `${jobId} was submitted from another computer`;
    }
    if (request === undefined && other === undefined) {
      if (own.length >= ROWS_MAX || open.length >= REQUESTS_MAX) {
        return `The queue is full (${open.length} jobs); try again after some have started`;
      }
      const { length } = open.filter(({ client_id }) => haveOneKey(client_id, client));
      // This worker's keeper queues for many people, and applies the limit to each itself.
      if (length >= REQUESTS_PER_KEY_MAX && client !== this.#self) {
        return `You already have ${length} queued jobs; try again after some have started`;
      }
    }
    this.#waiters.set(linkId, waiter);
    return undefined;
  }

  /** The client on that link withdraws a request. This is ignored unless it may cancel the job. */
  withdraw(linkId: LinkId, jobId: JobId, client: JobParty): void {
    if (this.#waiters.get(linkId)?.jobId === jobId) this.#waiters.delete(linkId);
    this.#withdrawn.set(jobId, client);
  }

  /** Handles a closed link. The next reconcile marks its row `away`. */
  close(linkId: LinkId): void {
    this.#waiters.delete(linkId);
  }

  /**
   * Returns the clients whose requests were ended by others since the last call. A job that has
   * just started may appear here too, which its client ignores.
   */
  takeDismissed(): readonly Dismissal[] {
    return this.#dismissed.splice(0);
  }

  /** Returns the row changes that are due. Once they are written, another call returns none. */
  reconcile(info: RequestContext, now: Instant): RowChanges {
    const changes = new Map<JobId, QueueRow | undefined>();
    for (const linkId of this.#waiters.keys()) {
      if (!info.watches(linkId)) this.#waiters.delete(linkId);
    }
    for (const request of info.requests) this.#reconcileRow(request, info, changes, now);
    this.#withdrawn.clear();
    for (const jobId of this.#awaySince.keys()) {
      if (!info.requests.some(({ job_id }) => job_id === jobId)) this.#awaySince.delete(jobId);
    }
    let ticket = nextQueueNumber(info.requests);
    for (const { client, pass, jobId, needs, wallMs } of this.#waiters.values()) {
      if (info.requests.some((request) => isOf(request, jobId, client))) continue;
      const handedOver = info.requests
        .find((request) => request.job_id === jobId && this.#rowOf(request) !== undefined);
      changes.set(jobId, {
        client_id: client,
        ...(pass && { pass }),
        needs,
        ticket: handedOver?.ticket ?? ticket++,
        queued_at_ms: handedOver?.queued_at_ms ?? Math.max(0, Math.round(wallMs)),
        standing: "waits",
      });
    }
    return changes;
  }

  /**
   * Whether this worker's keeper inherits the position that a job's owner left when handing the job
   * over.
   */
  #takesOver({ client, needs: { owner } }: Waiter, request: QueuedRequest): boolean {
    const isAttended = [...this.#waiters.values()]
      .some((waiter) => isOf(request, waiter.jobId, waiter.client));
    return client === this.#self && owner !== undefined && !isAttended &&
      jobAccess(ownerOf(request), owner) === "full";
  }

  /** Updates this worker's row of one request. */
  #reconcileRow(
    request: QueuedRequest,
    { runningJobIds, removals }: RequestContext,
    changes: Map<JobId, QueueRow | undefined>,
    now: Instant,
  ): void {
    const { job_id: jobId, ticket, queued_at_ms } = request;
    const own = this.#rowOf(request);
    const waiters = [...this.#waiters].filter(([, { jobId, client }]) =>
      isOf(request, jobId, client)
    );
    const withdrawer = this.#withdrawn.get(jobId);
    const isWithdrawn = (withdrawer !== undefined && mayWithdraw(withdrawer, request)) ||
      (own !== undefined && isPeerRevoked(own, removals));
    if (request.isOver || isWithdrawn) {
      const isDismissed = isWithdrawn || request.rows.some(({ standing }) => standing === "over");
      for (const [linkId] of waiters) {
        this.#waiters.delete(linkId);
        if (isDismissed) this.#dismissed.push({ linkId, jobId });
      }
      this.#awaySince.delete(jobId);
      // A worker that runs or withdraws the job, or has a row of it, writes a tombstone until every
      // other author has seen the end, including offline ones.
      const ownsTombstone = isWithdrawn || runningJobIds.includes(jobId) || own !== undefined;
      const hasOpenRows = request.rows.some(({ author, standing }) =>
        author !== this.#self && standing !== "over"
      );
      if (ownsTombstone && hasOpenRows) {
        const row = own === undefined ? rowOf(request) : withoutAuthor(own);
        this.#put(request, { ...row, standing: "over" }, changes);
      } else if (own !== undefined) changes.set(jobId, undefined);
      return;
    }
    const [, waiter] = waiters.at(-1) ?? [];
    if (waiter !== undefined) {
      this.#awaySince.delete(jobId);
      const { client: client_id, pass, needs } = waiter;
      const row = { client_id, ...(pass && { pass }), needs, ticket, queued_at_ms };
      return this.#put(request, { ...row, standing: "waits" }, changes);
    }
    if (own === undefined) return;
    const since = this.#awaySince.get(jobId) ?? now;
    this.#awaySince.set(jobId, since);
    if (msBetween(since, now) < AWAY_MAX_MS) {
      return this.#put(request, { ...withoutAuthor(own), standing: "away" }, changes);
    }
    this.#awaySince.delete(jobId);
    changes.set(jobId, undefined);
  }

  #put(
    request: QueuedRequest,
    row: QueueRow,
    changes: Map<JobId, QueueRow | undefined>,
  ): void {
    const own = this.#rowOf(request);
    const isSame = own !== undefined &&
      JSON.stringify(comparableFields(own)) === JSON.stringify(comparableFields(row));
    if (!isSame) changes.set(request.job_id, row);
  }

  #rowOf({ rows }: QueuedRequest): AuthoredRow | undefined {
    return rows.find(({ author }) => author === this.#self);
  }
}

function isOf({ job_id, client_id }: QueuedRequest, jobId: JobId, client: PeerId): boolean {
  return job_id === jobId && haveOneKey(client_id, client);
}

/** The machine that queued a job may withdraw it, even if it is only the job's keeper. */
function mayWithdraw(client: JobParty, request: QueuedRequest): boolean {
  return haveOneKey(client.client_id, request.client_id) ||
    jobAccess(ownerOf(request), client) !== "none";
}

function rowOf({ client_id, pass, needs, ticket, queued_at_ms }: QueuedRequest) {
  return { client_id, ...(pass && { pass }), needs, ticket, queued_at_ms };
}

function withoutAuthor({ author: _author, ...row }: AuthoredRow): QueueRow {
  return row;
}

/** Lists the fields in a fixed order, for comparison as text. */
function comparableFields({ client_id, pass, needs, ticket, queued_at_ms, standing }: QueueRow) {
  // Parsing orders the keys as in a stored row. A keeper's own request has never been parsed.
  const parsedNeeds = needsSchema.safeParse(needs).data;
  return [client_id, pass?.key, parsedNeeds, ticket, queued_at_ms, standing];
}
