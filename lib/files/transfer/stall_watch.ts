/** Detects a transfer that has stopped making progress. */

import { SECOND_MS } from "../../base/time.ts";
import { LIVENESS_TIMING } from "../../net/core/liveness_timing.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { stayAwake } from "../../os/wake_lock.ts";

/**
 * Consecutive checks without progress that count as a stall. Counting checks instead of time ignores a
 * laptop's sleep.
 */
const IDLE_CHECKS_MAX = 3;
/** The interval between checks. */
const CHECK_INTERVAL_MS = LIVENESS_TIMING.transferStallMs / IDLE_CHECKS_MAX;

/**
 * Closes the link of a stalled transfer. The link's owner then ends the transfer, and may retry over a
 * new link. A link reports its closing only once, so a transfer that has outlived it is ended here.
 */
export function endStalled(
  link: Pick<PeerLink, "hello" | "close">,
  transfer: { end(reason: Error): void },
  reason: string,
): void {
  if (link.hello === undefined) transfer.end(new Error(reason));
  else link.close(reason);
}

/** Watches one transfer, and keeps the computer awake for it, until it stalls or is disposed of. */
export class StallWatch implements Disposable {
  readonly #timer: ReturnType<typeof setInterval>;
  readonly #awake = stayAwake();
  readonly #parts: Disposable;
  #idleChecks = 0;
  #isSuspended = false;

  /**
   * @param link A part of a frame on it counts as progress. A ping, which arrives whole, does not.
   * @param onCheck Called at each check.
   * @param onStall Called with a message if the transfer has stalled.
   */
  constructor(
    link: Pick<PeerLink, "onPart">,
    onCheck: () => void,
    onStall: (reason: string) => void,
    checkIntervalMs: number = CHECK_INTERVAL_MS,
  ) {
    this.#parts = link.onPart(() => this.progress());
    this.#timer = setInterval(() => {
      onCheck();
      if (!this.#isSuspended) this.#idleChecks++;
      if (this.#idleChecks < IDLE_CHECKS_MAX) return;
      this[Symbol.dispose]();
      onStall(
        `The transfer made no progress for ${IDLE_CHECKS_MAX * checkIntervalMs / SECOND_MS} s`,
      );
    }, checkIntervalMs);
  }

  /** Records progress. */
  progress(): void {
    this.#idleChecks = 0;
  }

  /** Suspends stall detection during `wait`, which must have its own timeout. */
  async suspendDuring(wait: Promise<void> | undefined): Promise<void> {
    this.#isSuspended = true;
    await wait;
    this.#isSuspended = false;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#parts[Symbol.dispose]();
    this.#awake?.[Symbol.dispose]();
  }
}
