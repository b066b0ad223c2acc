/**
 * Tracks a server's lease, which covers all of its rooms (Gray and Cheriton, "Leases", 1989). The
 * server counts from when it sent a renewal and the bus from when it arrived, so the lease always
 * ends here first.
 */

import { addMs, FAR_FUTURE, type Instant } from "../../lib/base/time.ts";
import type { BusCommand } from "./bus.ts";

/** The share of a lease that is used. The rest allows for clock drift. */
const USED_SHARE = 0.9;

/** The lease of one session. */
export class Lease {
  readonly #usedMs: number;
  #state: "new" | "joining" | "held" | "over" = "new";
  #endsAt: Instant = FAR_FUTURE;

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

  /** Whether the bus has failed to confirm in time. */
  isOverdue(now: Instant): boolean {
    return now >= this.#endsAt;
  }

  /**
   * Returns the next command. Only one `join` is in flight, as a late one would revive an expired
   * session.
   */
  request(now: Instant): BusCommand | undefined {
    if (this.#state === "held") return { kind: "renew", at: now };
    if (this.#state !== "new") return undefined;
    this.#state = "joining";
    this.#endsAt = addMs(now, this.#usedMs);
    return { kind: "join", at: now };
  }

  /** Records that the bus granted the request sent at `askedAt`. */
  renewed(askedAt: Instant): void {
    this.#state = "held";
    this.#endsAt = addMs(askedAt, this.#usedMs);
  }

  /** Records that the bus is not accepting joins yet. */
  postponed(): void {
    this.#state = "new";
  }

  end(): void {
    this.#state = "over";
  }
}
