/**
 * Decides when a worker that has lost the server calls the others at their last known ports. It is
 * pure: `step(input, now)` returns the workers to call, and `../room/worker_redial.ts` calls them.
 */

import { fullJitterMs } from "../../base/backoff.ts";
import type { PeerId } from "../../base/id.ts";
import type { Random } from "../../base/random.ts";
import { addMs, FAR_FUTURE, type Instant } from "../../base/time.ts";
import { LIVENESS_TIMING } from "./liveness_timing.ts";

/** Between two calls of a round, which keeps the number of handshakes low. */
const STAGGER_MS = 100;

export type RedialInput =
  | { readonly type: "server_lost" | "registered" }
  /** `wakeAt` has come. `unlinked` lists the remembered workers that have no link. */
  | { readonly type: "woke"; readonly unlinked: readonly PeerId[] }
  /** A call has reached the port, or has failed. */
  | { readonly type: "call_ended"; readonly worker: PeerId };

export class Redial {
  readonly #random: Random;
  /** Set while the server is lost. */
  #round: { readonly number: number; readonly called: Set<PeerId>; wakeAt: Instant } | undefined;
  readonly #pending = new Set<PeerId>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** When `woke` is due. */
  get wakeAt(): Instant {
    return this.#round?.wakeAt ?? FAR_FUTURE;
  }

  /** Handles one input, and returns the workers to call. */
  step(input: RedialInput, now: Instant): PeerId[] {
    switch (input.type) {
      case "server_lost":
        if (this.#round === undefined) this.#plan(0, now);
        return [];
      case "registered":
        this.#round = undefined;
        return [];
      case "call_ended":
        this.#pending.delete(input.worker);
        return [];
      case "woke":
        return this.#callNext(input.unlinked, now);
      default:
        return input satisfies never;
    }
  }

  /** A call that hangs is not repeated, and delays no other. */
  #callNext(unlinked: readonly PeerId[], now: Instant): PeerId[] {
    const round = this.#round;
    if (round === undefined || now < round.wakeAt) return [];
    const worker = unlinked.find((one) => !round.called.has(one) && !this.#pending.has(one));
    if (worker === undefined) {
      this.#plan(round.number + 1, now);
      return [];
    }
    round.called.add(worker);
    round.wakeAt = addMs(now, STAGGER_MS);
    this.#pending.add(worker);
    return [worker];
  }

  #plan(number: number, now: Instant): void {
    const wakeAt = addMs(now, fullJitterMs(number, LIVENESS_TIMING.redial, this.#random));
    this.#round = { number, called: new Set(), wakeAt };
  }
}
