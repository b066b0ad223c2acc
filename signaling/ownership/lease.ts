/**
 * A server's lease as the server sees it (Gray and Cheriton, "Leases", 1989). It counts from when a renewal
 * was sent, the bus from when it arrived, so it always ends here first. All rooms of a server hang on one lease.
 */

import type { Instant } from "../../lib/base/time.ts";
import type { BusCommand } from "./bus.ts";

/** The share of a lease that is used. The rest allows for clocks that run at different rates. */
const USED_SHARE = 0.9;

/** The lease of one session. */
export class Lease {
  readonly #usedMs: number;
  #state: "new" | "joining" | "held" | "over" = "new";
  #endsAt: Instant = Infinity;

  constructor(leaseMs: number) {
    this.#usedMs = leaseMs * USED_SHARE;
  }

  get isOver(): boolean {
    return this.#state === "over";
  }

  /** Whether the server may act as an owner at `now`. */
  isHeld(now: Instant): boolean {
    return this.#state === "held" && !this.isOverdue(now);
  }

  /** Whether the bus has not answered in time. */
  isOverdue(now: Instant): boolean {
    return now >= this.#endsAt;
  }

  /** What to ask of the bus. Only one `join` is under way: a late one would revive an expired session. */
  request(now: Instant): BusCommand | undefined {
    if (this.#state === "held") return { kind: "renew", at: now };
    if (this.#state !== "new") return undefined;
    this.#state = "joining";
    this.#endsAt = now + this.#usedMs;
    return { kind: "join", at: now };
  }

  /** The bus has granted the request that was made at `askedAt`. */
  renewed(askedAt: Instant): void {
    this.#state = "held";
    this.#endsAt = askedAt + this.#usedMs;
  }

  /** The bus lets nobody join yet. */
  postponed(): void {
    this.#state = "new";
  }

  end(): void {
    this.#state = "over";
  }
}
