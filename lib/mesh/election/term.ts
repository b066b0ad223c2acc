/**
 * Tracks the current term, and bounds the terms accepted from other workers
 * (docs/dev/mesh.md#elections).
 */

import { TERM_JUMP_MAX } from "../../protocol/signal/signal_message.ts";

/**
 * How far above the server's term a gossiped term may be. Half of the server's limit ensures that
 * an honest claim above it is still granted. Higher: closer to that limit; lower: a mesh that ran
 * for years without the server catches up one term at a time.
 */
const GOSSIP_JUMP_MAX = TERM_JUMP_MAX / 2;

export class Term {
  #held = 0;
  /** The server's latest term. */
  #serverTerm = 0;

  /** The highest credible term seen. */
  get held(): number {
    return this.#held;
  }

  /** Whether a term reported by a worker is plausible. The successor of ours always is. */
  isCredible(term: number): boolean {
    return term <= Math.max(this.#held + 1, this.#serverTerm + GOSSIP_JUMP_MAX);
  }

  /** Adopts a worker's term if it is higher and credible. Returns whether it did. */
  onPeerTerm(term: number): boolean {
    if (term <= this.#held || !this.isCredible(term)) return false;
    this.#held = term;
    return true;
  }

  /**
   * Records the server's term. Resets ours to it, and returns true, if ours is too far above it for
   * any claim to be granted. That happens only if a hostile member invented our term, or drove it
   * up before the server restarted and forgot it.
   */
  onServerTerm(term: number): boolean {
    this.#serverTerm = term;
    if (this.#held <= term + TERM_JUMP_MAX) return false;
    this.#held = term;
    return true;
  }

  /** Advances to the next term, for a claim. */
  next(): number {
    return ++this.#held;
  }
}
