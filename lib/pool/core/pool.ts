/**
 * Decides when a pool submits and cancels allocations. This is a pure state machine that persists
 * nothing: a restarted pool recovers its allocations from the scheduler.
 *
 * Invariants:
 * 1. At most `workersMax` allocations exist, and no two share a seat.
 * 2. One is submitted only for jobs that no free or already requested worker would take.
 * 3. Only pending allocations are cancelled. Workers exit by themselves, so no bug here ends a job.
 * 4. A worker is reported gone only if a listing made after it fell silent shows it is not running.
 * 5. After three consecutive failed starts, submissions pause, and then resume one at a time.
 */

import type { PeerId } from "../../base/id.ts";
import { addMs, FAR_PAST, type Instant, MINUTE_MS, msBetween, SECOND_MS } from "../../base/time.ts";
import type { PoolAnnouncement } from "../../protocol/worker/pool.ts";
import { slotsOf } from "../../protocol/worker/slots.ts";
import { gpuMemoryMb } from "../../protocol/worker/worker.ts";
import type { Allocation } from "./allocation.ts";
import { AllocationTable } from "./allocation_table.ts";
import { type RoomSnapshot, type RoomWorker, workersNeeded } from "./demand.ts";
import type { PoolEffect, PoolInput } from "./pool_step.ts";
import { StartBreaker } from "./start_breaker.ts";

/**
 * The listing interval just after a change. Higher: failures show later. Lower: more scheduler
 * load.
 */
const LIST_SOON_MS = 5 * SECOND_MS;
/** The usual listing interval. A pool without allocations does not list at all. */
const LIST_MS = 30 * SECOND_MS;
/**
 * How long a shortage must last. Higher: jobs wait. Lower: it submits before the room has
 * converged.
 */
const SHORTAGE_MS = 2 * SECOND_MS;
/**
 * How long a surplus must last. Higher: unneeded workers start. Lower: a blip costs a queue
 * position.
 */
const SURPLUS_MS = 30 * SECOND_MS;
/**
 * The wait after a refusal at the user's job limit, unless an allocation ends first. Higher: the end
 * of the user's other jobs is noticed later. Lower: more refused submissions.
 */
const LIMITED_MS = 2 * MINUTE_MS;

/** Maximum characters per text, so that it fits into a property. */
const TEXT_LENGTH_MAX = 400;

/** The state from which the status is derived. */
interface PoolInfo {
  readonly scheduler: string;
  readonly workersMax: number;
  /** Allocations that have not ended. */
  readonly allocations: number;
  /** The allocations whose workers have not joined yet. */
  readonly awaited: readonly Allocation[];
  readonly isRoomFull: boolean;
  readonly pauseReason: string | undefined;
  /** Whether the scheduler takes no more jobs from this user for now. */
  readonly isLimited: boolean;
  /** Why the scheduler is unreachable. */
  readonly outage: string | undefined;
}

type Status = Pick<PoolAnnouncement, "pool_status" | "pool_start_at_ms" | "pool_reason">;

export interface PoolSettings {
  readonly self: PeerId;
  /** The scheduler's display name. */
  readonly scheduler: string;
  /** The peer ID of each seat's worker, seat 1 first. There are at least `workersMax`. */
  readonly seats: readonly PeerId[];
  readonly workersMax: number;
  /** The assumed GPUs per worker, until one joins and reports its own. */
  readonly gpus: number;
  /** The memory of each GPU, if it is known in advance. */
  readonly gpuMemoryMb: number | undefined;
}

