/**
 * Creates and signs this worker's own changes, with a separate Automerge actor for each generation.
 */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { type Author, changeBytes } from "./author.ts";
import { OwnDocument, type RoomDraft } from "./automerge.ts";
import type { ChangeInfo } from "./change_info.ts";

/** The writer of one incarnation. Its generation never decreases, so it never reuses an actor. */
export class ChangeWriter {
  readonly #author: Author;
  /** Created on first use, since clients never write. */
  #document: OwnDocument | undefined;

  constructor(author: Author) {
    this.#author = author;
  }

  /**
   * Returns the change that `write` makes, if any. A higher `generation` starts from an empty
   * document.
   */
  write(generation: number, write: (draft: RoomDraft) => void): SignedChange | undefined {
    const document = this.#documentOf(generation);
    const chunk = document.change(write);
    if (chunk === undefined) return undefined;
    const { roomId, peerId, signer } = this.#author;
    return {
      author: peerId,
      incarnation: this.#actorNumber(document.generation),
      public_key: signer.publicKey,
      change: chunk.toBase64(),
      signature: signer.sign(changeBytes(roomId, chunk)),
    };
  }

  /**
   * Applies a change by another incarnation of this worker, to build on it. Returns whether it
   * succeeded.
   */
  adopt({ change }: SignedChange, { generation = 0, hash }: ChangeInfo): boolean {
    return this.#documentOf(generation).apply(Uint8Array.fromBase64(change), hash);
  }

  /** Frees the document. The writer must not be used again. */
  free(): void {
    this.#document?.free();
  }

  #documentOf(generation: number): OwnDocument {
    if (this.#document === undefined || this.#document.generation < generation) {
      const { peerId, signer } = this.#author;
      this.#document?.free();
      this.#document = new OwnDocument(
        signer.actorOf(peerId, this.#actorNumber(generation)),
        generation,
      );
    }
    return this.#document;
  }

  /**
   * Returns the `incarnation` to put in a change, from which every release derives the actor. Later
   * generations use a number that no real incarnation has: 52 bits of this incarnation's first
   * actor, plus the generation.
   */
  #actorNumber(generation: number): number {
    const { peerId, incarnation, signer } = this.#author;
    if (generation === 0) return incarnation;
    return parseInt(signer.actorOf(peerId, incarnation).slice(0, 13), 16) + generation;
  }
}
