/**
 * Verifies and stores equivocation proofs. A worker equivocates by signing two different changes
 * with the same actor and sequence number. The proof is self-contained, so it does not matter who
 * delivers it.
 */

import type { PeerId } from "../../base/id.ts";
import type { Equivocation } from "../../protocol/link/mesh_message.ts";
import type { Author } from "./author.ts";
import { verifyChange } from "./authenticity.ts";

/**
 * Maximum stored proofs. Higher: an attacker with many keys costs more memory. Beyond the limit, an
 * equivocator can make replicas disagree, but only about its own entry.
 */
export const EQUIVOCATORS_MAX = 64;

/**
 * Returns the requirement that `proof` fails in the room of `reader`, or `undefined` if it is
 * valid.
 */
export function equivocationProofError(
  [one, other]: Equivocation,
  reader: Author,
): string | undefined {
  if (one.author !== other.author) return "two changes by the same author";
  const first = verifyChange(one, reader);
  if (typeof first === "string") return first;
  const second = verifyChange(other, reader);
  if (typeof second === "string") return second;
  const { actor, seq, hash } = first;
  const isPair = actor === second.actor && seq === second.seq;
  return isPair && hash !== second.hash ? undefined : "two changes with the same sequence number";
}

/**
 * The proofs by author. A full set keeps the oldest, because evicted proofs would be gossiped again
 * forever.
 */
export class Equivocators {
  readonly #proofs = new Map<PeerId, Equivocation>();

  /** The proofs, in order of arrival. */
  get proofs(): readonly Equivocation[] {
    return [...this.#proofs.values()];
  }

  has(peerId: PeerId): boolean {
    return this.#proofs.has(peerId);
  }

  /** Stores a proof. Returns false if the author is known already or the set is full. */
  add(proof: Equivocation): boolean {
    const [{ author }] = proof;
    if (this.has(author) || this.#proofs.size >= EQUIVOCATORS_MAX) return false;
    this.#proofs.set(author, proof);
    return true;
  }
}