/** One run of a pool. */
export class Pool {
  readonly #options: PoolSettings;
  readonly #effects: PoolEffect[] = [];
  readonly #breaker = new StartBreaker();
  readonly #table = new AllocationTable(
    (seat) => this.#workerAt(seat),
    (...outcome) => this.#onStartOutcome(...outcome),
  );
  #room: RoomSnapshot = { workers: [], waiting: [], workersMax: Infinity };
  #gpus: number;
  #gpuMemoryMb: number | undefined;
  /** Whether the table may differ from the scheduler's state. */
  #isTableStale = true;
  #outage: string | undefined;
  #listedAt: Instant = FAR_PAST;
  /** When it last submitted, or one of its workers joined or left. */
  #changedAt: Instant = FAR_PAST;
  #limitedUntil: Instant = FAR_PAST;
  /** Whether there is a shortage (1) or a surplus (-1) of workers, and since when. */
  #balance = { sign: 0, since: FAR_PAST };

  constructor(options: PoolSettings) {
    this.#options = options;
    this.#gpus = options.gpus;
    this.#gpuMemoryMb = options.gpuMemoryMb;
  }

  /** Applies an input and returns the effects to perform, in order. */
  step(input: PoolInput, now: Instant): PoolEffect[] {
    this.#record(input, now);
    if (input.type === "tick") this.#reconcile(now);
    return this.#effects.splice(0);
  }

  /** Returns the properties that the pool publishes to the room. */
  announcement(now: Instant): PoolAnnouncement {
    return {
      pool: this.#options.scheduler,
      pool_gpus: this.#gpus,
      pool_gpu_memory_mb: this.#gpuMemoryMb ?? null,
      ...poolStatusOf({
        ...this.#options,
        allocations: this.#table.all.length,
        awaited: this.#table.awaited,
        isRoomFull: this.#freeCapacity <= 0,
        pauseReason: this.#breaker.pauseReason(now),
        isLimited: now < this.#limitedUntil,
        outage: this.#outage,
      }),
    };
  }

  get #freeCapacity(): number {
    return this.#room.workersMax - this.#room.workers.filter(({ alive }) => alive).length;
  }

  get #ownWorkers(): readonly RoomWorker[] {
    return this.#room.workers.filter(({ peer_id }) => this.#options.seats.includes(peer_id));
  }

  #workerAt(seat: number): RoomWorker | undefined {
    const peerId = this.#options.seats[seat - 1];
    return this.#room.workers.find(({ peer_id, alive }) => alive && peer_id === peerId);
  }

  #record(input: PoolInput, now: Instant): void {
    switch (input.type) {
      case "tick":
        return this.#observeRoom(input.room, now);
      case "listed": {
        const countBefore = this.#table.all.length;
        this.#table.update(input.allocations, now);
        if (this.#table.all.length < countBefore) this.#limitedUntil = FAR_PAST;
        this.#listedAt = now;
        this.#isTableStale = false;
        this.#outage = undefined;
        return this.#reportGone();
      }
      case "submitted":
        this.#table.put({ id: input.id, seat: input.seat, state: "pending" }, now);
        this.#changedAt = now;
        return this.#log("info", "submitted", `Submitted ${this.#nameOf(input)}`);
      case "cancelled":
        return this.#log("info", "cancelled", `Cancelled pending ${this.#nameOf(input)}`);
      case "limited":
        this.#limitedUntil = addMs(now, LIMITED_MS);
        return this.#log("info", "limited", input.reason);
      case "failed":
        this.#isTableStale = true;
        this.#listedAt = now;
        if (input.request.type === "list") this.#outage = input.reason;
        if (input.request.type === "submit") this.#breaker.fail(input.reason, now);
        return this.#log("warning", `${input.request.type}_failed`, input.reason);
    }
    input satisfies never;
  }

  #observeRoom(room: RoomSnapshot, now: Instant): void {
    const liveness = () => this.#ownWorkers.map(({ peer_id, alive }) => [peer_id, alive]).join();
    const before = liveness();
    this.#room = room;
    if (liveness() !== before) this.#changedAt = now;
    this.#table.observe(now);
  }

  #onStartOutcome(allocation: Allocation, now: Instant, failure?: string): void {
    const name = this.#nameOf(allocation);
    if (failure !== undefined) {
      this.#breaker.fail(failure, now);
      return this.#log("warning", "start_failed", `${name} failed with ${failure}`);
    }
    this.#breaker.succeed();
    this.#log("info", "started", `${name} has joined as worker ${allocation.seat}`);
    const worker = this.#workerAt(allocation.seat);
    if (worker === undefined) return;
    const memories = slotsOf(worker).map(({ metadata }) => gpuMemoryMb(metadata));
    this.#gpus = memories.length;
    this.#gpuMemoryMb = Math.max(this.#gpuMemoryMb ?? 0, ...memories);
  }

  /** Invariant 4 holds because `#room` was observed before the listing was requested. */
  #reportGone(): void {
    const running = this.#table.all.filter(({ state }) => state === "running" || state === "ending")
      .map(({ seat }) => this.#options.seats[seat - 1]);
    const peerIds = this.#ownWorkers
      .flatMap(({ peer_id, alive }) => alive || running.includes(peer_id) ? [] : [peer_id]);
    if (peerIds.length > 0) this.#effects.push({ type: "forget", peerIds });
  }

  #reconcile(now: Instant): void {
    const self = this.#room.workers.find(({ peer_id }) => peer_id === this.#options.self);
    const isPaused = this.#breaker.startsMax(now) === 0;
    const needed = self === undefined || isPaused ? 0 : workersNeeded(this.#room, self);
    const lacking = Math.min(needed, this.#freeCapacity) - this.#table.awaited.length;
    const sign = Math.sign(lacking);
    if (sign !== this.#balance.sign) this.#balance = { sign, since: now };
    if (msBetween(this.#listedAt, now) >= this.#listEveryMs(now)) {
      return void this.#effects.push({ type: "list" });
    }
    if (this.#isTableStale) return;
    const lastedMs = msBetween(this.#balance.since, now);
    const stuck = this.#table.all.filter(({ state }) => state === "stuck");
    if (stuck.length > 0) this.#cancel(stuck);
    else if (lacking > 0 && lastedMs >= SHORTAGE_MS) this.#submit(now);
    else if (lacking < 0 && (lastedMs >= SURPLUS_MS || isPaused)) {
      // Cancel the newest, since the older ones are further ahead in the scheduler's queue.
      this.#cancel(this.#table.awaited.filter(({ state }) => state === "pending").slice(lacking));
    }
  }

  #listEveryMs(now: Instant): number {
    if (this.#outage !== undefined) return LIST_MS;
    if (this.#isTableStale) return LIST_SOON_MS;
    if (this.#table.all.length === 0 && this.#ownWorkers.length === 0) return Infinity;
    return msBetween(this.#changedAt, now) < LIST_MS ? LIST_SOON_MS : LIST_MS;
  }

  /** Submits one allocation per tick, so that each decision uses a fresh view of the room. */
  #submit(now: Instant): void {
    if (now < this.#limitedUntil) return;
    const { all } = this.#table;
    const starting = all.filter(({ start }) => start === "awaited" || start === "joined").length;
    if (all.length >= this.#options.workersMax || starting >= this.#breaker.startsMax(now)) return;
    // A killed worker looks alive for a few seconds, and would be mistaken for its successor.
    const seat = Array.from({ length: this.#options.workersMax }, (_, index) => index + 1)
      .find((seat) => all.every((one) => one.seat !== seat) && this.#workerAt(seat) === undefined);
    if (seat !== undefined) this.#effects.push({ type: "submit", seat });
  }

  #cancel(allocations: readonly Allocation[]): void {
    for (const { id } of allocations) {
      this.#table.markCancelled(id);
      this.#isTableStale = true;
      this.#effects.push({ type: "cancel", id });
    }
  }

  #nameOf({ id }: Pick<Allocation, "id">): string {
    return `${this.#options.scheduler} job ${id}`;
  }

  #log(level: "info" | "warning", event: string, message: string): void {
    this.#effects.push({ type: "log", level, event: `pool_${event}`, message });
  }
}

/** Returns the status that matters most to someone whose job is waiting. */
function poolStatusOf(info: PoolInfo): Status {
  const { scheduler, workersMax, allocations, awaited, pauseReason, outage } = info;
  if (outage !== undefined) return status(`cannot reach ${scheduler}: ${outage}`);
  if (pauseReason !== undefined) return status(`is paused: ${pauseReason}`);
  const pending = awaited.filter(({ state }) => state === "pending");
  const starting = awaited.length - pending.length;
  if (starting > 0) return status(`is starting ${workers(starting)}`);
  if (pending.length > 0) {
    const soonestMs = Math.min(...pending.map(({ startAtMs }) => startAtMs ?? Infinity));
    const next = pending.find(({ startAtMs }) => (startAtMs ?? Infinity) === soonestMs);
    return status(`has ${workers(pending.length)} pending in ${scheduler}`, next);
  }
  if (allocations >= workersMax) return status(`is at its limit of ${workers(workersMax)}`);
  if (info.isLimited) return status(`is waiting: its user is at ${scheduler}'s job limit`);
  if (info.isRoomFull) return status("cannot start a worker: the room is full");
  return status(`can start ${workers(workersMax - allocations)} in ${scheduler}`);
}

function status(text: string, next?: Allocation): Status {
  const atMs = next?.startAtMs;
  return {
    pool_status: text.slice(0, TEXT_LENGTH_MAX),
    pool_start_at_ms: atMs === undefined ? null : Math.ceil(atMs / MINUTE_MS) * MINUTE_MS,
    pool_reason: next?.reason?.slice(0, TEXT_LENGTH_MAX) ?? null,
  };
}

function workers(count: number): string {
  return count === 1 ? "1 worker" : `${count} workers`;
}
