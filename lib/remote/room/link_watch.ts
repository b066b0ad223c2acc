/** Runs the `Keepalive` of a client's link, and closes the link if its worker is revoked. */

import { Keepalive, type KeepaliveInput } from "../../net/core/keepalive.ts";
import { LIVENESS_TIMING } from "../../net/core/liveness_timing.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { addressFingerprint } from "../../net/link/webrtc/host_address.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import { INVITE_REVOKED } from "../../protocol/compat/sentences.ts";
import type { Session } from "./session.ts";

/** Watches one open link, until it is disposed of. */
export class LinkWatch implements Disposable {
  readonly #link: PeerLink;
  readonly #session: Session;
  readonly #stalled: (isStalled: boolean) => void;
  readonly #keepalive: Keepalive;
  readonly #stopListening: () => void;
  readonly #timer = setInterval(() => this.#tick(), LIVENESS_TIMING.keepaliveMs);

  /**
   * @param stalled Called when the worker has been silent for some seconds, and when it recovers.
   */
  constructor(link: PeerLink, session: Session, stalled: (isStalled: boolean) => void) {
    this.#link = link;
    this.#session = session;
    this.#stalled = stalled;
    this.#keepalive = new Keepalive(addressFingerprint(), link.receivedBytes);
    this.#stopListening = session.onLeft((peerId) => {
      if (peerId === link.hello?.peer_id) this.#step({ type: "worker_left" });
    });
  }

  /** Records that the worker has sent something. */
  heard(): void {
    this.#step({ type: "heard", receivedBytes: this.#link.receivedBytes });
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
    const { receivedBytes } = link;
    this.#step({ type: "tick", receivedBytes, addresses: addressFingerprint() });
  }

  #step(input: KeepaliveInput): void {
    for (const effect of this.#keepalive.step(input)) {
      if (effect.type === "ping") sendToPeer(this.#link, { type: "job_alive" });
      else if (effect.type === "stalled") this.#reportStall(effect.isStalled);
      else this.#link.close(`The worker did not respond for ${effect.silenceMs} ms`);
    }
  }

  /** Only the server tells that a worker is gone, or back at another address. */
  #reportStall(isStalled: boolean): void {
    if (isStalled) this.#session.registerInBackground();
    this.#stalled(isStalled);
  }
}
