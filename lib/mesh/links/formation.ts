/** Logs the progress of mesh formation, and how long it took to link to every worker. */

import { type Instant, msBetween } from "../../base/time.ts";
import type { Membership } from "../membership/membership.ts";
import type { Outbox } from "../step/outbox.ts";
import type { LinkTable } from "./link_table.ts";

export interface FormationParts {
  readonly links: LinkTable;
  readonly outbox: Outbox;
  readonly membership: Membership;
}

export class Formation {
  readonly #parts: FormationParts;
  /** Since when a link has been missing, or `undefined` once the complete mesh has been logged. */
  #since: Instant | undefined;
  /** The link count at the last completion, lowered as links close. */
  #links = 0;
  /** The number of links to live workers at the last check. */
  #linked = 0;

  constructor(parts: FormationParts) {
    this.#parts = parts;
  }

  /** Starts timing the formation. */
  begin(now: Instant): void {
    this.#since = now;
  }

  /**
   * Logs each new link while some are missing, and logs once each time the mesh becomes complete or
   * gains a worker. `isKnown` is false without an admin or a quorum: the membership is then
   * uncertain, so the mesh is not reported as complete.
   */
  report(isKnown: boolean, now: Instant): void {
    const { linked, living } = this.#progress(now);
    const isFurther = linked > this.#linked;
    this.#linked = linked;
    if (linked < living) {
      this.#since ??= now;
      if (!isFurther) return;
      const info = { links: linked, links_wanted: living };
      const message = `Connected to ${linked} of ${living} workers`;
      return this.#parts.outbox.log("info", "mesh_forming", message, info);
    }
    const links = this.#parts.links.peers.length;
    // A death removes a link and leaves the mesh complete. A returning worker may be linked as soon
    // as it is known to be alive, so only the link count shows that it is back.
    this.#links = Math.min(this.#links, links);
    if (!isKnown || this.#since === undefined && this.#links === links) return;
    const took_ms = Math.round(msBetween(this.#since ?? now, now));
    this.#since = undefined;
    this.#links = links;
    const details = { workers: links + 1, links, took_ms };
    const message = "Connected to every worker in the room";
    this.#parts.outbox.log("info", "mesh_complete", message, details);
  }

  /** Counts the other workers that are not known to be gone, and those of them with a link. */
  #progress(now: Instant): { readonly linked: number; readonly living: number } {
    const { links, membership } = this.#parts;
    let linked = 0;
    let living = 0;
    for (const member of membership.members) {
      const liveness = membership.livenessOf(member, now);
      if (liveness === "dead" || liveness === "left") continue;
      living++;
      if (links.to(member.peerId) !== undefined) linked++;
    }
    return { linked, living };
  }
}
