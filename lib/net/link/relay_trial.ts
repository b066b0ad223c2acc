/**
 * Decides from measured throughput whether a WebRTC link should use the server's relay. Pure.
 *
 * 1. After a second or 14 MB on WebRTC, the link asks for the relay if the rate is at least 1 MB/s,
 *    three seconds of work remain, and the relay's announced limit is at least 1.25 times the rate.
 *    If the link started on the relay, the rate measured there must be too.
 * 2. It stays while the relay delivers 1.25 times WebRTC's rate. After about two seconds below
 *    that, it returns on a new WebRTC path, and the command does not try again.
 * 3. It also returns after five seconds without a transfer.
 *
 * Leaving a slow relay takes about 25 s at 1 MB/s, because the new path's offer, its candidates and
 * the switch each wait behind up to 8 MiB of data. That switch may therefore take 60 s instead of 5
 * s.
 */

import { type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { type BackendName, isWebRtc } from "./lifecycle/link.ts";

/**
 * Time ignored after a start or a switch. Lower: slow start makes a long path look worse than it
 * is.
 */
const WARM_UP_MS = 300;
/** One measurement. Higher: more time on the slower path; lower: more noise. */
const WINDOW_MS = 700;
/**
 * Before a trial, these byte counts end the warm-up and the window early: a fast path shows its
 * rate sooner.
 */
const WARM_UP_BYTES = 4e6;
const WINDOW_BYTES = 10e6;
/** How much faster the relay must be. Lower: the server carries traffic for little gain. */
const GAIN_MIN = 1.25;
/** Consecutive windows below that gain before the relay is left. Lower: one slow write ends it. */
const SLOW_WINDOWS_MAX = 3;
/** The minimum remaining transfer time that justifies two switches. */
const REMAINING_MS_MIN = 3 * SECOND_MS;
/** Below this rate the network is the limit, and queued data would delay each move. */
const BYTES_PER_SECOND_MIN = 1e6;

/** One report of a transfer's progress. */
export interface TransferProgress {
  readonly now: Instant;
  /** Bytes that the receiver has not acknowledged yet. */
  readonly remainingBytes: number;
  readonly backend: BackendName;
  /** The relay's rate limit, or 0 if the relay may not be used. */
  readonly relayBytesPerSecond: number;
}

/** What the link should do now. */
export type TrialAction = "try_relay" | "leave_relay";

type TrialState =
  | { readonly name: "direct" }
  /** The relay was requested. A full server leaves the link in this state. */
  | { readonly name: "requested"; readonly directRate: number }
  | { readonly name: "relayed"; readonly directRate: number; readonly slowWindows: number }
  | { readonly name: "rejected" };

/** The trial of one link. A relay that was unavailable or too slow is not tried again. */
export class RelayTrial {
  #state: TrialState = { name: "direct" };
  /** The last rate on the relay, if the link started there. */
  #firstRelayRate = Infinity;
  #last: TransferProgress | undefined;
  #window: { readonly start: TransferProgress; readonly isWarm: boolean } | undefined;

  /** Whether the relay was unavailable or too slow. */
  get isRejected(): boolean {
    return this.#state.name === "rejected";
  }

  /** Records progress in either direction. */
  progress(progress: TransferProgress): TrialAction | undefined {
    const rate = this.#measure(progress);
    const { backend, remainingBytes, relayBytesPerSecond } = progress;
    const state = this.#state;
    switch (state.name) {
      case "direct": {
        if (rate !== undefined && backend === "websocket") this.#firstRelayRate = rate;
        if (rate === undefined || !isWebRtc(backend)) return undefined;
        const isWorthTrying = rate >= BYTES_PER_SECOND_MIN &&
          Math.min(relayBytesPerSecond, this.#firstRelayRate) >= GAIN_MIN * rate &&
          remainingBytes / rate * SECOND_MS >= REMAINING_MS_MIN;
        if (!isWorthTrying) return undefined;
        this.#state = { name: "requested", directRate: rate };
        return "try_relay";
      }
      case "requested":
        if (backend === "websocket") this.#state = { ...state, name: "relayed", slowWindows: 0 };
        else if (rate !== undefined) this.#state = { ...state, directRate: rate };
        return undefined;
      case "relayed": {
        if (rate === undefined) return undefined;
        const slowWindows = rate < GAIN_MIN * state.directRate ? state.slowWindows + 1 : 0;
        const isLost = slowWindows >= SLOW_WINDOWS_MAX;
        this.#state = isLost ? { name: "rejected" } : { ...state, slowWindows };
        return isLost ? "leave_relay" : undefined;
      }
      case "rejected":
        return undefined;
      default:
        return state satisfies never;
    }
  }

  /** No progress was reported for a while: the transfer has finished or stalled. */
  idle(): TrialAction | undefined {
    const { name } = this.#state;
    this.#window = undefined;
    if (name === "direct" || name === "rejected") return undefined;
    const hasWon = name === "relayed" && this.#last?.remainingBytes === 0;
    this.#state = { name: hasWon ? "direct" : "rejected" };
    return "leave_relay";
  }

  /** Returns the rate in bytes per second if a window ends with this report. */
  #measure(progress: TransferProgress): number | undefined {
    const last = this.#last;
    const window = this.#window;
    this.#last = progress;
    const continues = last?.backend === progress.backend &&
      progress.remainingBytes <= last.remainingBytes;
    if (window === undefined || !continues) {
      this.#window = { start: progress, isWarm: false };
      return undefined;
    }
    const elapsedMs = msBetween(window.start.now, progress.now);
    const bytes = window.start.remainingBytes - progress.remainingBytes;
    const [msMax, bytesMax] = window.isWarm
      ? [WINDOW_MS, WINDOW_BYTES]
      : [WARM_UP_MS, WARM_UP_BYTES];
    const isEnough = this.#state.name === "direct" && elapsedMs > 0 && bytes >= bytesMax;
    if (elapsedMs < msMax && !isEnough) return undefined;
    this.#window = { start: progress, isWarm: true };
    if (!window.isWarm) return undefined;
    return bytes / elapsedMs * SECOND_MS;
  }
}
