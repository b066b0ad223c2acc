/**
 * Lets a saturated server accept connections. Deno (2.9.6) accepts none while every turn of its
 * event loop has about a hundred readable sockets, so peers could neither reconnect nor be refused.
 *
 * After a run of such crowded turns, frames are still read but not handled. That makes each turn
 * shorter than the last, until one is quiet enough to accept. The held frames then run in order.
 */

import { type Clock, type Instant, msBetween } from "../../lib/base/time.ts";

/** Frames in one turn that may keep the listener from being served. */
const CROWDED_FRAMES = 50;
/** Consecutive quiet turns that count as quiet. A single one may not have polled any socket. */
const QUIET_TURNS = 3;
/** Crowded time before a pause. Higher: connections wait longer. Lower: frames are held more often. */
const CROWDED_MS = 100;
/** Limits of one pause, in case no turn becomes quiet. */
const PAUSE_MS_MAX = 250;
const HELD_BYTES_MAX = 8 * 1024 * 1024;

export interface AcceptPausePorts {
  readonly clock: Pick<Clock, "now">;
  /** Calls `callback` after the next turn of the event loop. */
  afterTurn(callback: () => void): void;
}

type State =
  | { readonly kind: "quiet" }
  | { readonly kind: "crowded"; readonly since: Instant }
  | {
    readonly kind: "paused";
    readonly since: Instant;
    readonly held: (() => void)[];
    bytes: number;
  };

export class AcceptPause {
  readonly #ports: AcceptPausePorts;
  #state: State = { kind: "quiet" };
  /** Frames since the last check. */
  #frames = 0;
  #quietTurns = 0;

  constructor(ports: AcceptPausePorts) {
    this.#ports = ports;
  }

  /** Handles a frame now, or when the pause ends. */
  frame(bytes: number, handle: () => void): void {
    this.inOrder(handle);
    this.#frames++;
    const state = this.#state;
    if (state.kind === "paused") {
      state.bytes += bytes;
      if (state.bytes > HELD_BYTES_MAX) this.#enter({ kind: "crowded", since: this.#now() });
    } else if (state.kind === "quiet" && this.#frames >= CROWDED_FRAMES) {
      this.#state = { kind: "crowded", since: this.#now() };
      this.#quietTurns = 0;
      this.#checkNextTurn();
    }
  }

  /** Handles another event, such as a socket's close, after the frames that preceded it. */
  inOrder(handle: () => void): void {
    if (this.#state.kind === "paused") this.#state.held.push(handle);
    else handle();
  }

  #checkNextTurn(): void {
    this.#frames = 0;
    this.#ports.afterTurn(() => this.#check());
  }

  #check(): void {
    const state = this.#state;
    const now = this.#now();
    const isCrowded = this.#frames >= CROWDED_FRAMES;
    this.#quietTurns = isCrowded ? 0 : this.#quietTurns + 1;
    if (this.#quietTurns >= QUIET_TURNS) return this.#enter({ kind: "quiet" });
    if (state.kind === "crowded" && isCrowded && msBetween(state.since, now) >= CROWDED_MS) {
      this.#enter({ kind: "paused", since: now, held: [], bytes: 0 });
    } else if (state.kind === "paused" && msBetween(state.since, now) >= PAUSE_MS_MAX) {
      this.#enter({ kind: "crowded", since: now });
    }
    this.#checkNextTurn();
  }

  #enter(next: State): void {
    const left = this.#state;
    this.#state = next;
    if (left.kind === "paused") {
      for (const handle of left.held) handle();
    }
  }

  #now(): Instant {
    return this.#ports.clock.now();
  }
}
