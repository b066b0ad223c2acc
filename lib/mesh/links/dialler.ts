/**
 * Whom this worker dials now: every worker that falls to it and has no link, but the admin first, which
 * introduces a newcomer to the others. Knows nothing of how a dial goes on.
 */

import type { PeerId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerView } from "../membership/server_view.ts";
import type { Outbox } from "../step/outbox.ts";
import { dialLimitMs } from "../step/timing.ts";
import type { DialTable } from "./dial_table.ts";
import type { LinkTable } from "./link_table.ts";
import type { SignalRouter } from "./signal_router.ts";

/** The parts that a dialler works with. */
export interface DiallerParts {
  readonly self: PeerId;
  readonly links: LinkTable;
  readonly server: ServerView;
  readonly signalRouter: SignalRouter;
  readonly dials: DialTable;
  readonly membership: Membership;
  readonly outbox: Outbox;
  /** How long the admin has to introduce a newcomer, in milliseconds. */
  readonly introductionMs: number;
  /** Attempts after which each time limit was tried once. */
  readonly limitsTried: number;
}

/** Begins the dials of one worker. */
export class Dialler {
  readonly #parts: DiallerParts;
  /** Until when a newcomer lets the admin introduce it before it dials the others by the server. */
  #introducedBy: Instant = -Infinity;

  constructor(parts: DiallerParts) {
    this.#parts = parts;
  }

  /** The server let us in. */
  registered(now: Instant): void {
    this.#introducedBy = now + this.#parts.introductionMs;
  }

  /** Begins the dials that are to begin now. */
  reconcile(now: Instant): void {
    const { dials, membership, outbox, server, signalRouter } = this.#parts;
    const admin = this.#awaitedAdmin(now);
    const wanted: PeerId[] = [];
    for (const { peerId, leftAt } of membership.members) {
      if (leftAt === undefined && this.#mayDial(peerId) && (admin ?? peerId) === peerId) {
        wanted.push(peerId);
      }
    }
    for (const dial of dials.begin(wanted, (to) => signalRouter.routesTo(to), now)) {
      outbox.add({ type: "dial", ...dial, limitMs: dialLimitMs(dial.limitMs, server.workers) });
      this.#tellOfRetry(dial.peerId);
    }
  }

  /** Dials go on for ever, so somebody must be told when all that they vary has been tried. */
  #tellOfRetry(peerId: PeerId): void {
    const { dials, outbox, limitsTried } = this.#parts;
    const attempts = dials.retries.get(peerId)?.attempts ?? 0;
    if (attempts === 0) return;
    const message = `Reconnecting to ${peerId} (failed or lost connections so far: ${attempts})`;
    const facts = { peer_id: peerId, attempts, retry_tasks: dials.retries.size };
    outbox.log(attempts === limitsTried ? "warning" : "debug", "dial_retry", message, facts);
  }

  /** When {@linkcode Dialler.reconcile} may have something to begin that no input brings. */
  nextAt(now: Instant): Instant {
    const introducedBy = this.#introducedBy > now ? this.#introducedBy : Infinity;
    return Math.min(this.#parts.dials.nextAt(now), introducedBy);
  }

  #mayDial(peerId: PeerId): boolean {
    const { dials, links } = this.#parts;
    return dials.offersTo(peerId) && links.to(peerId) === undefined;
  }

  /** The admin that will introduce us to the others, while we wait for that. */
  #awaitedAdmin(now: Instant): PeerId | undefined {
    const { self, links, server } = this.#parts;
    const admin = server.adminPeerId;
    if (admin === undefined || admin === self || now >= this.#introducedBy) return undefined;
    return links.to(admin) === undefined ? admin : undefined;
  }
}
