/**
 * Simulates WebRTC. A link opens once the workers have delivered an offer, an answer and a
 * candidate from each side, and then carries frames in order. Dials take time and can fail.
 */

import type { LinkId, PeerId } from "../../../../lib/base/id.ts";
import type { Random } from "../../../../lib/base/random.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import type { LinkSignal } from "../../../../lib/protocol/signal/link_signal.ts";
import type { LinkMessage } from "../../../../lib/protocol/link/link_message.ts";
import type { Role } from "../../../../lib/protocol/name/name.ts";
import type { Metadata } from "../../../../lib/protocol/worker/worker.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import type { Network, Path } from "./network.ts";

/** One incarnation of a process, as the link layer sees it. */
export interface LinkUser {
  readonly name: string;
  readonly peerId: PeerId;
  readonly incarnation: number;
  readonly state: "running" | "paused" | "dead";
  readonly metadata: Metadata;
  readonly role: Role;
  take(input: Input): void;
  /** Handles a message from the other end of a link. */
  hearOn(linkId: LinkId, from: PeerId, message: LinkWord): void;
}

/** A message on a simulated link. */
export type LinkWord = LinkMessage;

/** The cost and reliability of dials and closes, which faults change. */
export interface LinkWeather {
  /** The processing time of a handshake on each side. */
  handshakeMs: number;
  /** The percentage of handshakes that fail. */
  failurePercent: number;
  /** The longest delay before the other side learns of a close. */
  lateCloseMs: number;
  /** The percentage of closes that are reported twice. */
  doubleClosePercent: number;
}

/** One side of a link. */
export interface LinkEnd {
  readonly linkId: LinkId;
  readonly user: LinkUser;
  readonly peerId: PeerId;
  readonly offers: boolean;
  /** Whether it began at a port. */
  readonly isCall: boolean;
  state: "dialling" | "open" | "over";
  readonly delivered: Set<LinkSignal["kind"]>;
  openedAt: SimTime;
  brokenSince: SimTime | undefined;
  other: LinkEnd | undefined;
  path: Path<() => void> | undefined;
}

/** An end closes its link after this much silence, as ICE consent expires after 30 s (RFC 7675). */
const CONSENT_MS = 30_000;
/** The interval between checks for broken links. */
const SWEEP_MS = 2_000;

/** All links and dials of a room. */
export class LinkLayer {
  readonly weather: LinkWeather = {
    handshakeMs: 40,
    failurePercent: 0,
    lateCloseMs: 0,
    doubleClosePercent: 0,
  };
  readonly #timeline: Timeline;
  readonly #network: Network;
  readonly #random: Random;
  readonly #ends = new Map<LinkUser, Map<LinkId, LinkEnd>>();

  constructor(timeline: Timeline, network: Network, random: Random) {
    this.#timeline = timeline;
    this.#network = network;
    this.#random = random;
    this.#sweep();
  }

  /** Returns a process's open and dialling link ends. */
  endsOf(user: LinkUser): LinkEnd[] {
    return [...this.#ends.get(user)?.values() ?? []];
  }

  /** Starts a dial, or the answer to one. */
  begin(user: LinkUser, linkId: LinkId, peerId: PeerId, offers: boolean, limitMs: number): void {
    const end = this.#add(user, { linkId, peerId, offers, isCall: false }, limitMs);
    if (offers) this.#describe(end, "offer");
  }

  /** Starts a link at a worker's port, which needs no signals. */
  call(caller: LinkUser, listener: LinkUser, linkId: LinkId, limitMs: number): void {
    this.#handshake(
      this.#add(caller, { linkId, peerId: listener.peerId, offers: true, isCall: true }, limitMs),
      this.#add(listener, { linkId, peerId: caller.peerId, offers: false, isCall: true }, limitMs),
    );
  }

  /** Delivers a signal from the other end of a dial. */
  deliver(user: LinkUser, linkId: LinkId, signal: LinkSignal): void {
    const end = this.#ends.get(user)?.get(linkId);
    if (end === undefined || end.state !== "dialling") return;
    end.delivered.add(signal.kind);
    if (signal.kind === "offer") this.#describe(end, "answer");
    this.#connect(end);
  }

  /** Sends a frame. Does nothing if the link is not open. */
  send(user: LinkUser, linkId: LinkId, message: LinkWord): void {
    const end = this.#ends.get(user)?.get(linkId);
    const other = end?.other;
    if (end?.state !== "open" || other === undefined) return;
    end.path?.send(() => {
      if (other.state !== "open") return;
      other.user.hearOn(linkId, end.user.peerId, message);
    }, message);
  }

  /** Closes one side of a link or dial, and notifies the other side. */
  drop(user: LinkUser, linkId: LinkId, reason: string): void {
    const end = this.#ends.get(user)?.get(linkId);
    if (end !== undefined) this.#close(end, reason);
  }

  /** Ends the links of a dead process without notifying the other sides. */
  vanish(user: LinkUser): void {
    for (const end of this.endsOf(user)) {
      end.state = "over";
      end.path?.cut();
    }
    this.#ends.delete(user);
  }

