/**
 * Simulates reachability, latency, rates and addresses of named machines. Like TCP and SCTP, a path
 * buffers messages while it is blocked. Once the network has forgotten it, it drops them, and tells
 * neither end.
 */

import type { Random } from "../../../../lib/base/random.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";

/** A network fault. */
export interface Trouble {
  /** Whether messages in this direction are held back. */
  readonly blocks?: (from: string, to: string) => boolean;
  /** The extra latency in this direction. */
  readonly delayMs?: (from: string, to: string) => number;
  /** The rate of the line in this direction. */
  readonly bytesPerSecond?: (from: string, to: string) => number;
}

/** One direction of a link or socket. Messages arrive once and in order. */
export interface Path<Word> {
  /** @param content What it sends, whose size counts on a slow line. */
  send(word: Word, content?: object): void;
  /** Whether the network has forgotten it. */
  readonly isForgotten: boolean;
  /** Stops all delivery, including of messages in flight. */
  cut(): void;
}

/** What the protocols below a message add to it. */
const HEADER_BYTES = 80;

/** The network between all machines. */
export class Network {
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #latencyMs: number;
  readonly #troubles = new Set<Trouble>();
  readonly #blockedPaths = new Set<{ flush(): void }>();
  /** When the latest fault between two machines ended. */
  readonly #wrongAt = new Map<string, SimTime>();
  /** Each event that has made the network forget connections, as a test of their two ends. */
  readonly #lapses: ((one: string, other: string) => boolean)[] = [];
  readonly #addresses = new Map<string, number>();
  /** When each direction's line has sent all that it was given. */
  readonly #freeAt = new Map<string, SimTime>();

  constructor(timeline: Timeline, random: Random, latencyMs: number) {
    this.#timeline = timeline;
    this.#random = random;
    this.#latencyMs = latencyMs;
  }

  /** Starts a fault, and returns a function that ends it. */
  begin(trouble: Trouble, endpoints: readonly string[]): () => void {
    this.#troubles.add(trouble);
    return () => {
      if (!this.#troubles.delete(trouble)) return;
      this.#noteWrong((from, to) => isFelt(trouble, from, to), endpoints);
      for (const path of [...this.#blockedPaths]) path.flush();
    };
  }

  /** Whether any fault is in progress. */
  get isTroubled(): boolean {
    return this.#troubles.size > 0;
  }

  /** Silently ends the connections between some machines, as a firewall does. New ones work. */
  forget(isHit: (one: string, other: string) => boolean, endpoints: readonly string[]): void {
    this.#lapses.push(isHit);
    this.#noteWrong(isHit, endpoints);
  }

  /** Gives a machine a new address, which silently ends its connections. */
  changeAddress(name: string, endpoints: readonly string[]): void {
    this.#addresses.set(name, (this.#addresses.get(name) ?? 0) + 1);
    this.forget((one) => one === name, endpoints);
  }

  addressOf(name: string): string {
    return `${name}.${this.#addresses.get(name) ?? 0}`;
  }

  /** Notes a new connection. Returns a test of whether the network has forgotten it since. */
  track(one: string, other: string): () => boolean {
    let checked = this.#lapses.length;
    let isForgotten = false;
    return () => {
      for (; checked < this.#lapses.length; checked++) {
        const isHit = this.#lapses[checked];
        isForgotten ||= isHit !== undefined && (isHit(one, other) || isHit(other, one));
      }
      return isForgotten;
    };
  }

  bytesPerSecond(from: string, to: string): number {
    let rate = Infinity;
    for (const { bytesPerSecond } of this.#troubles) {
      rate = Math.min(rate, bytesPerSecond?.(from, to) ?? Infinity);
    }
    return rate;
  }

  /** Returns whether messages currently pass in this direction. */
  passes(from: string, to: string): boolean {
    for (const trouble of this.#troubles) if (trouble.blocks?.(from, to) === true) return false;
    return true;
  }

  passesBothWays(one: string, other: string): boolean {
    return this.passes(one, other) && this.passes(other, one);
  }

  /** Returns since when both directions have been free of faults, or `Infinity` if they are not. */
  fineSince(one: string, other: string): SimTime {
    for (const trouble of this.#troubles) {
      if (isFelt(trouble, one, other) || isFelt(trouble, other, one)) return Infinity;
    }
    const there = `${one}>${other}`;
    const back = `${other}>${one}`;
    return Math.max(this.#wrongAt.get(there) ?? 0, this.#wrongAt.get(back) ?? 0);
  }

  /** Draws the latency of one message. */
  latencyMs(from: string, to: string): number {
    let latencyMs = this.#latencyMs * (0.5 + this.#random.next());
    for (const trouble of this.#troubles) latencyMs += trouble.delayMs?.(from, to) ?? 0;
    return Math.round(latencyMs * 100) / 100;
  }

  /** Opens a one-way path between two machines. */
  path<Word>(from: string, to: string, arrive: (word: Word) => void): Path<Word> {
    const held: (readonly [word: Word, content: object])[] = [];
    const isForgotten = this.track(from, to);
    let cut = false;
    let lastAt: SimTime = 0;
    const post = (word: Word, content: object) => {
      if (isForgotten()) return;
      lastAt = Math.max(lastAt, this.#sentAt(from, to, content) + this.latencyMs(from, to));
      this.#timeline.at(lastAt, () => {
        if (!cut) arrive(word);
      });
    };
    const holder = {
      flush: () => {
        if (!this.passes(from, to)) return;
        this.#blockedPaths.delete(holder);
        for (const [word, content] of held.splice(0)) post(word, content);
      },
    };
    return {
      get isForgotten() {
        return isForgotten();
      },
      send: (word, content = {}) => {
        if (cut) return;
        if (this.passes(from, to)) return post(word, content);
        held.push([word, content]);
        this.#blockedPaths.add(holder);
      },
      cut: () => {
        cut = true;
        held.length = 0;
        this.#blockedPaths.delete(holder);
      },
    };
  }

  #noteWrong(isHit: (from: string, to: string) => boolean, endpoints: readonly string[]): void {
    for (const from of endpoints) {
      for (const to of endpoints) {
        const route = `${from}>${to}`;
        // A slow line still has to send what was queued on it.
        const endsAt = Math.max(this.#timeline.now, this.#freeAt.get(route) ?? 0);
        if (isHit(from, to)) this.#wrongAt.set(route, endsAt);
      }
    }
  }

  /** Queues a message on the line that all paths between two machines share. Returns when it is sent. */
  #sentAt(from: string, to: string, content: object): SimTime {
    const { now } = this.#timeline;
    const rate = this.bytesPerSecond(from, to);
    if (rate === Infinity) return now;
    const bytes = HEADER_BYTES + JSON.stringify(content).length;
    const line = `${from}>${to}`;
    const sentAt = Math.max(now, this.#freeAt.get(line) ?? 0) + Math.ceil(1_000 * bytes / rate);
    this.#freeAt.set(line, sentAt);
    return sentAt;
  }
}

function isFelt({ blocks, delayMs, bytesPerSecond }: Trouble, from: string, to: string): boolean {
  return blocks?.(from, to) === true || (delayMs?.(from, to) ?? 0) > 0 ||
    (bytesPerSecond?.(from, to) ?? Infinity) < Infinity;
}
