/**
 * Decides whom to dial: every known worker with a larger ID and no link. A newcomer first waits for
 * its link to the admin, which introduces it to the others.
 */

import type { PeerId } from "../../base/id.ts";
import { addMs, earliest, FAR_FUTURE, FAR_PAST, type Instant } from "../../base/time.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerView } from "../membership/server_view.ts";
import type { Outbox } from "../step/outbox.ts";
import { dialLimitMs } from "../step/timing.ts";
import type { DialTable } from "./dial_table.ts";
import type { LinkTable } from "./link_table.ts";
import type { SignalRouter } from "./signal_router.ts";

export interface DiallerParts {
  readonly self: PeerId;
  readonly links: LinkTable;
  readonly server: ServerView;
  readonly signalRouter: SignalRouter;
  readonly dials: DialTable;
  readonly membership: Membership;
  readonly outbox: Outbox;
  /** How long the admin has to introduce a newcomer. */
  readonly introductionMs: number;
  /** The number of attempts after which every dial timeout has been tried. */
  readonly limitsTried: number;
}

export class Dialler {
  readonly #parts: DiallerParts;
  /**
   * Until when a newcomer waits for the admin's introduction before dialling others through the
   * server.
   */
  #introductionDeadline: Instant = FAR_PAST;

  constructor(parts: DiallerParts) {
    this.#parts = parts;
  }

  /** Starts the wait for an introduction, after registering with the server. */
  registered(now: Instant): void {
    this.#introductionDeadline = addMs(now, this.#parts.introductionMs);
  }

  /** Starts the dials that are due. */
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
      this.#logRetry(dial.peerId);
    }
  }

  /** Logs a retry. Retries never stop, so it warns once, when every timeout has been tried. */
  #logRetry(peerId: PeerId): void {
    const { dials, outbox, limitsTried } = this.#parts;
    const attempts = dials.retries.get(peerId)?.attempts ?? 0;
    if (attempts === 0) return;
    const message = `Reconnecting to ${peerId} (failed or lost connections so far: ${attempts})`;
    const info = { peer_id: peerId, attempts, retry_tasks: dials.retries.size };
    outbox.log(attempts === limitsTried ? "warning" : "debug", "dial_retry", message, info);
  }

  /** When {@linkcode Dialler.reconcile} must run next even without an input. */
  nextAt(now: Instant): Instant {
    const deadline = this.#introductionDeadline > now ? this.#introductionDeadline : FAR_FUTURE;
    return earliest(this.#parts.dials.nextAt(now), deadline);
  }

  #mayDial(peerId: PeerId): boolean {
    const { dials, links } = this.#parts;
    return dials.offersTo(peerId) && links.to(peerId) === undefined;
  }

  /** Returns the admin while we are still waiting for its introduction. */
  #awaitedAdmin(now: Instant): PeerId | undefined {
    const { self, links, server } = this.#parts;
    const admin = server.adminPeerId;
    if (admin === undefined || admin === self || now >= this.#introductionDeadline) {
      return undefined;
    }
    return links.to(admin) === undefined ? admin : undefined;
  }
}
