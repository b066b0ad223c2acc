/**
 * Tracks dials in flight, their signaling routes and their retry backoff.
 *
 * Invariants:
 * 1. The smaller peer ID makes the offer, so two workers never dial each other at once.
 * 2. At most `dialsInFlightMax` dials are in flight, and a running dial is never abandoned for a
 *    new one.
 * 3. Every attempt has its own link ID. Signals for any other attempt are ignored.
 * 4. A wanted link is retried indefinitely.
 * 5. At most `ANSWERS_MAX` offers are being answered, at most `STRANGERS_MAX` of them from unknown
 *    peers.
 */

import { fullJitterMs } from "../../base/backoff.ts";
import { isLinkId, type LinkId, type PeerId } from "../../base/id.ts";
import type { Random } from "../../base/random.ts";
import { addMs, earliest, FAR_FUTURE, type Instant } from "../../base/time.ts";
import type { MeshTiming } from "../step/timing.ts";

/** The route of a dial's signaling: through the server, or through another worker. */
export type SignalRoute = { readonly by: "server" } | {
  readonly by: "peer";
  readonly peerId: PeerId;
};

export function isSameRoute(one: SignalRoute, other: SignalRoute): boolean {
  if (one.by === "server") return other.by === "server";
  return other.by === "peer" && one.peerId === other.peerId;
}

/** A dial to start. */
export interface Dial {
  readonly peerId: PeerId;
  readonly linkId: LinkId;
  /** The attempt's timeout. */
  readonly limitMs: number;
}

/** A scheduled redial. The log counts these as `retry_tasks`. */
export interface Retry {
  /** Failed attempts since the last success, or 0 while waiting for the peer's introduction. */
  readonly attempts: number;
  readonly nextAt: Instant;
}

interface Flight {
  readonly peerId: PeerId;
  readonly route: SignalRoute;
  readonly offered: boolean;
  /** Whether the peer is not a known worker: a client, or an invented name. */
  readonly stranger: boolean;
}

/**
 * Maximum offers being answered at once. An offerer is not authenticated yet, so a member that
 * invents names must not be able to open connections without limit. Higher: more sockets can be
 * wasted; lower: a class of students that connects at once has to retry.
 */
const ANSWERS_MAX = 64;
/** The share of those for unknown peers, which leaves capacity for workers. */
const STRANGERS_MAX = 32;

export class DialTable {
  readonly #self: PeerId;
  readonly #timing: MeshTiming;
  readonly #random: Random;
  readonly #flights = new Map<LinkId, Flight>();
  readonly #retries = new Map<PeerId, Retry>();
  #failures = 0;

  constructor(self: PeerId, timing: MeshTiming, random: Random) {
    this.#self = self;
    this.#timing = timing;
    this.#random = random;
  }

  /** The scheduled redials, by peer. */
  get retries(): ReadonlyMap<PeerId, Retry> {
    return this.#retries;
  }

