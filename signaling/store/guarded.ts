/** Wraps a remote store with timeouts, a concurrency limit and a circuit breaker. */

import {
  addMs,
  type Clock,
  type Instant,
  MINUTE_MS,
  msBetween,
  SECOND_MS,
} from "../../lib/base/time.ts";
import { within } from "../../lib/os/deadline.ts";
import { forwardingStore } from "./forwarding.ts";
import { type Store, StoreThrottled, StoreUnavailable } from "./store.ts";

export interface GuardLimits {
  /** Request timeout. Higher: a slow store is tolerated. Lower: callers get an error sooner. */
  readonly answerMs: number;
  /** Timeout for a sweep or a listing, which no request waits for. */
  readonly sweepMs: number;
  /** Concurrent requests. Higher: a slow store costs more memory. Lower: bursts are refused. */
  readonly openMax: number;
  /** Consecutive failures that open the circuit. */
  readonly failuresMax: number;
  /** How long the circuit stays open before one trial request goes through. */
  readonly pauseMs: number;
}

/** The default limits. */
export const GUARD_LIMITS: GuardLimits = {
  answerMs: 2_500,
  sweepMs: 5 * MINUTE_MS,
  openMax: 500,
  failuresMax: 3,
  pauseMs: 2 * SECOND_MS,
};

/** The circuit breaker's state (Nygard, "Release It!", 2007): closed, open or half-open. */
type State =
  | { readonly kind: "answering"; readonly failures: number }
  | { readonly kind: "pausing"; readonly until: Instant }
  /** One trial request is in flight, to see whether the store has recovered. */
  | { readonly kind: "probing" };

/** Rejects at once with {@linkcode StoreUnavailable} while the circuit is open. */
export function guardedStore(
  inner: Store,
  clock: Pick<Clock, "now">,
  limits: GuardLimits = GUARD_LIMITS,
): Store {
  const guard = new StoreGuard(clock, limits);
  return {
    ...forwardingStore(inner, (request) => guard.call(request)),
    countRooms: (...args) => guard.scan(() => inner.countRooms(...args), limits.answerMs),
    expiringRoomIds: (now) => guard.scan(() => inner.expiringRoomIds(now), limits.sweepMs),
    sweepExpired: (now) => guard.scan(() => inner.sweepExpired(now), limits.sweepMs),
  };
}

class StoreGuard {
  readonly #clock: Pick<Clock, "now">;
  readonly #limits: GuardLimits;
  #state: State = { kind: "answering", failures: 0 };
  #inFlight = 0;

  constructor(clock: Pick<Clock, "now">, limits: GuardLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  async call<T>(request: () => Promise<T>): Promise<T> {
    this.#admit();
    const isProbe = this.#state.kind === "pausing";
    if (isProbe) this.#state = { kind: "probing" };
    try {
      const answer = await this.#send(request, this.#limits.answerMs);
      this.#onSuccess(isProbe);
      return answer;
    } catch (error) {
      // Any other error shows that the store is reachable. Throttled writes must not pause reads.
      const isDown = error instanceof StoreUnavailable && !(error instanceof StoreThrottled);
      if (isDown) this.#onFailure(isProbe);
      else this.#onSuccess(isProbe);
      throw error;
    }
  }

  /**
   * Sends a request that may read every room. It can be slow in a healthy store, so it neither opens
   * the circuit nor serves as the trial request, during which all others are rejected.
   */
  async scan<T>(request: () => Promise<T>, answerMs: number): Promise<T> {
    this.#admit();
    return await this.#send(request, answerMs);
  }

  async #send<T>(request: () => Promise<T>, answerMs: number): Promise<T> {
    this.#inFlight++;
    try {
      return await within(request(), answerMs, () => {
        return new StoreUnavailable(
          `The store did not respond within ${answerMs} ms`,
          { retryAfterMs: this.#limits.pauseMs },
        );
      });
    } finally {
      this.#inFlight--;
    }
  }

  /** @throws {StoreUnavailable} If the circuit is open, or too many requests are pending. */
  #admit(): void {
    const { openMax, pauseMs } = this.#limits;
    const waitMs = this.#state.kind === "pausing"
      ? msBetween(this.#clock.now(), this.#state.until)
      : 0;
    if (this.#state.kind === "probing" || waitMs > 0) {
      const retryAfterMs = waitMs > 0 ? waitMs : pauseMs;
      throw new StoreUnavailable("Requests to the store are paused after repeated failures", {
        retryAfterMs,
      });
    }
    if (this.#inFlight >= openMax) {
      throw new StoreUnavailable(
        `The store has more than ${openMax} pending requests; try again`,
        { retryAfterMs: pauseMs },
      );
    }
  }

  #onSuccess(isProbe: boolean): void {
    if (isProbe || this.#state.kind === "answering") {
      this.#state = { kind: "answering", failures: 0 };
    }
  }

  #onFailure(isProbe: boolean): void {
    const { failuresMax, pauseMs } = this.#limits;
    const failures = this.#state.kind === "answering" ? this.#state.failures + 1 : 0;
    if (isProbe || failures >= failuresMax) {
      this.#state = { kind: "pausing", until: addMs(this.#clock.now(), pauseMs) };
    } else if (this.#state.kind === "answering") this.#state = { kind: "answering", failures };
  }
}
