/**
 * Renews the rooms in use, and deletes expired rooms from the store (docs/dev/security.md#rooms).
 *
 * Invariants:
 * 1. A room with workers is renewed at intervals, and when its last worker leaves.
 * 2. Time in which no server could serve does not count for any room (`downtime.ts`).
 * 3. No room is deleted soon after the clock has jumped, because it may jump back.
 * 4. No request waits for housekeeping, and an operation that fails is retried with backoff.
 */

import { type Backoff, fullJitterMs } from "../lib/base/backoff.ts";
import { causeChain } from "../lib/base/failure.ts";
import type { RoomId } from "../lib/base/id.ts";
import type { Random } from "../lib/base/random.ts";
import {
  addMs,
  FAR_FUTURE,
  FAR_PAST,
  type Instant,
  MINUTE_MS,
  SECOND_MS,
} from "../lib/base/time.ts";
import { within } from "../lib/os/deadline.ts";
import { Downtime, type DowntimePorts, HEARTBEAT_SECONDS } from "./downtime.ts";
import type { Meter } from "./metrics/metric_event.ts";
import type { LiveRooms } from "./socket/socket_hub.ts";
import { creditedStore } from "./store/credited.ts";
import {
  isExpiring,
  type LifetimeLimits,
  refill,
  renewalIntervalMs,
} from "./store/room_lifetime.ts";
import { IGNORE_EXPIRY, type Store } from "./store/store.ts";

/** Concurrent renewals. Higher: a full server's round makes its store reject requests. */
const RENEWALS_IN_FLIGHT_MAX = 16;
/** Rooms credited per tick after an outage. Higher: a local store blocks requests for longer. */
const CREDITS_PER_TICK_MAX = 100;
/** The floor leaves a throttled store some capacity for requests. */
const BACKOFF: Backoff = { floorMs: 2 * SECOND_MS, baseMs: 5 * SECOND_MS, capMs: MINUTE_MS };

export interface HousekeepingPorts extends DowntimePorts {
  readonly random: Random;
  readonly meter: Meter;
}

export interface HousekeepingLimits extends LifetimeLimits {
  /** The delay between a room's expiry and its deletion. It covers smaller errors of the clock. */
  readonly sweepGraceSeconds: number;
  /** The interval between sweeps. */
  readonly sweepMs: number;
}

type Rooms = Pick<LiveRooms, "setExpiry" | "removeRoom">;

/** When an operation runs next, and how often it has failed in a row. */
interface Schedule {
  dueAt: Instant;
  failures: number;
}

/** Runs store operations in the background and logs their failures. */
export class Housekeeping {
  /** The store for serving requests, in which no room has lost time to an outage. */
  readonly store: Store;
  readonly #downtime: Downtime;
  readonly #ports: HousekeepingPorts;
  readonly #limits: HousekeepingLimits;
  readonly #running = new Set<Promise<void>>();
  /** The latest renewals. Each waits for the one started {@linkcode RENEWALS_IN_FLIGHT_MAX} before it. */
  readonly #latest: Promise<unknown>[] = [];
  /** When each room is due for renewal, by the wall clock: rooms also age while the computer sleeps. */
  #renewals = new Map<RoomId, { atMs: number; failures: number }>();
  readonly #crediting: Schedule = { dueAt: FAR_PAST, failures: 0 };
  readonly #sweeping: Schedule = { dueAt: FAR_PAST, failures: 0 };
  /** When the last heartbeat began, by the wall clock, so that a step is noticed at the next tick. */
  #beatAtMs = -Infinity;
  #isBeating = false;
  #isStopping = false;

