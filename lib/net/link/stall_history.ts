/**
 * Remembers the peers whose WebRTC path has stalled, so that the next links to them use a relay. A
 * tunnel that drops large packets lets WebRTC open and then carries no data, so without this every
 * new link would choose that path and stall again.
 */

import type { PeerId } from "../../base/id.ts";
import { type Clock, type Instant, MINUTE_MS, msBetween, SECOND_MS } from "../../base/time.ts";

/**
 * The silence before a link's close that counts as a stall. Higher: a handshake that stalls in one
 * direction, and ends after 5 s, is missed; lower: the 3 s between two heartbeats count.
 */
const SILENCE_MS = 4 * SECOND_MS;
/** How long a stall counts. Higher: a repaired path stays unused; lower: transfers stall more often. */
const REMEMBERED_MS = 10 * MINUTE_MS;
/** Maximum stalls kept, over all peers. */
const STALLS_MAX = 256;

/** One link's view of a {@linkcode StallHistory}. */
export interface LinkStalls {
  /** Whether WebRTC to the link's peer should be avoided now. */
  avoidsWebRtc(): boolean;
  /** The link has selected a path, or received a frame on it. */
  heard(): void;
  /** The link has closed while it used WebRTC. */
  closedOnWebRtc(): void;
  /** The link never opened. No relay works either, so the next one must try every path. */
  failedToOpen(): void;
}

export class StallHistory {
  readonly #clock: Pick<Clock, "now">;
  readonly #stallsMin: number;
  #stalls: readonly { readonly peerId: PeerId; readonly at: Instant }[] = [];

  /** @param stallsMin The recent stalls after which WebRTC to a peer is avoided. */
  constructor(clock: Pick<Clock, "now">, stallsMin: number) {
    this.#clock = clock;
    this.#stallsMin = stallsMin;
  }

  /** Returns the view for a new link to that peer. */
  forLink(peerId: PeerId): LinkStalls {
    let heardAt = this.#clock.now();
    return {
      avoidsWebRtc: () => this.#recentStalls(peerId) >= this.#stallsMin,
      heard: () => void (heardAt = this.#clock.now()),
      closedOnWebRtc: () => {
        const at = this.#clock.now();
        if (msBetween(heardAt, at) < SILENCE_MS) return;
        this.#stalls = [...this.#stalls, { peerId, at }].slice(-STALLS_MAX);
      },
      failedToOpen: () => {
        this.#stalls = this.#stalls.filter((stall) => stall.peerId !== peerId);
      },
    };
  }

  #recentStalls(peerId: PeerId): number {
    const now = this.#clock.now();
    return this.#stalls
      .filter((stall) => stall.peerId === peerId && msBetween(stall.at, now) < REMEMBERED_MS)
      .length;
  }
}