  /** The number of our own dials in flight. */
  get dialling(): number {
    return [...this.#flights.values()].filter((flight) => flight.offered).length;
  }

  /** The total number of our own dials that never opened. */
  get failures(): number {
    return this.#failures;
  }

  /** Whether we are the side that dials `peerId` (invariant 1). */
  offersTo(peerId: PeerId): boolean {
    return this.#self < peerId;
  }

  /**
   * Registers and returns the dials to start now. `routes` lists the routes to a peer, best first.
   * A peer without a route is not dialled.
   */
  begin(
    wanted: readonly PeerId[],
    routes: (peerId: PeerId) => SignalRoute[],
    now: Instant,
  ): Dial[] {
    for (const peerId of this.#retries.keys()) {
      if (!wanted.includes(peerId)) this.#retries.delete(peerId);
    }
    if (wanted.length === 0) return [];
    const busy = new Set([...this.#flights.values()].map((flight) => flight.peerId));
    const dials: Dial[] = [];
    for (const peerId of wanted) {
      if (this.dialling >= this.#timing.dialsInFlightMax) break;
      const attempts = this.#retries.get(peerId)?.attempts ?? 0;
      if (busy.has(peerId) || now < (this.#retries.get(peerId)?.nextAt ?? now)) continue;
      // Rotate through the routes, so that one broken relay cannot separate two peers forever.
      const candidates = routes(peerId);
      const route = candidates[attempts % Math.max(1, candidates.length)];
      if (route === undefined) continue;
      const linkId = this.#newLinkId();
      this.#flights.set(linkId, { peerId, route, offered: true, stranger: false });
      const limits = this.#timing.dialMs;
      const limitMs = limits[Math.min(attempts, limits.length - 1)] ?? 0;
      dials.push({ peerId, linkId, limitMs });
    }
    return dials;
  }

  /**
   * Registers an incoming offer. Returns the attempts that it replaces, or `undefined` if too many
   * offers are pending.
   *
   * An offer through the server replaces all of that peer's attempts, because the server
   * authenticates the sender. An offer through a worker replaces only attempts on the same route:
   * the worker may have forged it, and must not be able to cancel a genuine one.
   */
  offered(
    peerId: PeerId,
    linkId: LinkId,
    route: SignalRoute,
    stranger: boolean,
  ): LinkId[] | undefined {
    const replaced: LinkId[] = [];
    let answers = 0;
    let strangers = 0;
    for (const [id, flight] of this.#flights) {
      const isReplaced = flight.peerId === peerId &&
        (route.by === "server" || isSameRoute(flight.route, route));
      if (isReplaced) replaced.push(id);
      else if (!flight.offered) {
        answers++;
        if (flight.stranger) strangers++;
      }
    }
    if (answers >= ANSWERS_MAX || (stranger && strangers >= STRANGERS_MAX)) return undefined;
    for (const id of replaced) this.#flights.delete(id);
    this.#flights.set(linkId, { peerId, route, offered: false, stranger });
    return replaced;
  }

  /** Returns the signaling route of an attempt, or `undefined` if it is not in flight. */
  routeOf(linkId: LinkId): SignalRoute | undefined {
    return this.#flights.get(linkId)?.route;
  }

  /** Returns the peer of an attempt, or `undefined` if it is not in flight. */
  peerOf(linkId: LinkId): PeerId | undefined {
    return this.#flights.get(linkId)?.peerId;
  }

  /** Records a successful attempt, which resets the backoff. */
  opened(linkId: LinkId, peerId: PeerId): void {
    this.#flights.delete(linkId);
    this.#retries.delete(peerId);
  }

  /**
   * Records a failed attempt or a closed link. If we are the dialling side, schedules a retry with
   * backoff.
   */
  closed(linkId: LinkId, peerId: PeerId, now: Instant): void {
    if (this.#flights.get(linkId)?.offered === true) this.#failures++;
    this.#flights.delete(linkId);
    if (!this.offersTo(peerId)) return;
    const attempts = (this.#retries.get(peerId)?.attempts ?? 0) + 1;
    const nextAt = addMs(now, fullJitterMs(attempts - 1, this.#timing.redial, this.#random));
    this.#retries.set(peerId, { attempts, nextAt });
  }

  /** Defers dialling a peer that is about to be introduced. */
  defer(peerId: PeerId, until: Instant): void {
    if (this.offersTo(peerId)) this.#retries.set(peerId, { attempts: 0, nextAt: until });
  }

  /** Ends the wait for an introduction. Backoff after a failed attempt continues. */
  introduced(peerId: PeerId): void {
    if (this.#retries.get(peerId)?.attempts === 0) this.#retries.delete(peerId);
  }

  /** Cancels any wait or backoff for the peer. */
  resetBackoff(peerId: PeerId): void {
    this.#retries.delete(peerId);
  }

  /**
   * When the next backoff expires. Retries that are already due are waiting for a free dial or a
   * route, and either arrives with an input.
   */
  nextAt(now: Instant): Instant {
    let nextAt = FAR_FUTURE;
    for (const retry of this.#retries.values()) {
      if (retry.nextAt > now) nextAt = earliest(nextAt, retry.nextAt);
    }
    return nextAt;
  }

  #newLinkId(): LinkId {
    let id = "";
    while (id.length < 12) id += Math.floor(this.#random.next() * 36).toString(36);
    return isLinkId(id) ? id : this.#newLinkId();
  }
}