  #add(
    user: LinkUser,
    { linkId, peerId, offers, isCall }: Pick<LinkEnd, "linkId" | "peerId" | "offers" | "isCall">,
    limitMs: number,
  ): LinkEnd {
    const ends = this.#ends.get(user) ?? new Map<LinkId, LinkEnd>();
    this.#ends.set(user, ends);
    if (ends.has(linkId)) throw new Error(`The link ID ${linkId} is in use`);
    const end: LinkEnd = {
      linkId,
      user,
      peerId,
      offers,
      isCall,
      state: "dialling",
      delivered: new Set(),
      openedAt: Infinity,
      brokenSince: undefined,
      other: undefined,
      path: undefined,
    };
    ends.set(linkId, end);
    this.#timeline.after(limitMs, () => {
      if (end.state === "dialling") this.#close(end, `No link within ${limitMs} ms`);
    });
    return end;
  }

  #describe(end: LinkEnd, kind: "offer" | "answer"): void {
    const { linkId, user } = end;
    const costMs = this.weather.handshakeMs * (0.1 + 0.2 * this.#random.next());
    const say = (signal: LinkSignal) => {
      if (end.state === "dialling") user.take({ type: "link_signal", linkId, signal });
    };
    this.#timeline.after(costMs, () => {
      say({ kind, sdp: `${kind} of ${user.name}` });
      say({ kind: "candidate", candidate: user.name, sdpMid: "0", sdpMLineIndex: 0 });
    });
  }

  /**
   * Once both sides have exchanged signals, retries the handshake until it succeeds or times out.
   */
  #connect(end: LinkEnd): void {
    const other = this.#otherOf(end);
    if (other === undefined || !isReady(end) || !isReady(other)) return;
    if (this.#random.next() * 100 < this.weather.failurePercent) {
      // The handshake lost too many packets, so both sides wait for their timeout.
      for (const lost of [end, other]) lost.delivered.clear();
      return;
    }
    this.#handshake(end.offers ? end : other, end.offers ? other : end);
  }

  #handshake(offerer: LinkEnd, answerer: LinkEnd): void {
    const from = offerer.user;
    const to = answerer.user;
    const tripMs = this.#network.latencyMs(from.name, to.name) +
      this.#network.latencyMs(to.name, from.name);
    this.#timeline.after(2 * tripMs + this.weather.handshakeMs, () => {
      if (offerer.state !== "dialling" || answerer.state !== "dialling") return;
      const clear = this.#network.passesBothWays(from.name, to.name) &&
        from.state === "running" && to.state === "running";
      if (!clear) return this.#timeline.after(250, () => this.#handshake(offerer, answerer));
      this.#join(offerer, answerer);
      this.#join(answerer, offerer);
      // Sent on the same path, so that the answerer opens before any message of the offerer
      // arrives.
      offerer.path?.send(() => this.#open(answerer));
      this.#open(offerer);
    });
  }

  #join(end: LinkEnd, other: LinkEnd): void {
    end.other = other;
    end.path = this.#network.path(end.user.name, other.user.name, (arrive) => arrive());
  }

  #open(end: LinkEnd): void {
    const user = end.other?.user;
    if (end.state !== "dialling" || user === undefined) return;
    end.state = "open";
    end.openedAt = this.#timeline.now;
    end.user.take({
      type: "link_opened",
      linkId: end.linkId,
      peerId: end.peerId,
      role: user.role,
      incarnation: user.incarnation,
      metadata: user.metadata,
    });
  }

  #close(end: LinkEnd, reason: string): void {
    if (end.state === "over") return;
    end.state = "over";
    this.#ends.get(end.user)?.delete(end.linkId);
    const { linkId, peerId, user, other, path } = end;
    const closed = { type: "link_closed", linkId, peerId, reason } as const;
    this.#timeline.after(1, () => user.take(closed));
    if (this.#random.next() * 100 < this.weather.doubleClosePercent) {
      this.#timeline.after(5_000 * this.#random.next(), () => user.take(closed));
    }
    if (other === undefined || other.state === "over") return;
    const lateMs = this.weather.lateCloseMs * this.#random.next();
    path?.send(() =>
      this.#timeline.after(lateMs, () => this.#close(other, "The other side closed"))
    );
  }

  #otherOf(end: LinkEnd): LinkEnd | undefined {
    for (const [user, ends] of this.#ends) {
      const other = ends.get(end.linkId);
      if (user !== end.user && user.peerId === end.peerId && other !== undefined) return other;
    }
    return undefined;
  }

  #sweep(): void {
    const { now } = this.#timeline;
    for (const [user, ends] of this.#ends) {
      if (user.state !== "running") continue;
      for (const end of [...ends.values()]) {
        if (end.state !== "open") continue;
        const other = end.other;
        const sound = other !== undefined && other.state !== "over" &&
          other.user.state === "running" && end.path?.isForgotten === false &&
          this.#network.passesBothWays(user.name, other.user.name);
        end.brokenSince = sound ? undefined : end.brokenSince ?? now;
        if (end.brokenSince !== undefined && now - end.brokenSince >= CONSENT_MS) {
          this.#close(end, "Nothing came through for 30 s");
        }
      }
    }
    this.#timeline.after(SWEEP_MS, () => this.#sweep());
  }
}

function isReady(end: LinkEnd): boolean {
  return end.state === "dialling" && end.delivered.has("candidate") &&
    end.delivered.has(end.offers ? "answer" : "offer");
}
