/**
 * Relays the encrypted frames of links whose peers have no direct path. Each end authenticates with
 * a single-use ticket that it received in its room.
 */

import { base64urlnopad } from "@scure/base";
import type { RoomId } from "../../lib/base/id.ts";
import { type Clock, type Instant, msBetween } from "../../lib/base/time.ts";
import type { RandomBytes } from "../identity/credential.ts";
import type { Meter } from "../metrics/metric_event.ts";
import { CLOSE_CODE, refusal } from "../rooms/room_event.ts";
import { RelayShare } from "./relay_share.ts";

/** Sent to both ends once both have connected. */
const READY = "ready";
const TICKET_BYTES = 18;
/** The error for a request that exceeds the limits on links. */
export const RELAY_FULL = refusal(
  "SERVER_BUSY",
  "The server has reached its limit of relayed connections; use the worker's network or VPN",
);

export interface RelayLimits {
  /** Time for both ends to connect. Lower: slow machines fail. */
  readonly relayOpenMs: number;
  /**
   * Time without a frame before a link is closed. Higher: abandoned links hold their slot for
   * longer.
   */
  readonly relayIdleMs: number;
  /**
   * Concurrent links per room. Lower: a large room without direct paths cannot form a full mesh.
   */
  readonly relaysPerRoomMax: number;
  /**
   * Concurrent links per requesting address. Higher: a stranger with many rooms takes more of them.
   */
  readonly relaysPerAddressMax: number;
  /** Concurrent links. Higher: more memory, for two connections with a partial frame each. */
  readonly relaysMax: number;
  /**
   * Queued bytes at which reading from the sender pauses. Higher: more memory. Lower: high-latency
   * links are slower.
   */
  readonly relayBufferedBytesMax: number;
  /**
   * The minimum size that a queued frame counts as. Higher: links with many small frames are
   * slower. Lower: a flood of them uses more memory.
   */
  readonly relayFrameBytesMin: number;
  /**
   * Queued bytes at which a link is closed, since pausing cannot stop frames that were already
   * read. Higher: a flood of small frames uses more memory. Lower: a burst of them closes the link.
   */
  readonly relayWaitingBytesMax: number;
  /** Queued bytes of all links. Higher: more memory. Lower: fewer slow transfers at once. */
  readonly relayWaitingBytesTotalMax: number;
  /** The total rate, shared among the active rooms. */
  readonly relayBytesPerSecond: number;
  /** The total frame rate. Higher: tiny frames use more CPU. Lower: heartbeats are delayed. */
  readonly relayFramesPerSecond: number;
}

/** The connection to one end. Its methods never throw, even after it has closed. */
export interface RelayWire {
  sendText(text: string): void;
  /** Calls `sent` once the frame has been written or dropped. */
  send(frame: Uint8Array, sent: () => void): void;
  /** Stops reading until {@linkcode RelayWire.resume}. */
  pause(): void;
  resume(): void;
  close(code: number, reason: string): void;
}

export interface RelayPorts {
  readonly clock: Clock;
  readonly randomBytes: RandomBytes;
  readonly meter: Meter;
  readonly limits: RelayLimits;
  /** Calls `callback` after `delayMs`. */
  after(delayMs: number, callback: () => void): void;
}

/** A relayed link, with the ends that have connected so far. */
interface RelayedLink {
  readonly roomId: RoomId;
  /** The address of the peer that requested it. */
  readonly address: string;
  readonly tickets: readonly [string, string];
  readonly wires: RelayWire[];
  heardAt: Instant;
  /** Summed over both directions. */
  waitingBytes: number;
}

/** Receives the events of one end's connection. */
export interface RelayEnd {
  received(frame: Uint8Array): void;
  closed(): void;
}

