/** Implements token bucket rate limits. */

import { setNewest } from "./bounded_map.ts";
import { type Instant, msBetween, SECOND_MS } from "./time.ts";

export interface BucketLimits {
  /** The largest burst. */
  readonly capacity: number;
  /** Tokens added per second, which is the sustained rate. */
  readonly perSecond: number;
}

/** A token bucket that starts full (Turner, "New directions in communications", 1986). */
export class Bucket {
  readonly #limits: BucketLimits;
  #level: number;
  #filledAt: Instant;

  constructor(limits: BucketLimits, now: Instant) {
    this.#limits = limits;
    this.#level = limits.capacity;
    this.#filledAt = now;
  }

  /** Takes `amount` tokens if they are available, and returns whether they were. */
  take(amount: number, now: Instant): boolean {
    this.#refill(now);
    if (this.#level < amount) return false;
    this.#level -= amount;
    return true;
  }

  /** Returns the time until `amount` tokens are available, or 0 if they already are. */
  waitMs(amount: number, now: Instant): number {
    this.#refill(now);
    return Math.max(0, Math.ceil((amount - this.#level) / this.#limits.perSecond * SECOND_MS));
  }

  /** Takes `amount` even if it is not there yet. Returns the milliseconds until it would have been. */
  borrow(amount: number, now: Instant): number {
    const waitMs = this.waitMs(amount, now);
    this.#level -= amount;
    return waitMs;
  }

  /** Lowers the level so that nothing can be taken for `durationMs`. */
  emptyFor(durationMs: number, now: Instant): void {
    this.#refill(now);
    this.#level = Math.min(this.#level, -durationMs / SECOND_MS * this.#limits.perSecond);
  }

  #refill(now: Instant): void {
    const elapsedMs = Math.max(0, msBetween(this.#filledAt, now));
    const added = elapsedMs / SECOND_MS * this.#limits.perSecond;
    this.#level = Math.min(this.#limits.capacity, this.#level + added);
    this.#filledAt = now;
  }
}

/** One bucket per name. Beyond `namesMax` buckets, the least recently used one is dropped. */
export class Buckets {
  readonly #limits: BucketLimits;
  readonly #namesMax: number;
  readonly #buckets = new Map<string, Bucket>();

  constructor(limits: BucketLimits, namesMax = 10_000) {
    this.#limits = limits;
    this.#namesMax = namesMax;
  }

  /** Takes one token from the bucket of `name`, and returns whether there was one. */
  take(name: string, now: Instant): boolean {
    return this.#bucketFor(name, now).take(1, now);
  }

  /** Returns the time until the bucket of `name` has a token. */
  waitMs(name: string, now: Instant): number {
    return this.#buckets.get(name)?.waitMs(1, now) ?? 0;
  }

  #bucketFor(name: string, now: Instant): Bucket {
    const bucket = this.#buckets.get(name) ?? new Bucket(this.#limits, now);
    setNewest(this.#buckets, name, bucket, this.#namesMax);
    return bucket;
  }
}
