/** Reports how far a long scan of files has got, and lets the user interrupt it. */

import { msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { pause } from "../../os/pause.ts";
import { NOTICE_AFTER_MS } from "../../os/wait_notice.ts";

/** A scan of unchanged files never waits, so it has to pause for signals to arrive. */
const PAUSE_EVERY_MS = 100;

/**
 * Yields the items with their indexes. Every few seconds, `report` gets a text such as "40 of 900".
 *
 * @throws The signal's reason, if it is aborted.
 */
export async function* withScanProgress<Item>(
  items: readonly Item[],
  signal: AbortSignal,
  report: (progress: string) => void,
): AsyncGenerator<[number, Item]> {
  let toldAt = systemClock.now();
  let pausedAt = toldAt;
  for (const [index, item] of items.entries()) {
    signal.throwIfAborted();
    yield [index, item];
    const now = systemClock.now();
    if (msBetween(pausedAt, now) < PAUSE_EVERY_MS) continue;
    await pause(0, signal);
    pausedAt = now;
    if (msBetween(toldAt, now) < NOTICE_AFTER_MS) continue;
    report(`${index + 1} of ${items.length}`);
    toldAt = now;
  }
}
