/**
 * Simulates reachability and latency between named machines. Like TCP and SCTP, a path loses
 * nothing: it buffers messages while it is blocked.
 */

import type { Random } from "../../../../lib/base/random.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";

/** A network fault. */
export interface Trouble {
  /** Whether messages in this direction are held back. */
  readonly blocks?: (from: string, to: string) => boolean;
  /** The extra latency in this direction. */
  readonly delayMs?: (from: string, to: string) => number;
}

/** One direction of a link or socket. Messages arrive once and in order. */
export interface Path<Word> {
  send(word: Word): void;
  /** Stops all delivery, including of messages in flight. */
  cut(): void;
}

/** The network between all machines. */
export class Network {
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #latencyMs: number;
  readonly #troubles = new Set<Trouble>();
  readonly #blockedPaths = new Set<{ flush(): void }>();
  /** When the latest fault between two machines ended. */
  readonly #wrongAt = new Map<string, SimTime>();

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
      for (const from of endpoints) {
        for (const to of endpoints) {
          const felt = trouble.blocks?.(from, to) === true ||
            (trouble.delayMs?.(from, to) ?? 0) > 0;
          if (felt) this.#wrongAt.set(`${from}>${to}`, this.#timeline.now);
        }
      }
      for (const path of [...this.#blockedPaths]) path.flush();
    };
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
      for (const [from, to] of [[one, other], [other, one]] as const) {
        if (trouble.blocks?.(from, to) === true) return Infinity;
        if ((trouble.delayMs?.(from, to) ?? 0) > 0) return Infinity;
      }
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
    const held: Word[] = [];
    let cut = false;
    let lastAt: SimTime = 0;
    const post = (word: Word) => {
      lastAt = Math.max(lastAt, this.#timeline.now + this.latencyMs(from, to));
      this.#timeline.at(lastAt, () => {
        if (!cut) arrive(word);
      });
    };
    const holder = {
      flush: () => {
        if (!this.passes(from, to)) return;
        this.#blockedPaths.delete(holder);
        for (const word of held.splice(0)) post(word);
      },
    };
    return {
      send: (word) => {
        if (cut) return;
        if (this.passes(from, to)) return post(word);
        held.push(word);
        this.#blockedPaths.add(holder);
      },
      cut: () => {
        cut = true;
        held.length = 0;
        this.#blockedPaths.delete(holder);
      },
    };
  }
}
