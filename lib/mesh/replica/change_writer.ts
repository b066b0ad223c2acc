/** Makes and signs this worker's own changes. Knows under which actor each generation is written. */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { type Author, changeBytes } from "./author.ts";
import { OwnDocument, type RoomDraft } from "./automerge.ts";
import type { ChangeFacts } from "./change_facts.ts";

/** The writer of one life of a worker. Its generation never goes back, so it never reuses an actor. */
export class ChangeWriter {
  readonly #author: Author;
  /** Made at the first use: clients never write. */
  #document: OwnDocument | undefined;

  constructor(author: Author) {
    this.#author = author;
  }

  /** Gives the change that `write` makes, if any. A higher `generation` begins with an empty document. */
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

  /** Takes in what another life of this worker wrote, to build on it. Says whether it could. */
  adopt({ change }: SignedChange, { generation = 0, hash }: ChangeFacts): boolean {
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
   * Readers of every version derive the actor from the `incarnation` of a change. Later generations put a
   * number there that no life has: counted up from 52 bits of this life's first actor.
   */
  #actorNumber(generation: number): number {
    const { peerId, incarnation, signer } = this.#author;
    if (generation === 0) return incarnation;
    return parseInt(signer.actorOf(peerId, incarnation).slice(0, 13), 16) + generation;
  }
}
