/**
 * Pings a worker on a client's link, and closes the link if the worker stays silent or is revoked.
 */

import { SECOND_MS } from "../../base/time.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { hostAddresses } from "../../net/link/webrtc/host_address.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import { INVITE_REVOKED } from "../../protocol/compat/sentences.ts";
import type { Session } from "./session.ts";

/** Interval between ticks. Each tick checks the worker and sends it a ping. */
const TICK_MS = SECOND_MS;
/**
 * Consecutive silent ticks after which the worker is lost. Counting ticks instead of time keeps a
 * laptop's sleep from counting as silence.
 */
const SILENT_TICKS_MAX = 10;
/**
 * The lower limit that applies if the server has lost the worker too, or our network has changed.
 */
const SUSPECT_SILENT_TICKS_MAX = 3;

/** Silent ticks before a stall is reported: two to three seconds. */
const STALLED_TICKS = 3;

/** The keepalive of one open link, until it is disposed of. */
export class Keepalive implements Disposable {
  readonly #link: PeerLink;
  readonly #session: Session;
  readonly #stalled: (isStalled: boolean) => void;
  readonly #stopListening: () => void;
  readonly #timer = setInterval(() => this.#tick(), TICK_MS);
  #silentTicks = 0;
  #isSuspect = false;
  /** This machine's addresses at the last tick. */
  #addresses = hostAddresses().join();

  /**
   * @param stalled Called when the worker has been silent for some seconds, and when it recovers.
   */
  constructor(link: PeerLink, session: Session, stalled: (isStalled: boolean) => void = () => {}) {
    this.#link = link;
    this.#session = session;
    this.#stalled = stalled;
    this.#stopListening = session.onLeft((peerId) =>
      this.#isSuspect ||= peerId === link.hello?.peer_id
    );
  }

  /** Records that the worker has sent something. */
  heard(): void {
    if (this.#silentTicks >= STALLED_TICKS) this.#stalled(false);
    this.#silentTicks = 0;
    this.#isSuspect = false;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#stopListening();
  }

  #tick(): void {
    const link = this.#link;
    if (link.hello !== undefined && this.#session.membership.isRevoked(link.hello)) {
      return link.close(INVITE_REVOKED);
    }
    const addresses = hostAddresses().join();
    if (addresses !== this.#addresses) {
      // The network has changed, which can break connections without any error.
      this.#addresses = addresses;
      this.#isSuspect = true;
      this.#session.probeServer();
    }
    if (++this.#silentTicks === STALLED_TICKS) this.#stalled(true);
    if (this.#silentTicks > (this.#isSuspect ? SUSPECT_SILENT_TICKS_MAX : SILENT_TICKS_MAX)) {
      return link.close(`The worker did not respond for ${this.#silentTicks * TICK_MS} ms`);
    }
    sendToPeer(link, { type: "job_alive" });
  }
}
