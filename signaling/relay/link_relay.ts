/**
 * Carries the frames of links whose ends find no path to each other. Each end comes with a ticket that it
 * got in its room; what they say is sealed, and passes through unread. Knows no HTTP and no room state.
 */

import { base64urlnopad } from "@scure/base";
import type { RoomId } from "../../lib/base/id.ts";
import type { Clock, Instant } from "../../lib/base/time.ts";
import type { RandomBytes } from "../identity/credential.ts";
import type { Meter } from "../metrics/fact.ts";
import { CLOSE_CODE, refusal } from "../rooms/room_event.ts";
import { RelayShare } from "./relay_share.ts";

/** What is said to both ends once both are there. */
const READY = "ready";
const TICKET_BYTES = 18;
/** What is said to who asks for a link where there are too many. */
export const RELAY_FULL = refusal(
  "SERVER_BUSY",
  "The server has reached its limit of relayed connections; use the worker's network or VPN",
);

/** What a relay allows. */
export interface RelayLimits {
  /** For both ends to come with their tickets. Lower: slow machines fail. */
  readonly relayOpenMs: number;
  /** Without a frame before a link is closed. Higher: links that are forgotten take place for longer. */
  readonly relayIdleMs: number;
  /** Links of one room at once. Lower: a large room without direct paths is not whole. */
  readonly relaysPerRoomMax: number;
  /** Links at once that one address has asked for. Higher: a stranger with many rooms takes more of them. */
  readonly relaysPerAddressMax: number;
  /** Links at once. Higher: more memory, for two connections and a partly read frame on each. */
  readonly relaysMax: number;
  /** Bytes on their way to one end. Higher: more memory; lower: long ways are slower. */
  readonly relayBufferedBytesMax: number;
  /**
   * What a waiting frame counts for at least, whatever is in it. Higher: links that say many small things are
   * slower; lower: a flood of such frames takes more memory.
   */
  readonly relayFrameBytesMin: number;
  /**
   * The same, as frames count, at which a link is given up: what has been read at once cannot be held back.
   * Higher: a flood of small frames takes more memory; lower: who says many small things at once is cut off.
   */
  readonly relayWaitingBytesMax: number;
  /** The same for all links together. Higher: more memory; lower: fewer slow transfers at once. */
  readonly relayWaitingBytesTotalMax: number;
  /** For all links together, shared by the rooms that use it. */
  readonly relayBytesPerSecond: number;
  /** The same in frames. Higher: tiny ones take more processor time; lower: heartbeats wait. */
  readonly relayFramesPerSecond: number;
}

/** The transport of one end. None of its methods throws, also when the transport is gone. */
export interface RelayWire {
  say(text: string): void;
  /** `sent` is called once the frame has left, or never will. */
  send(frame: Uint8Array, sent: () => void): void;
  /** Reads no more until {@linkcode RelayWire.resume}. */
  pause(): void;
  resume(): void;
  close(code: number, reason: string): void;
}

/** What a relay runs on. */
export interface RelayPorts {
  readonly clock: Clock;
  readonly randomBytes: RandomBytes;
  readonly meter: Meter;
  readonly limits: RelayLimits;
  /** Calls back after so many milliseconds. */
  after(delayMs: number, callback: () => void): void;
}

/** A link that goes through the server: its two ends, as far as they are there. */
interface RelayedLink {
  readonly roomId: RoomId;
  /** Of who asked for it. */
  readonly address: string;
  readonly tickets: readonly [string, string];
  readonly wires: RelayWire[];
  heardAt: Instant;
  /** Of both flows. */
  waitingBytes: number;
}

/** Hears of the transport of one end. */
export interface RelayEnd {
  /** A frame arrived. */
  received(frame: Uint8Array): void;
  /** The transport has ended. */
  closed(): void;
}

/** How far the reading of one end is ahead of the sending to the other. */
interface Flow {
  /** As frames count. */
  waitingBytes: number;
  /** Whether the room has had its share for now. */
  isThrottled: boolean;
}

/** All links that go through the server. */
export class LinkRelay {
  readonly #ports: RelayPorts;
  readonly #share: RelayShare;
  readonly #links = new Set<RelayedLink>();
  readonly #tickets = new Map<string, RelayedLink>();
  #waitingBytes = 0;

  constructor(ports: RelayPorts) {
    this.#ports = ports;
    this.#share = new RelayShare(ports.limits.relayBytesPerSecond);
  }

  /** How many links there are, those with one end among them. */
  get size(): number {
    return this.#links.size;
  }

