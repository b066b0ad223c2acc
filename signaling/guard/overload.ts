/** Decides whether the server is above its capacity, from its CPU time and its number of sockets. */

import { type Instant, msBetween } from "../../lib/base/time.ts";

export interface OverloadLimits {
  /** The interval at which samples are due. */
  readonly tickMs: number;
  readonly socketsMax: number;
  /**
   * Connected workers below which the server is never overloaded. Higher: fewer rooms are protected
   * from new ones. Lower: a lab's server refuses workers while it relays a large file.
   */
  readonly overloadWorkersMin: number;
}

/** The current size of the server. */
export interface Occupancy {
  readonly workers: number;
  readonly sockets: number;
}

/** The share of a core above which queues grow, since one thread handles all sockets. */
const SATURATED_SHARE = 0.8;
/** A smaller share saturates it too if its timer is late, because it cannot get a whole core. */
const CONTENDED_SHARE = 0.5;
const LATE_MS = 100;
/** Consecutive samples that change the state. Lower: one garbage collection refuses joins. */
const SAMPLES_TO_CHANGE = 2;
/** The share of the socket limit that new rooms may fill. The rest lets served rooms reconnect. */
const NEW_ROOM_SOCKET_SHARE = 0.95;

/**
 * Lateness alone never counts. A server that other processes delay uses little CPU time itself, so
 * refusing joins would not help the rooms that it serves.
 */
export class Overload {
  readonly #limits: OverloadLimits;
  #last: { readonly cpuMs: number; readonly at: Instant } | undefined;
  #isSaturated = false;
  /** Consecutive samples that contradict `#isSaturated`. */
  #contradictions = 0;

  constructor(limits: OverloadLimits) {
    this.#limits = limits;
  }

  /** Records the total CPU time of the server's process. Call it every `tickMs`. */
  sample(cpuMs: number, now: Instant): void {
    const last = this.#last;
    this.#last = { cpuMs, at: now };
    if (last === undefined) return;
    const elapsedMs = msBetween(last.at, now);
    const isLate = elapsedMs - this.#limits.tickMs >= LATE_MS;
    const isSaturated =
      cpuMs - last.cpuMs > elapsedMs * (isLate ? CONTENDED_SHARE : SATURATED_SHARE);
    this.#contradictions = isSaturated === this.#isSaturated ? 0 : this.#contradictions + 1;
    if (this.#contradictions < SAMPLES_TO_CHANGE) return;
    this.#isSaturated = isSaturated;
    this.#contradictions = 0;
  }

  isOverloaded({ workers, sockets }: Occupancy): boolean {
    const { overloadWorkersMin, socketsMax } = this.#limits;
    if (workers < overloadWorkersMin) return false;
    return this.#isSaturated || sockets > socketsMax * NEW_ROOM_SOCKET_SHARE;
  }
}
