/** Decides which releases of sleap-rtc may share a room with this one. */

import { satisfies } from "./condition.ts";
import { propertyOf } from "./property.ts";
import type { Metadata } from "./worker.ts";

/** The oldest release that may be a worker, a client or the server. */
export const OLDEST_PEER = "0.7.0";

/**
 * Returns why a peer is refused, as a phrase to follow its name. A peer that states no version is
 * accepted, because it may be another program that speaks the protocol.
 */
export function outdatedReason(version: string | undefined): string | undefined {
  return satisfies("sleap_rtc_version", version, { $lt: OLDEST_PEER })
    ? `runs sleap-rtc ${version}, and must be upgraded to ${OLDEST_PEER} or newer`
    : undefined;
}

/** Does the same for the version that a worker publishes. */
export function outdatedWorkerReason(
  { metadata }: { readonly metadata: Metadata },
): string | undefined {
  return outdatedReason(propertyOf(metadata, "sleap_rtc_version"));
}