/** The backpressure state of one direction. */
interface Flow {
  /** Each frame counts as at least `relayFrameBytesMin`. */
  waitingBytes: number;
  /** Whether the room has used up its share of the rate. */
  isThrottled: boolean;
}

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

  /** The number of links, including those that still wait for an end. */
  get size(): number {
    return this.#links.size;
  }

  /**
   * Issues tickets for both ends of a link. Returns `undefined` if the room, the requesting address
   * or the server is at its limit. Other servers of a cluster find this one by the tickets'
   * `prefix`.
   */
  open(roomId: RoomId, address: string, prefix = ""): readonly [string, string] | undefined {
    const { limits, clock, randomBytes } = this.#ports;
    let ofRoom = 0;
    let ofAddress = 0;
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

  /** Whether `ticket` is valid and unused. */
  expects(ticket: string): boolean {
    return this.#tickets.has(ticket);
  }

  /**
   * Redeems `ticket` and attaches `wire` to its link. Returns `undefined` if the ticket is invalid.
   */
  enter(ticket: string, wire: RelayWire): RelayEnd | undefined {
    const link = this.#tickets.get(ticket);
    if (link === undefined) return undefined;
    this.#tickets.delete(ticket);
    link.wires.push(wire);
    link.heardAt = this.#ports.clock.now();
    if (link.wires.length === 2) {
      for (const each of link.wires) each.sendText(READY);
    }
    const flow: Flow = { waitingBytes: 0, isThrottled: false };
    return {
      received: (frame) => this.#forward(link, wire, flow, frame),
      closed: () => this.#close(link, CLOSE_CODE.goingAway, "The peer closed the connection"),
    };
  }

  /** Closes idle links and those that never connected. Call it periodically. */
  tick(): void {
    const { clock, limits } = this.#ports;
    for (const link of [...this.#links]) {
      const silentMs = msBetween(link.heardAt, clock.now());
      const isConnected = link.wires.length === 2;
      if (silentMs < (isConnected ? limits.relayIdleMs : limits.relayOpenMs)) continue;
      this.#close(
        link,
        CLOSE_CODE.policy,
        isConnected ? "The connection was idle for too long" : "The other peer did not connect",
      );
    }
  }

  /** Closes all links. */
  drain(): void {
    for (const link of [...this.#links]) {
      this.#close(link, CLOSE_CODE.goingAway, "The server is stopping");
    }
  }

  /** Forwards `frame`, and pauses the sender if the receiver or the room's rate cannot keep up. */
  #forward(link: RelayedLink, from: RelayWire, flow: Flow, frame: Uint8Array): void {
    const { clock, limits, meter, after } = this.#ports;
    const to = link.wires.find((wire) => wire !== from);
    if (to === undefined || !this.#links.has(link)) {
      return this.#close(link, CLOSE_CODE.policy, "Received data before both peers connected");
    }
    const now = clock.now();
    link.heardAt = now;
    meter.count({ kind: "link_relayed", bytes: frame.length });
    const bytes = Math.max(frame.length, limits.relayFrameBytesMin);
    const canRead = () => !flow.isThrottled && flow.waitingBytes <= limits.relayBufferedBytesMax;
    flow.waitingBytes += bytes;
    if (flow.waitingBytes > limits.relayWaitingBytesMax) {
      return this.#close(link, CLOSE_CODE.policy, "Too many frames at once");
    }
    this.#countWaiting(link, bytes);
    to.send(frame, () => {
      const couldRead = canRead();
      flow.waitingBytes -= bytes;
      this.#countWaiting(link, -bytes);
      if (!couldRead && canRead()) from.resume();
    });
    const costMin = limits.relayBytesPerSecond / limits.relayFramesPerSecond;
    const waitMs = this.#share.take(link.roomId, Math.max(frame.length, costMin), now);
    if (waitMs > 0 && !flow.isThrottled) {
      flow.isThrottled = true;
      after(waitMs, () => {
        flow.isThrottled = false;
        if (canRead()) from.resume();
      });
    }
    if (!canRead()) from.pause();
    while (this.#waitingBytes > limits.relayWaitingBytesTotalMax) this.#evict();
  }

  #countWaiting(link: RelayedLink, bytes: number): void {
    if (!this.#links.has(link)) return;
    link.waitingBytes += bytes;
    this.#waitingBytes += bytes;
  }

  /**
   * Closes the fullest link of the address with the most queued bytes. Size alone would not
   * identify an abuser, because an honest transfer fills its link too.
   */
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
