/**
 * Decides when a peer pings the signaling server, gives its socket up, and opens another. It is
 * pure: `step(input, now)` returns effects, which `../room/signal_client.ts` performs.
 *
 * A TCP connection whose other end has lost power, or which a firewall has forgotten, reports no
 * error while nothing is sent. So a quiet socket is pinged, and every ping has a deadline
 * (invariant 2 in docs/dev/liveness.md).
 */

import { fullJitterMs } from "../../base/backoff.ts";
import type { Random } from "../../base/random.ts";
import { addMs, earliest, FAR_PAST, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import type { Role } from "../../protocol/name/name.ts";
import { MOVE_CODE, MOVE_MS } from "../../protocol/signal/move.ts";
import { LIVENESS_TIMING } from "./liveness_timing.ts";

/** The cap on the retry delay that a stopping or overloaded server requests. */
const RETRY_AFTER_MS_MAX = 60 * SECOND_MS;
/** The backoff of a move. A load balancer may still route to the stopping server. */
const MOVE_RETRY = { baseMs: 50, capMs: 1_000, floorMs: 10 } as const;
/** The server's pings that a client may miss before it sends one. */
const MISSED_PINGS_MAX = 3;
/** A timer that fires later than this shows that the process itself has stood still. */
const LATE_MS = SECOND_MS;

export type ReconnectionInput =
  /** `wakeAt` has come. `addresses` changes whenever the addresses of this machine do. */
  | { readonly type: "woke"; readonly addresses: string }
  /** TCP or TLS has connected. Behind a full queue, each such step takes seconds. */
  | { readonly type: "connected" }
  /** The socket has delivered something, if only a part of a message. */
  | { readonly type: "heard" }
  | { readonly type: "registered"; readonly pingIntervalMs: number }
  /** The owner has sent a ping of its own. */
  | { readonly type: "pinged" }
  /** Another connection has failed, so the network may have changed. */
  | { readonly type: "doubt" }
  /** The worker has got a job, or has none any more. */
  | { readonly type: "busy"; readonly isBusy: boolean }
  /** The server asks for a delay before the next attempt. */
  | { readonly type: "draining"; readonly retryAfterMs: number }
  /** The peer starts to move to another server of a cluster, or has arrived there. */
  | { readonly type: "move" | "resumed" }
  /** A socket has closed during a move. Unless the peer is still moving afterwards, `lost` follows. */
  | { readonly type: "move_closed"; readonly code: number }
  /** The socket has closed, or its owner has given it up. */
  | { readonly type: "lost" };

export type ReconnectionEffect =
  | { readonly type: "open" | "ping" }
  /** Close the socket, and report `lost`. */
  | { readonly type: "abandon"; readonly silenceMs: number };

/** Each `until` is a deadline. */
type State =
  /** Between two attempts. A doubt may bring the next one forward to `soonest`. */
  | { readonly name: "pausing"; until: Instant; readonly soonest: Instant }
  /** Registering, or moving to another server. */
  | { readonly name: "registering"; until: Instant; readonly isAnswered: boolean }
  | { readonly name: "quiet"; readonly heardAt: Instant }
  | { readonly name: "probing"; until: Instant; readonly limitMs: number };

export class Reconnection {
  readonly #role: Role;
  readonly #random: Random;
  #state: State = { name: "pausing", until: FAR_PAST, soonest: FAR_PAST };
  #move: { readonly endsAt: Instant; closes: number } | undefined;
  #attempts = 0;
  #retryAfterMs = 0;
  #pingIntervalMs = Infinity;
  #isBusy = false;
  #addresses: { readonly text: string; readonly at: Instant } | undefined;

  constructor(role: Role, random: Random) {
    this.#role = role;
    this.#random = random;
  }

  /** When `woke` is due. The first one is due at once, and opens the socket. */
  get wakeAt(): Instant {
    const checkAt = addMs(this.#addresses?.at ?? FAR_PAST, LIVENESS_TIMING.addressCheckMs);
    return earliest(this.#dueAt, checkAt);
  }

  /** Whether the peer is between two servers of a cluster. */
  get isMoving(): boolean {
    return this.#move !== undefined;
  }

  /** Handles one input, and returns the effects to perform, in order. */
  step(input: ReconnectionInput, now: Instant): ReconnectionEffect[] {
    switch (input.type) {
      case "woke":
        return this.#wake(input.addresses, now);
      case "doubt":
        return this.#doubt(now);
      case "connected":
        if (this.#state.name === "registering") this.#register(now, this.#state);
        return [];
      case "heard":
        this.#hear(now);
        return [];
      case "pinged":
        this.#expectAnswer(LIVENESS_TIMING.pingMs, now);
        return [];
      case "registered":
        this.#attempts = 0;
        this.#retryAfterMs = 0;
        this.#pingIntervalMs = input.pingIntervalMs;
        this.#state = { name: "quiet", heardAt: now };
        return [];
      case "busy":
        this.#isBusy = input.isBusy;
        return [];
      case "draining":
        this.#retryAfterMs = Math.min(input.retryAfterMs, RETRY_AFTER_MS_MAX);
        return [];
      case "move":
        this.#move ??= { endsAt: addMs(now, MOVE_MS), closes: 0 };
        this.#register(now, { isAnswered: true });
        return [];
      case "resumed":
        this.#move = undefined;
        this.#state = { name: "quiet", heardAt: now };
        return [];
      case "move_closed":
        this.#continueMove(input.code, now);
        return [];
      case "lost":
        this.#pause(now);
        return [];
      default:
        return input satisfies never;
    }
  }

  get #dueAt(): Instant {
    const state = this.#state;
    return state.name === "quiet" ? addMs(state.heardAt, this.#quietMs) : state.until;
  }

  /**
   * A client waits longer than a worker. Nobody looks for it, and its own upload can delay an answer
   * for longer than a ping's deadline. It learns of a fault from its links, and then doubts.
   */
  get #quietMs(): number {
    const missedMs = MISSED_PINGS_MAX * this.#pingIntervalMs;
    if (this.#role === "client") return missedMs;
    const { busyQuietMs, idleQuietMs } = LIVENESS_TIMING;
    return Math.min(missedMs, this.#isBusy ? busyQuietMs : idleQuietMs);
  }

  #wake(addresses: string, now: Instant): ReconnectionEffect[] {
    const state = this.#state;
    const lateMs = msBetween(this.wakeAt, now);
    const hasMoved = this.#addresses !== undefined && this.#addresses.text !== addresses;
    this.#addresses = { text: addresses, at: now };
    // The answer may have arrived while this process stood still, and not have been read yet.
    const isWaiting = state.name === "probing" || state.name === "registering";
    if (isWaiting && lateMs > LATE_MS) state.until = addMs(state.until, lateMs);
    const effects = hasMoved ? this.#changeAddress(now) : [];
    return now >= this.#dueAt ? [...effects, this.#expire(now)] : effects;
  }

  #expire(now: Instant): ReconnectionEffect {
    const state = this.#state;
    switch (state.name) {
      case "pausing":
        this.#register(now, { isAnswered: false });
        return { type: "open" };
      case "quiet":
        this.#expectAnswer(LIVENESS_TIMING.pingMs, now);
        return { type: "ping" };
      case "registering":
        return { type: "abandon", silenceMs: LIVENESS_TIMING.registerMs };
      case "probing":
        return { type: "abandon", silenceMs: state.limitMs };
      default:
        return state satisfies never;
    }
  }

  /** Earlier failures say nothing about the new network, and an attempt on the old one is doomed. */
  #changeAddress(now: Instant): ReconnectionEffect[] {
    const state = this.#state;
    this.#attempts = 0;
    if (state.name !== "registering") return this.#doubt(now);
    state.until = earliest(state.until, addMs(now, LIVENESS_TIMING.probeMs));
    return [];
  }

  #doubt(now: Instant): ReconnectionEffect[] {
    const state = this.#state;
    if (state.name === "pausing") state.until = earliest(state.until, state.soonest);
    this.#expectAnswer(LIVENESS_TIMING.probeMs, now);
    return state.name === "quiet" ? [{ type: "ping" }] : [];
  }

  /** A later ping never extends the deadline, or a worker that pings each second would have none. */
  #expectAnswer(limitMs: number, now: Instant): void {
    const state = this.#state;
    const until = addMs(now, limitMs);
    if (state.name === "quiet" || (state.name === "probing" && until < state.until)) {
      this.#state = { name: "probing", until, limitMs };
    }
  }

  #hear(now: Instant): void {
    const { name } = this.#state;
    if (name === "registering") this.#register(now, { isAnswered: true });
    else if (name !== "pausing") this.#state = { name: "quiet", heardAt: now };
  }

  #register(now: Instant, { isAnswered }: { isAnswered: boolean }): void {
    const until = addMs(now, LIVENESS_TIMING.registerMs);
    this.#state = { name: "registering", until, isAnswered };
  }

  /** A server that has answered is within reach, so no doubt shortens the pause that it has caused. */
  #pause(now: Instant): void {
    const state = this.#state;
    const { reconnect } = LIVENESS_TIMING;
    const backoffMs = fullJitterMs(this.#attempts++, reconnect, this.#random);
    const until = addMs(now, this.#retryAfterMs + backoffMs);
    const isRefused = this.#retryAfterMs > 0 || (state.name === "registering" && state.isAnswered);
    const soonest = isRefused ? until : addMs(now, reconnect.baseMs);
    this.#state = { name: "pausing", until, soonest };
    this.#retryAfterMs = 0;
    this.#move = undefined;
  }

  #continueMove(code: number, now: Instant): void {
    const move = this.#move;
    if (move === undefined) return;
    const isFirst = move.closes++ === 0;
    const hasFailed = isFirst
      ? code !== MOVE_CODE.seatKept
      : code === MOVE_CODE.seatLost || now >= move.endsAt;
    if (hasFailed) return void (this.#move = undefined);
    const pauseMs = isFirst ? 0 : fullJitterMs(move.closes - 2, MOVE_RETRY, this.#random);
    const until = addMs(now, pauseMs);
    this.#state = { name: "pausing", until, soonest: until };
  }
}
