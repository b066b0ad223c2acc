/**
 * Renews the rooms in use, and deletes expired rooms from the store (docs/design/security.md#rooms).
 *
 * Invariants:
 * 1. A room with workers is renewed by its own lifetime, before half of that has passed.
 * 2. Time in which no server could serve is added to the expiry of each room that has had workers.
 * 3. No room is deleted soon after the clock has jumped, because it may jump back.
 */

import { causeChain } from "../lib/base/failure.ts";
import type { RoomId } from "../lib/base/id.ts";
import type { Log } from "../lib/base/log.ts";
import {
  type Clock,
  DAY_MS,
  FAR_FUTURE,
  FAR_PAST,
  formatDuration,
  type Instant,
  msBetween,
  SECOND_MS,
} from "../lib/base/time.ts";
import type { Meter } from "./metrics/metric_event.ts";
import type { LiveRooms } from "./socket/socket_hub.ts";
import { withDeadline } from "./store/deadline.ts";
import { type LifetimeLimits, lifetimeOf } from "./store/room_lifetime.ts";
import { IGNORE_EXPIRY, type Store } from "./store/store.ts";

/** Concurrent renewals. Higher: a full server's hourly round makes its store reject requests. */
const RENEWALS_IN_FLIGHT_MAX = 16;
/** Interval between heartbeats. Higher: more of a server's last uptime counts as downtime. */
const HEARTBEAT_SECONDS = 20;
/** A shorter silence is a restart, or the difference between the clocks of a cluster. */
const OUTAGE_SECONDS_MIN = 3 * HEARTBEAT_SECONDS;
/** How long deletions wait after a jump. Higher: a server that is off on weekends deletes nothing. */
const JUMP_WAIT_MS = 3 * DAY_MS;

export interface HousekeepingPorts {
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
  readonly meter: Meter;
}

export interface HousekeepingLimits extends LifetimeLimits {
  /** The longest interval between two renewals of a room. */
  readonly keepMs: number;
  /** The delay between a room's expiry and its deletion. It covers smaller errors of the clock. */
  readonly sweepGraceSeconds: number;
}

type Rooms = Pick<LiveRooms, "setExpiry" | "removeRoom">;

/** Runs store operations in the background and logs their failures. */
export class Housekeeping {
  readonly #ports: HousekeepingPorts;
  readonly #limits: HousekeepingLimits;
  readonly #running = new Set<Promise<void>>();
  /** The latest renewals. Each waits for the one started {@linkcode RENEWALS_IN_FLIGHT_MAX} before it. */
  readonly #latest: Promise<unknown>[] = [];
  /** When each room is due for renewal, by the wall clock: rooms also age while the computer sleeps. */
  #renewAtMs = new Map<RoomId, number>();
  #beatAt: Instant = FAR_PAST;
  #lastGoodBeatAt: Instant = FAR_PAST;

  constructor(ports: HousekeepingPorts, limits: HousekeepingLimits) {
    this.#ports = ports;
    this.#limits = limits;
  }

  /**
   * Makes up for the time since a server last ran. Call it before serving.
   *
   * @throws {Error} If the store fails.
   */
  async start(): Promise<void> {
    this.#beatAt = this.#ports.clock.now();
    await this.#beat();
  }

  /** Renews those of the `occupied` rooms that are due, and writes a heartbeat if one is. */
  tick(occupied: readonly RoomId[], rooms: Rooms): void {
    const { clock } = this.#ports;
    const wallMs = clock.wallMs();
    const earlier = this.#renewAtMs;
    this.#renewAtMs = new Map(occupied.map((roomId) => [roomId, earlier.get(roomId) ?? 0]));
    for (const [roomId, atMs] of this.#renewAtMs) {
      const hasClockGoneBack = atMs > wallMs + this.#limits.keepMs;
      if (atMs <= wallMs || hasClockGoneBack) this.renew(roomId, rooms);
    }
    if (msBetween(this.#beatAt, clock.now()) < HEARTBEAT_SECONDS * SECOND_MS) return;
    this.#beatAt = FAR_FUTURE;
    this.#run("Could not record that the server is running", () => this.#beat())
      .then(() => this.#beatAt = clock.now());
  }

  /**
   * Restarts the lifetime of a room that has or just had workers, or closes the room if it was
   * deleted. A room that is past its expiry is renewed too: the server may have been paused while a
   * worker stayed connected.
   */
  renew(roomId: RoomId, rooms: Rooms): void {
    const { store, clock } = this.#ports;
    const { keepMs } = this.#limits;
    const dueIn = (delayMs: number) =>
      this.#renewAtMs.set(roomId, clock.wallMs() + Math.min(keepMs, delayMs));
    dueIn(keepMs);
    this.#run("Could not extend a room's expiry", () =>
      this.#inTurn(async () => {
        // If the store fails, this is the next attempt.
        dueIn(HEARTBEAT_SECONDS * SECOND_MS);
        const found = await store.findRoom(roomId, IGNORE_EXPIRY);
        const ttl_seconds = found ? lifetimeOf(found, this.#limits) : 0;
        const room = found === undefined || found.expires_at === null
          ? found
          : await store.renewRoom(roomId, {
            expires_at: this.#nowSeconds() + ttl_seconds,
            ttl_seconds,
          });
        // The room was deleted during a registration, or by another server that shares the store.
        if (room === undefined) return rooms.removeRoom(roomId, "The room no longer exists");
        rooms.setExpiry(roomId, room.expires_at);
        dueIn(ttl_seconds * SECOND_MS / 2);
      }));
  }

  /** Deletes rooms that expired before the grace period, after pending renewals finish. */
  sweep(): void {
    const { store, meter, log } = this.#ports;
    const { sweepGraceSeconds } = this.#limits;
    const pending = [...this.#running];
    this.#run("Expired rooms could not be removed", async () => {
      await Promise.all(pending);
      // Read first, so that the heartbeat would show a jump up to this time.
      const now = this.#nowSeconds();
      const jumpedAt = await this.#beat();
      if (jumpedAt !== null) return;
      const count = await store.sweepExpired(now - sweepGraceSeconds);
      if (count === 0) return;
      meter.count({ kind: "rooms_expired", count });
      log.write("info", "Expired rooms were removed", { count });
    });
  }

