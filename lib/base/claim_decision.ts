/**
 * Decides whether a node may take a folder that another has claimed. Locks cannot decide that, because
 * some shares show a lock only to the node that holds it.
 *
 * A claim is a lease: its node renews it while it uses the folder. A newcomer watches it for a change,
 * and never compares times. The nodes' clocks may differ, and after a hang of the share, the claim of
 * a living node is old too.
 */

import { SECOND_MS } from "./time.ts";

/** The interval between renewals. Higher: a second node is refused later. Lower: more writes. */
export const RENEWAL_MS = 5 * SECOND_MS;
/**
 * How long a claim must stay unchanged to be taken. Higher: a crashed node's successor waits longer.
 * Lower: a node that stalls loses its folder.
 */
export const CLAIM_LEASE_MS = 30 * SECOND_MS;

/** A node, as its claim describes it. An ID is null if the system has none. */
export interface FolderClaimant {
  readonly host: string;
  readonly boot_id: string | null;
  readonly machine_id: string | null;
  /** False for a local disk, even if this node exports it to others. */
  readonly is_on_share: boolean;
}

/** What a newcomer has seen of a claim. */
export interface WatchedClaim {
  /** `undefined` if the claim is damaged, or is still being written. */
  readonly claimant: FolderClaimant | undefined;
  readonly hasChanged: boolean;
  /** How long it has watched, without the time in which the share did not answer. */
  readonly watchedMs: number;
}

/** `resume` takes this node's own folder back, and `take_over` that of a node that is gone. */
export type ClaimDecision = "resume" | "take_over" | "watch" | "refuse";

export function decideClaim(
  { claimant, hasChanged, watchedMs }: WatchedClaim,
  self: FolderClaimant,
): ClaimDecision {
  if (!mayBeAnotherNode(claimant, self)) return "resume";
  if (hasChanged) return "refuse";
  return watchedMs >= CLAIM_LEASE_MS ? "take_over" : "watch";
}

/** Returns whether the claimant could be running now, on a kernel whose locks `self` does not see. */
export function mayBeAnotherNode(
  claimant: FolderClaimant | undefined,
  self: FolderClaimant,
): boolean {
  // A local disk with another node's claim has been moved or cloned.
  if (!self.is_on_share && !claimant?.is_on_share) return false;
  if (claimant === undefined) return true;
  // Containers have the boot ID of their host, whatever they are called.
  if (self.boot_id !== null && claimant.boot_id === self.boot_id) return false;
  if (self.machine_id !== null && claimant.machine_id === self.machine_id) return false;
  return self.boot_id !== null || claimant.boot_id !== null || claimant.host !== self.host;
}
