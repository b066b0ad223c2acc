/**
 * Which term one worker is in, and which it believes that others speak of (docs/design/mesh.md#elections). Knows nothing
 * of who leads in it.
 */

import { TERM_JUMP_MAX } from "../../protocol/signal/signal_message.ts";

/**
 * How far above the server's term one may be that others speak of: so far that an honest claim above it
 * is still granted. Higher: nearer to the server's own bound; lower: a mesh that is without the server
 * for years catches up with it step by step.
 */
const HEARSAY_JUMP_MAX = TERM_JUMP_MAX / 2;

/** The term of one worker. */
export class Term {
  #held = 0;
  /** The one that the server spoke of last. */
  #servers = 0;

  /** The highest that was seen and believed. */
  get held(): number {
    return this.#held;
  }

  /** Whether one may be true that a worker speaks of. One above ours may always be. */
  isCredible(term: number): boolean {
    return term <= Math.max(this.#held + 1, this.#servers + HEARSAY_JUMP_MAX);
  }

  /** A worker spoke of one. Gives whether it is ours from now on. */
  heard(term: number): boolean {
    if (term <= this.#held || !this.isCredible(term)) return false;
    this.#held = term;
    return true;
  }

  /**
   * The server spoke of its own, which from now on is credible. Gives whether ours begins anew there: it
   * was too far above the server's for any claim to be granted, so it was made up by a member that lies,
   * or the server, which forgets, was started anew after one had driven it up.
   */
  granted(term: number): boolean {
    this.#servers = term;
    if (this.#held <= term + TERM_JUMP_MAX) return false;
    this.#held = term;
    return true;
  }

  /** The one to claim. */
  next(): number {
    return ++this.#held;
  }
}