  /** Waits for pending operations, but no longer than `waitMs`, since a sweep may take minutes. */
  async finished(waitMs: number): Promise<void> {
    const late = new Error(`The store did not finish within ${waitMs} ms`);
    const done = Promise.all(this.#running);
    await withDeadline(() => done, waitMs, () => late).catch((error: unknown) =>
      this.#ports.log.write("warning", "Abandoned pending store operations", {
        error: causeChain(error),
      })
    );
  }

  /** Compares the clock with the last heartbeat of any server. Returns the time of a recent jump. */
  async #beat(): Promise<number | null> {
    const { store, clock, log } = this.#ports;
    const last = await store.readHeartbeat();
    const now = this.#nowSeconds();
    const gap = now - (last?.seen_at ?? now);
    // A jump of the clock while this server was serving is no outage.
    const outage = Math.floor(
      Math.min(gap, msBetween(this.#lastGoodBeatAt, clock.now()) / SECOND_MS),
    );
    if (outage >= OUTAGE_SECONDS_MIN) await this.#postponeExpiries(now - gap, outage);
    let jumped_at = last?.jumped_at ?? null;
    if (Math.abs(gap) * SECOND_MS > DAY_MS) {
      jumped_at = now;
      const change = `${formatDuration(Math.abs(gap) * SECOND_MS)} ${gap > 0 ? "after" : "before"}`;
      log.write(
        "warning",
        `The clock is ${change} the last time that a server was running. In case it is wrong, no ` +
          `expired room is deleted for ${formatDuration(JUMP_WAIT_MS)}.`,
        { event: "clock_jumped" },
      );
    } else if ((now - (jumped_at ?? now)) * SECOND_MS >= JUMP_WAIT_MS) jumped_at = null;
    await store.writeHeartbeat({ seen_at: now, jumped_at });
    this.#lastGoodBeatAt = clock.now();
    return jumped_at;
  }

  /** Adds `seconds` to the expiry of the rooms that existed at `since` and have had workers. */
  async #postponeExpiries(since: number, seconds: number): Promise<void> {
    const { store } = this.#ports;
    const postpone = async (roomId: RoomId) => {
      const room = await store.findRoom(roomId, since);
      if (room === undefined || room.expires_at === null || room.is_unused) return;
      const ttl_seconds = lifetimeOf(room, this.#limits);
      await store.renewRoom(roomId, { expires_at: room.expires_at + seconds, ttl_seconds });
    };
    const roomIds = await store.expiringRoomIds(since);
    await Promise.all(roomIds.map((roomId) => this.#inTurn(() => postpone(roomId))));
  }

  #inTurn(renewal: () => Promise<void>): Promise<void> {
    const before = this.#latest.length < RENEWALS_IN_FLIGHT_MAX ? undefined : this.#latest.shift();
    const done = before === undefined ? renewal() : before.then(renewal);
    this.#latest.push(Promise.allSettled([done]));
    return done;
  }

  #run(failure: string, operation: () => Promise<unknown>): Promise<void> {
    const running = operation().then(
      () => {},
      (error: unknown) => this.#ports.log.write("error", failure, { error: causeChain(error) }),
    ).finally(() => this.#running.delete(running));
    this.#running.add(running);
    return running;
  }

  #nowSeconds(): number {
    return Math.floor(this.#ports.clock.wallMs() / SECOND_MS);
  }
}
