/**
 * Stands in for the pings that wait behind a client's large frame or message on a slow line. Without
 * them, the client would lose its reservation, and take the worker's silence for a dead link.
 */

import { type Clock, FAR_PAST, msBetween } from "../../base/time.ts";
import { LIVENESS_TIMING } from "../../net/core/liveness_timing.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";

/** Calls `ping` when a part arrives on `link`, at most as often as a client pings. */
export function pingOnParts(
  link: Pick<PeerLink, "onPart">,
  clock: Pick<Clock, "now">,
  ping: () => void,
): void {
  let pingedAt = FAR_PAST;
  link.onPart(() => {
    const now = clock.now();
    if (msBetween(pingedAt, now) < LIVENESS_TIMING.keepaliveMs) return;
    pingedAt = now;
    ping();
  });
}
