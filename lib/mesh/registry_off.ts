/**
 * What a worker does in a room that keeps no registry (docs/server_deployment.md#turn-off-the-mesh): it has no links to other workers,
 * follows nobody and leads nobody. Clients find it through the server alone.
 */

import type { Election } from "./election/election.ts";
import type { LinkTable } from "./links/link_table.ts";
import type { Roster } from "./links/roster.ts";
import type { Membership } from "./membership/membership.ts";

/** Why nobody can watch such a room through a worker. */
export const REGISTRY_OFF =
  "Cannot watch the room because its registry is turned off; ask the server for the workers " +
  "instead";

/** The parts that know of other workers. */
export interface RegistryOffParts {
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly election: Election;
  readonly roster: Roster;
}

/** Has the parts know of no other worker. Twice is as good as once. */
export function applyRegistryOff({ links, membership, election, roster }: RegistryOffParts): void {
  for (const { linkId } of links.links) roster.drop(linkId, "The room's registry is turned off");
  for (const { peerId } of [...membership.members]) roster.forget(peerId);
  election.resign();
}
