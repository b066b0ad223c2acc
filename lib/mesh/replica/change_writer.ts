/** Signs this worker's own changes, which have a separate Automerge actor for each generation. */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { type Author, changeBytes } from "./author.ts";

/** Returns the actor that writes a generation. Generations only increase, so none is reused. */
export function writingActor(author: Author, generation: number): string {
  return author.signer.actorOf(author.peerId, actorNumber(author, generation));
}

/** Signs a change that {@linkcode writingActor} has written. */
export function signChange(author: Author, generation: number, chunk: Uint8Array): SignedChange {
  const { roomId, peerId, signer } = author;
  return {
    author: peerId,
    incarnation: actorNumber(author, generation),
    public_key: signer.publicKey,
    change: chunk.toBase64(),
    signature: signer.sign(changeBytes(roomId, chunk)),
  };
}

/**
 * Returns the `incarnation` to put in a change, from which every release derives the actor. Later
 * generations use a number that no real incarnation has: 52 bits of this incarnation's first
 * actor, plus the generation.
 */
function actorNumber({ peerId, incarnation, signer }: Author, generation: number): number {
  if (generation === 0) return incarnation;
  return parseInt(signer.actorOf(peerId, incarnation).slice(0, 13), 16) + generation;
}
