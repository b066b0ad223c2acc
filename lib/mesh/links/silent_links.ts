/**
 * Closes silent links, even if gossip shows that the peer is alive. This makes a one-way link fail
 * on both sides.
 */

import { type Instant, msBetween } from "../../base/time.ts";
import type { Membership } from "../membership/membership.ts";
import type { LinkTable } from "./link_table.ts";
import type { Roster } from "./roster.ts";

export interface SilentLinksParts {
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly roster: Roster;
  /** The value of `linkSilenceMs`. */
  readonly silenceMs: number;
}

export class SilentLinks {
  readonly #parts: SilentLinksParts;

  constructor(parts: SilentLinksParts) {
    this.#parts = parts;
  }

  /** Closes the silent links. It needs no timer, because every heartbeat runs a step. */
  reconcile(now: Instant): void {
    const { links, membership, roster, silenceMs } = this.#parts;
    for (const { linkId, peerId } of links.links) {
      const heardAt = membership.get(peerId)?.directAt;
      if (heardAt === undefined || msBetween(heardAt, now) <= silenceMs) continue;
      roster.drop(linkId, "The connection stopped responding");
    }
  }
}