  /**
   * Tickets for the two ends of a link; `undefined` where the room, the server or the address of who asks has
   * too many. They begin with `prefix`, by which other servers of a cluster find this one.
   */
  open(roomId: RoomId, address: string, prefix = ""): readonly [string, string] | undefined {
    const { limits, clock, randomBytes } = this.#ports;
    let [ofRoom, ofAddress] = [0, 0];
    for (const link of this.#links) {
      if (link.roomId === roomId) ofRoom++;
      if (link.address === address) ofAddress++;
    }
    const isFull = ofRoom >= limits.relaysPerRoomMax || ofAddress >= limits.relaysPerAddressMax ||
      this.#links.size >= limits.relaysMax;
    if (isFull) return undefined;
    const ticket = () => prefix + base64urlnopad.encode(randomBytes(TICKET_BYTES));
    const tickets = [ticket(), ticket()] as const;
    const link: RelayedLink = {
      roomId,
      address,
      tickets,
      wires: [],
      heardAt: clock.now(),
      waitingBytes: 0,
    };
    this.#links.add(link);
    for (const each of tickets) this.#tickets.set(each, link);
    return tickets;
  }

  /** Whether somebody may come with `ticket`. */
  expects(ticket: string): boolean {
    return this.#tickets.has(ticket);
  }

  /** Takes the transport of who comes with `ticket`, which is good once; `undefined` where it is not. */
  enter(ticket: string, wire: RelayWire): RelayEnd | undefined {
    const link = this.#tickets.get(ticket);
    if (link === undefined) return undefined;
    this.#tickets.delete(ticket);
    link.wires.push(wire);
    link.heardAt = this.#ports.clock.now();
    if (link.wires.length === 2) { for (const each of link.wires) each.say(READY); }
    const flow: Flow = { waitingBytes: 0, isThrottled: false };
    return {
      received: (frame) => this.#pass(link, wire, flow, frame),
      closed: () => this.#close(link, CLOSE_CODE.goingAway, "The peer closed the connection"),
    };
  }

  /** Ends the links that nobody uses. To be called now and then. */
  tick(): void {
    const { clock, limits } = this.#ports;
    for (const link of [...this.#links]) {
      const silentMs = clock.now() - link.heardAt;
      const isWhole = link.wires.length === 2;
      if (silentMs < (isWhole ? limits.relayIdleMs : limits.relayOpenMs)) continue;
      this.#close(
        link,
        CLOSE_CODE.policy,
        isWhole ? "The connection was idle for too long" : "The other peer did not connect",
      );
    }
  }

  /** Ends all of them. */
  drain(): void {
    for (const link of [...this.#links]) {
      this.#close(link, CLOSE_CODE.goingAway, "The server is stopping");
    }
  }

  /** Sends `frame` to the other end, and reads no faster than that one does and the room may. */
  #pass(link: RelayedLink, from: RelayWire, flow: Flow, frame: Uint8Array): void {
    const { clock, limits, meter, after } = this.#ports;
    const to = link.wires.find((wire) => wire !== from);
    if (to === undefined || !this.#links.has(link)) {
      return this.#close(link, CLOSE_CODE.policy, "Received data before both peers connected");
    }
    const now = clock.now();
    link.heardAt = now;
    meter.count({ kind: "link_relayed", bytes: frame.length });
    const bytes = Math.max(frame.length, limits.relayFrameBytesMin);
    const isFree = () => !flow.isThrottled && flow.waitingBytes <= limits.relayBufferedBytesMax;
    flow.waitingBytes += bytes;
    if (flow.waitingBytes > limits.relayWaitingBytesMax) {
      return this.#close(link, CLOSE_CODE.policy, "Too many frames at once");
    }
    this.#countWaiting(link, bytes);
    to.send(frame, () => {
      const wasFree = isFree();
      flow.waitingBytes -= bytes;
      this.#countWaiting(link, -bytes);
      if (!wasFree && isFree()) from.resume();
    });
    const costMin = limits.relayBytesPerSecond / limits.relayFramesPerSecond;
    const waitMs = this.#share.take(link.roomId, Math.max(frame.length, costMin), now);
    if (waitMs > 0 && !flow.isThrottled) {
      flow.isThrottled = true;
      after(waitMs, () => {
        flow.isThrottled = false;
        if (isFree()) from.resume();
      });
    }
    if (!isFree()) from.pause();
    while (this.#waitingBytes > limits.relayWaitingBytesTotalMax) this.#evict();
  }

  #countWaiting(link: RelayedLink, bytes: number): void {
    if (!this.#links.has(link)) return;
    link.waitingBytes += bytes;
    this.#waitingBytes += bytes;
  }

  /** Closes the fullest link of the address with the most waiting: an honest transfer fills its link, too. */
  #evict(): void {
    const bytesOf = (links: RelayedLink[]) =>
      links.reduce((sum, link) => sum + link.waitingBytes, 0);
    const { links } = Map.groupBy(this.#links, ({ address }) => address).values()
      .map((links) => ({ links, bytes: bytesOf(links) }))
      .reduce((a, b) => b.bytes > a.bytes ? b : a);
    const fullest = links.reduce((a, b) => b.waitingBytes > a.waitingBytes ? b : a);
    this.#close(fullest, CLOSE_CODE.policy, "The peer is receiving data too slowly");
  }

  #close(link: RelayedLink, code: number, reason: string): void {
    if (!this.#links.delete(link)) return;
    this.#waitingBytes -= link.waitingBytes;
    for (const ticket of link.tickets) this.#tickets.delete(ticket);
    for (const wire of link.wires) wire.close(code, reason);
  }
}
