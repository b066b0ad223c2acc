/** A move to another server of a cluster: the frames buffered meanwhile, and the retry schedule. */

import { fullJitterMs } from "../../base/backoff.ts";
import { systemClock } from "../../os/clock.ts";
import { systemRandom } from "../../os/random_ids.ts";
import { MOVE_CODE, MOVE_MS } from "../../protocol/signal/move.ts";

/** The backoff between attempts. A load balancer may still route to the stopping server. */
const RETRY = { baseMs: 50, capMs: 1_000, floorMs: 10 } as const;

export class ServerMove {
  /** Frames for the next server. */
  readonly held: string[] = [];
  readonly #endsAt = systemClock.now() + MOVE_MS;
  #heldBytes = 0;
  #closes = 0;

  get heldBytes(): number {
    return this.#heldBytes;
  }

  hold(frame: string): void {
    this.held.push(frame);
    this.#heldBytes += frame.length;
  }

  /**
   * Returns the delay before reconnecting after a socket closed with `code`, or `undefined` if the
   * move has failed.
   */
  retryMs(code: number): number | undefined {
    if (this.#closes++ === 0) return code === MOVE_CODE.seatKept ? 0 : undefined;
    if (code === MOVE_CODE.seatLost || systemClock.now() >= this.#endsAt) return undefined;
    return fullJitterMs(this.#closes - 2, RETRY, systemRandom);
  }
}
