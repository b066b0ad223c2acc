/**
 * Proofs that workers have lied: of each, two changes that it signed under one actor and number, to tell
 * some this and others that. A proof convinces by itself, whoever brings it. Knows no document.
 */

import type { PeerId } from "../../base/id.ts";
import type { Equivocation } from "../../protocol/link/mesh_message.ts";
import type { Author } from "./author.ts";
import { openChange } from "./authenticity.ts";

/**
 * Workers of which a proof is kept. Higher: whoever makes up keys makes us hold more; lower: sooner it has
 * some whose own entries read differently here and there, which is all that one can do.
 */
export const LIARS_MAX = 64;

/** What is missing in `proof` for it to be one, for the room of `reader`; `undefined` where nothing is. */
export function flawIn([one, other]: Equivocation, reader: Author): string | undefined {
  if (one.author !== other.author) return "two changes by the same author";
  const first = openChange(one, reader);
  if (typeof first === "string") return first;
  const second = openChange(other, reader);
  if (typeof second === "string") return second;
  const { actor, seq, hash } = first;
  const isPair = actor === second.actor && seq === second.seq;
  return isPair && hash !== second.hash ? undefined : "two changes with the same sequence number";
}

/** The workers that were proven to lie. The first are kept: forgotten ones would be told of again for ever. */
export class Liars {
  readonly #proofs = new Map<PeerId, Equivocation>();

  /** The proofs, in the order in which they came. */
  get proofs(): readonly Equivocation[] {
    return [...this.#proofs.values()];
  }

  /** Whether there is a proof that it lied. */
  has(peerId: PeerId): boolean {
    return this.#proofs.has(peerId);
  }

  /** Keeps a proof. Gives whether it is news. */
  add(proof: Equivocation): boolean {
    const [{ author }] = proof;
    if (this.has(author) || this.#proofs.size >= LIARS_MAX) return false;
    this.#proofs.set(author, proof);
    return true;
  }
}
