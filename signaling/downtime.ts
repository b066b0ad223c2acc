/**
 * Detects the times in which no server could serve, from gaps in the store's heartbeat, and credits
 * them to the rooms. A forward step of the clock is such a gap too: a suspension, or a boot with a
 * stale clock, looks the same.
 *
 * Invariants:
 * 1. No expiry is judged before a gap that precedes it has been detected.
 * 2. The stored heartbeat does not advance until every room has its credit. A server that takes over
 *    in the meantime, of any release, therefore finds the outage again.
 */

import { causeChain } from "../lib/base/failure.ts";
import type { RoomId } from "../lib/base/id.ts";
import type { Log } from "../lib/base/log.ts";
import { type Clock, DAY_MS, formatDuration, SECOND_MS } from "../lib/base/time.ts";
import { Outage } from "./store/outage.ts";
import type { LifetimeLimits } from "./store/room_lifetime.ts";
import { type ServerHeartbeat, type Store, UnreadableRoom } from "./store/store.ts";

/** Interval between heartbeats. Higher: more of a server's last uptime counts as downtime. */
export const HEARTBEAT_SECONDS = 20;
/** A shorter silence is a restart, or the difference between the clocks of a cluster. */
const OUTAGE_SECONDS_MIN = 3 * HEARTBEAT_SECONDS;
/** How long deletions wait after a jump. Higher: a server that is off on weekends deletes nothing. */
const JUMP_WAIT_MS = 3 * DAY_MS;

export interface DowntimePorts {
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
  /** Whether other servers are meant to use the store too. */
  readonly isClustered: boolean;
}

export class Downtime {
  readonly #ports: DowntimePorts;
  readonly #limits: LifetimeLimits;
  /** The outage that is being credited. Once listed, `roomIds` is the queue of remaining rooms. */
  #pending: { readonly outage: Outage; roomIds?: Set<RoomId> } | undefined;
  /** This server's latest heartbeat, whether it is stored or not. */
  #own: ServerHeartbeat | undefined;
  /** The `seen_at` that this server last read, and those that it has tried to write since. */
  #expected = new Set<number | undefined>();
  #hasWarnedOfSharing = false;
  #checking: Promise<ServerHeartbeat> | undefined;

  constructor(ports: DowntimePorts, limits: LifetimeLimits) {
    this.#ports = ports;
    this.#limits = limits;
  }

  /** Whether some rooms may still lack their credit in the store. */
  get isCrediting(): boolean {
    return this.#pending !== undefined;
  }

  /** Returns the outage that is being credited, after looking for a new one (invariant 1). */
  async pendingOutage(): Promise<Outage | undefined> {
    const silentSeconds = this.#nowSeconds() - (this.#own?.seen_at ?? -Infinity);
    if (silentSeconds >= OUTAGE_SECONDS_MIN) await this.#check();
    return this.#pending?.outage;
  }

  /** Whether the clock has jumped so recently that it may still jump back. */
  async hasClockJumped(): Promise<boolean> {
    return (await this.#check()).jumped_at !== null;
  }

  /** Records that this server is running. */
  async beat(): Promise<void> {
    const heartbeat = await this.#check();
    // Invariant 2.
    if (this.isCrediting) return;
    this.#expected.add(heartbeat.seen_at);
    await this.#ports.store.writeHeartbeat(heartbeat);
  }

  /** Stores the credit of one room. If that fails, the room moves to the end of the queue. */
  async creditNextRoom(): Promise<void> {
    const pending = this.#pending;
    if (pending === undefined) return;
    const { outage } = pending;
    const roomIds = pending.roomIds ??= new Set(
      await this.#ports.store.expiringRoomIds(outage.since),
    );
    const [roomId] = roomIds;
    if (roomId !== undefined) {
      roomIds.delete(roomId);
      await this.#credit(roomId, outage).catch((error: unknown) => {
        roomIds.add(roomId);
        throw error;
      });
    }
    if (roomIds.size > 0 || this.#pending !== pending) return;
    this.#pending = undefined;
    await this.beat();
  }

  async #credit(roomId: RoomId, outage: Outage): Promise<void> {
    const { store, log } = this.#ports;
    try {
      const room = await store.findRoom(roomId, outage.since);
      const credit = room && outage.owedTo(room);
      if (credit !== undefined) await store.renewRoom(roomId, credit);
    } catch (error) {
      if (!(error instanceof UnreadableRoom)) throw error;
      log.write("error", "Skipped a damaged room", { room_id: roomId, error: causeChain(error) });
    }
  }

  /** Compares the clock with the last heartbeat of any server. Concurrent callers share one read. */
  #check(): Promise<ServerHeartbeat> {
    return this.#checking ??= this.#ports.store.readHeartbeat()
      .then((stored) => this.#own = this.#compare(stored))
      .finally(() => this.#checking = undefined);
  }

  #compare(stored: ServerHeartbeat | undefined): ServerHeartbeat {
    const now = this.#nowSeconds();
    const isAnothers = !this.#expected.has(stored?.seen_at);
    if (isAnothers && stored !== undefined && this.#own !== undefined) this.#warnOfSharing();
    // A write of the latest heartbeat may still be in flight.
    this.#expected = new Set([stored?.seen_at, this.#own?.seen_at]);
    const last = isAnothers ? stored : this.#own;
    const gap = now - (last?.seen_at ?? now);
    // The last heartbeat may be that of another server, whose clock is behind.
    const seconds = Math.min(gap, now - (this.#own?.seen_at ?? -Infinity));
    if (seconds >= OUTAGE_SECONDS_MIN) {
      const since = Math.min(now - seconds, this.#pending?.outage.since ?? Infinity);
      this.#pending = { outage: new Outage(since, now, this.#limits) };
    }
    if (Math.abs(gap) * SECOND_MS > DAY_MS) {
      this.#warnOfJump(gap);
      return { seen_at: now, jumped_at: now };
    }
    const jumpedAt = last?.jumped_at ?? null;
    const isRecent = jumpedAt !== null && (now - jumpedAt) * SECOND_MS < JUMP_WAIT_MS;
    return { seen_at: now, jumped_at: isRecent ? jumpedAt : null };
  }

  #warnOfJump(gapSeconds: number): void {
    const size = formatDuration(Math.abs(gapSeconds) * SECOND_MS);
    this.#ports.log.write(
      "warning",
      `The clock is ${size} ${gapSeconds > 0 ? "after" : "before"} the last time that a server ` +
        "was running. In case it is wrong, no expired room is deleted for " +
        `${formatDuration(JUMP_WAIT_MS)}.`,
      { event: "clock_jumped" },
    );
  }

  #warnOfSharing(): void {
    if (this.#ports.isClustered || this.#hasWarnedOfSharing) return;
    this.#hasWarnedOfSharing = true;
    this.#ports.log.write(
      "warning",
      "Another server uses the same store, and members who connect to different servers cannot " +
        "see each other. Stop one server, or start both with --cluster.",
      { event: "store_shared" },
    );
  }

  #nowSeconds(): number {
    return Math.floor(this.#ports.clock.wallMs() / SECOND_MS);
  }
}
