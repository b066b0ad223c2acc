/** Applies new removals to a process's links. */

import type { PeerId } from "../../base/id.ts";
import { INVITE_REVOKED, type Removal } from "../../protocol/member/removal.ts";
import type { PeerLink } from "../link/peer_link.ts";
import { sendToPeer } from "./link_sending.ts";
import type { RoomMembership } from "./room_membership.ts";

/**
 * Closes the links of revoked peers, and forwards `removals` on the others. Returns the workers
 * that were disconnected.
 */
export function propagateRemovals(
  links: Iterable<PeerLink>,
  membership: Pick<RoomMembership, "isRevoked">,
  removals: readonly Removal[],
): readonly PeerId[] {
  const revoked: PeerId[] = [];
  for (const link of [...links]) {
    const { hello } = link;
    if (hello === undefined) continue;
    if (membership.isRevoked(hello)) {
      if (hello.role === "worker") revoked.push(hello.peer_id);
      link.close(INVITE_REVOKED);
    } else sendToPeer(link, { type: "members_removed", removals: [...removals] });
  }
  return revoked;
}
