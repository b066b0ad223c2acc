/** Measures a job's time per epoch and estimates when it will finish. */

import { addMs, type Instant, msBetween, SECOND_MS } from "../../../base/time.ts";

/** The latest and first epoch counts seen, and when the first and latest were seen. */
export interface Pace {
  readonly epochs: number;
  readonly first: number;
  readonly since: Instant;
  readonly last: Instant;
}

/** Updates the pace. Measurement starts at the first report, to exclude the trainer's startup. */
export function paceAfter(pace: Pace | undefined, epochs: number, now: Instant): Pace {
  const { since, first } = pace ?? { since: now, first: epochs };
  return { epochs, since, first, last: now };
}

/** Minimum measurement time. Lower: startup or a burst of rows distorts the estimate. */
const SEEN_MS_MIN = 10 * SECOND_MS;

/** Estimates when `epochsMax` epochs will be done; `undefined` until the pace is known. */
export function expectedEnd(
  pace: Pace | undefined,
  epochsMax: number | undefined,
): Instant | undefined {
  if (pace === undefined || epochsMax === undefined) return undefined;
  const seenMs = msBetween(pace.since, pace.last);
  if (pace.epochs <= pace.first || seenMs < SEEN_MS_MIN) return undefined;
  const epochMs = seenMs / (pace.epochs - pace.first);
  return addMs(pace.last, epochMs * Math.max(0, epochsMax - pace.epochs));
}
