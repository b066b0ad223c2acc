/**
 * Limits how often a GPU's status is published, because the room state keeps every update forever
 * (docs/dev/mesh.md#room-state).
 */

import { type Instant, MINUTE_MS, msBetween } from "../../base/time.ts";
import { exceedsSharingLimit } from "../../protocol/worker/gpu_fit.ts";
import type { GpuStatus } from "./gpu_properties.ts";

/** The change in used memory that triggers an update, as a fraction of the total. */
const NOTABLE_SHARE = 0.05;
/**
 * A token bucket: the burst size, and the time to refill one update (at most 84 a day). A higher
 * rate makes an intermittently shared GPU write a longer history into every replica. A lower rate
 * reports the start and end of a short job late.
 */
const UPDATES_MAX = 12;
const REFILL_MS = 20 * MINUTE_MS;

/**
 * Throttles status updates. A suppressed change is not lost: each reading is compared with the last
 * published one.
 */
export class GpuStatusThrottle {
  readonly #memoryTotalMb: number;
  #published: GpuStatus;
  #tokens = UPDATES_MAX;
  /** A second bucket, for a GPU that other programs have left. Our own jobs can empty the first. */
  #releaseTokens = UPDATES_MAX;
  #countedAt: Instant;

  /** @param published The initial status, which the room already has. */
  constructor(memoryTotalMb: number, published: GpuStatus, now: Instant) {
    this.#memoryTotalMb = memoryTotalMb;
    this.#published = published;
    this.#countedAt = now;
  }

  /** Returns whether to publish `status`, and if so records it as published. */
  consider(status: GpuStatus, now: Instant): boolean {
    const refill = msBetween(this.#countedAt, now) / REFILL_MS;
    this.#tokens = Math.min(UPDATES_MAX, this.#tokens + refill);
    this.#releaseTokens = Math.min(UPDATES_MAX, this.#releaseTokens + refill);
    this.#countedAt = now;
    // A new obstacle is never throttled, because jobs would be sent to the GPU. Its end is, which
    // bounds the rate.
    const change = this.#obstacleRank(status) - this.#obstacleRank(this.#published);
    if (change < 0) {
      if (this.#releaseTokens < 1) return false;
      this.#releaseTokens--;
    } else if (change === 0) {
      if (this.#tokens < 1 || !this.#isNotable(status)) return false;
      this.#tokens--;
    }
    this.#published = status;
    return true;
  }

  /** 2 if other programs keep all jobs out, 1 if only those that state no need, and otherwise 0. */
  #obstacleRank({ isLockedByOthers, others }: GpuStatus): number {
    if (isLockedByOthers === true) return 2;
    return Number(exceedsSharingLimit(others?.memoryMb ?? 0, this.#memoryTotalMb));
  }

  #isNotable(status: GpuStatus): boolean {
    const published = this.#published;
    return status.others?.name !== published.others?.name || status.fault !== published.fault ||
      Math.abs(status.memoryUsedMb - published.memoryUsedMb) > NOTABLE_SHARE * this.#memoryTotalMb;
  }
}