  constructor(ports: HousekeepingPorts, limits: HousekeepingLimits) {
    this.#ports = ports;
    this.#limits = limits;
    this.#downtime = new Downtime(ports, limits);
    this.store = creditedStore(ports.store, () => this.#downtime.pendingOutage());
  }

  /** Starts whatever is due: renewals of the `occupied` rooms, a heartbeat, credits and a sweep. */
  tick(occupied: readonly RoomId[], rooms: Rooms): void {
    const { clock } = this.#ports;
    const wallMs = clock.wallMs();
    const earlier = this.#renewals;
    this.#renewals = new Map(
      occupied.map((roomId) => [roomId, earlier.get(roomId) ?? { atMs: 0, failures: 0 }]),
    );
    for (const [roomId, { atMs }] of this.#renewals) {
      const hasClockGoneBack = atMs > wallMs + this.#limits.keepMs;
      if (atMs <= wallMs || hasClockGoneBack) this.renew(roomId, rooms);
    }
    if (!this.#isBeating && Math.abs(wallMs - this.#beatAtMs) >= HEARTBEAT_SECONDS * SECOND_MS) {
      this.#isBeating = true;
      this.#beatAtMs = wallMs;
      this.#run(
        "Could not record that the server is running",
        () => this.#downtime.beat().finally(() => this.#isBeating = false),
      );
    }
    if (this.#crediting.dueAt <= clock.now()) this.#credit();
    if (this.#sweeping.dueAt <= clock.now()) this.#sweep();
  }

  /**
   * Restarts the lifetime of a room that has or just had workers, or closes the room if it was
   * deleted. A room that is past its expiry is renewed too: the server may have been paused while a
   * worker stayed connected.
   */
  renew(roomId: RoomId, rooms: Rooms): void {
    const { clock, random } = this.#ports;
    const { keepMs } = this.#limits;
    const next = this.#renewals.getOrInsert(roomId, { atMs: 0, failures: 0 });
    const dueIn = (delayMs: number) => next.atMs = clock.wallMs() + Math.min(keepMs, delayMs);
    dueIn(keepMs);
    this.#run("Could not extend a room's expiry", () =>
      this.#inTurn(async () => {
        const found = await this.store.findRoom(roomId, IGNORE_EXPIRY);
        const renewal = found && isExpiring(found)
          ? refill(found, this.#nowSeconds(), this.#limits)
          : undefined;
        const room = renewal ? await this.store.renewRoom(roomId, renewal) : found;
        // The room was deleted during a registration, or by another server that shares the store.
        if (room === undefined) return rooms.removeRoom(roomId, "The room no longer exists");
        rooms.setExpiry(roomId, room.expires_at);
        next.failures = 0;
        dueIn(renewalIntervalMs(renewal?.ttl_seconds ?? Infinity, this.#limits));
      }).catch((error: unknown) => {
        dueIn(fullJitterMs(next.failures++, BACKOFF, random));
        throw error;
      }));
  }

  /** Leaves the remaining credits to the next server, and waits for the other operations. */
  stop(waitMs: number): Promise<void> {
    this.#isStopping = true;
    return this.finished(waitMs);
  }

  /** Waits for pending operations, but no longer than `waitMs`, since a sweep may take minutes. */
  async finished(waitMs: number): Promise<void> {
    const late = `The store did not finish within ${waitMs} ms`;
    await within(Promise.all(this.#running), waitMs, late).catch((error: unknown) =>
      this.#ports.log.write("warning", "Abandoned pending store operations", {
        error: causeChain(error),
      })
    );
  }

  /** Stores the next credits of an outage, one at a time, and pauses at the first failure. */
  #credit(): void {
    const downtime = this.#downtime;
    const failure = "Could not store the time that rooms are owed for an outage; they still get it";
    this.#run(
      failure,
      () =>
        this.#reschedule(this.#crediting, { intervalMs: 0, backoff: BACKOFF }, async () => {
          await downtime.pendingOutage();
          for (let count = 0; count < CREDITS_PER_TICK_MAX; count++) {
            if (!downtime.isCrediting || this.#isStopping) return;
            await downtime.creditNextRoom();
            this.#crediting.failures = 0;
          }
        }),
    );
  }

  /** Deletes rooms that expired before the grace period, after pending renewals finish. */
  #sweep(): void {
    const { meter, log } = this.#ports;
    const { sweepGraceSeconds, sweepMs } = this.#limits;
    // Each attempt may read the whole store.
    const backoff = { ...BACKOFF, baseMs: MINUTE_MS, capMs: sweepMs };
    const pending = [...this.#running];
    this.#run(
      "Expired rooms could not be removed",
      () =>
        this.#reschedule(this.#sweeping, { intervalMs: sweepMs, backoff }, async () => {
          await Promise.all(pending);
          // Read first, so that the check would show a jump up to this time.
          const now = this.#nowSeconds();
          if (this.#isStopping || await this.#downtime.hasClockJumped()) return;
          const count = await this.store.sweepExpired(now - sweepGraceSeconds);
          if (count === 0) return;
          meter.count({ kind: "rooms_expired", count });
          log.write("info", "Expired rooms were removed", { count });
        }),
    );
  }

  /** Runs `operation`, and makes it due again after the interval, or after a backoff if it fails. */
  async #reschedule(
    schedule: Schedule,
    { intervalMs, backoff }: { readonly intervalMs: number; readonly backoff: Backoff },
    operation: () => Promise<void>,
  ): Promise<void> {
    const { clock, random } = this.#ports;
    schedule.dueAt = FAR_FUTURE;
    try {
      await operation();
      schedule.failures = 0;
      schedule.dueAt = addMs(clock.now(), intervalMs);
    } catch (error) {
      schedule.dueAt = addMs(clock.now(), fullJitterMs(schedule.failures++, backoff, random));
      throw error;
    }
  }

  #inTurn(renewal: () => Promise<void>): Promise<void> {
    const before = this.#latest.length < RENEWALS_IN_FLIGHT_MAX ? undefined : this.#latest.shift();
    const done = before === undefined ? renewal() : before.then(renewal);
    this.#latest.push(Promise.allSettled([done]));
    return done;
  }

  #run(failure: string, operation: () => Promise<unknown>): void {
    const running = operation().then(
      () => {},
      (error: unknown) => this.#ports.log.write("error", failure, { error: causeChain(error) }),
    ).finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  #nowSeconds(): number {
    return Math.floor(this.#ports.clock.wallMs() / SECOND_MS);
  }
}
