/**
 * Ends links on which nothing is heard any more, also while others still hear the worker at their other
 * end: a link that carries words one way only is down on both sides. Knows nothing of who lives.
 */

import type { Instant } from "../../base/time.ts";
import type { Membership } from "../membership/membership.ts";
import type { LinkTable } from "./link_table.ts";
import type { Roster } from "./roster.ts";

/** The parts that are looked at, and the time in which silence on a link is its end. */
export interface SilentLinksParts {
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly roster: Roster;
  /** As of `linkSilenceMs`. */
  readonly silenceMs: number;
}

/** One worker's links that it hears nothing on. */
export class SilentLinks {
  readonly #parts: SilentLinksParts;

  constructor(parts: SilentLinksParts) {
    this.#parts = parts;
  }

  /** Ends them. Asked with each heartbeat at the latest, it needs no time of its own. */
  reconcile(now: Instant): void {
    const { links, membership, roster, silenceMs } = this.#parts;
    for (const { linkId, peerId } of links.links) {
      const heardAt = membership.get(peerId)?.directAt;
      if (heardAt === undefined || now - heardAt <= silenceMs) continue;
      roster.drop(linkId, "The connection stopped responding");
    }
  }
}
