/**
 * Times a worker's reply. A link delivers in order, so on a slow line the reply waits behind the request,
 * and behind whatever the worker sent before it (invariant 4 in docs/dev/liveness.md).
 */

import { slowestLineMs } from "../../net/core/liveness_timing.ts";
import type { Timers } from "../../net/link/lifecycle/timers.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { systemTimers } from "../../net/link/system_timers.ts";

/** The share of the slowest line's rate from which a link counts as busy. Lower: its pings count. */
const BUSY_SHARE = 1 / 5;

/**
 * Calls `late` after `limitMs`, plus the time that the slowest line needs for the request. While more
 * than pings arrives on the link, the wait is renewed. Returns a function that cancels it.
 */
export function startReplyDeadline(
  link: Pick<PeerLink, "receivedBytes">,
  { limitMs, requestBytes }: { readonly limitMs: number; readonly requestBytes: number },
  late: () => void,
  timers: Timers = systemTimers,
): () => void {
  if (limitMs === Infinity) return () => {};
  let cancel: () => void;
  const wait = (delayMs: number) => {
    const before = link.receivedBytes;
    cancel = timers.set(delayMs, () => {
      const isBusy = slowestLineMs(link.receivedBytes - before) >= BUSY_SHARE * limitMs;
      if (isBusy) wait(limitMs);
      else late();
    });
  };
  wait(slowestLineMs(requestBytes) + limitMs);
  return () => cancel();
}
