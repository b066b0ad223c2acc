/**
 * Decides when a GPU's fault ends the runs on it. A trainer on a failed GPU often hangs in the driver.
 * If only the driver's queries fail, as they do after an upgrade, the trainer usually continues.
 */

import { type Instant, MINUTE_MS, msBetween } from "../../base/time.ts";

/** Polls in a row that must find a GPU dead. Lower: one wrong answer costs a run. */
const DEAD_POLLS_MAX = 3;
/**
 * How long a trainer may be silent while its GPU cannot be read. Higher: a frozen driver holds its
 * job for longer; lower: a slow driver ends a training with long epochs.
 */
const SILENCE_MS_MAX = 5 * MINUTE_MS;

/** Why one poll found a GPU unusable. */
export interface GpuFault {
  readonly reason: string;
  /** Set if the driver says that the device itself has failed, so that no process on it can go on. */
  readonly isDead?: true;
}

/** An unbroken series of such polls. */
export interface GpuOutage {
  /** The reason that the last poll gave. */
  readonly reason: string;
  readonly since: Instant;
  /** How many of the last polls have found the GPU dead. */
  readonly deadPolls: number;
}

/** Returns the outage after a poll that has found `fault`. */
export function extendOutage(
  outage: GpuOutage | undefined,
  { reason, isDead }: GpuFault,
  now: Instant,
): GpuOutage {
  const deadPolls = isDead ? (outage?.deadPolls ?? 0) + 1 : 0;
  return { reason, since: outage?.since ?? now, deadPolls };
}

/** Returns whether an outage ends a run whose trainer was last heard at `heardAt`. */
export function endsRun({ since, deadPolls }: GpuOutage, heardAt: Instant, now: Instant): boolean {
  return deadPolls >= DEAD_POLLS_MAX ||
    Math.min(msBetween(since, now), msBetween(heardAt, now)) >= SILENCE_MS_MAX;
}
