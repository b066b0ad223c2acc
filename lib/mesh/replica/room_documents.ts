/**
 * The documents of one room, one per author. No change depends on another author's, so every
 * replica can drop an equivocator without affecting the rest.
 */

import type { PeerId } from "../../base/id.ts";
import { HEADS_MAX } from "../../protocol/link/heartbeat.ts";
import { AuthorDocument } from "./author_document.ts";
import type { ChangeInfo } from "./change_info.ts";

/**
 * Maximum heads advertised per author. An honest author has one, or one per concurrent incarnation.
 * Higher: a hostile author can crowd out the others' heads.
 */
const HEADS_PER_AUTHOR_MAX = 4;

/** The document of an author that has written nothing. */
const BLANK = new AuthorDocument({ generation: 0, operations: [] });

export class RoomDocuments {
  /** Ordered by last write, oldest first. */
  readonly #written = new Map<PeerId, AuthorDocument>();
  #retired: ReadonlySet<PeerId> = new Set();
  #revision = 0;
  #heads: string[] | undefined;
  #advertisedHeads: string[] | undefined;

  /** Increases whenever the state to forward changes. */
  get revision(): number {
    return this.#revision;
  }

  /** The heads of all documents, sorted, excluding retired authors. */
  get heads(): string[] {
    return this.#heads ??= this.#headsByRecency(Infinity).sort();
  }

  /** The heads to put in a message. If there are too many, those of the most recent writers. */
  get advertisedHeads(): string[] {
    return this.#advertisedHeads ??= this.#headsByRecency(HEADS_PER_AUTHOR_MAX).slice(-HEADS_MAX)
      .sort();
  }

  /** The documents by author. */
  get authors(): ReadonlyMap<PeerId, AuthorDocument> {
    return this.#written;
  }

  /** Authors whose documents are stored but not forwarded. */
  get retired(): ReadonlySet<PeerId> {
    return this.#retired;
  }

  /** Replaces the set of retired authors. */
  retire(authors: ReadonlySet<PeerId>): void {
    if (authors.symmetricDifference(this.#retired).size === 0) return;
    this.#retired = authors;
    this.#changed();
  }

  /** Returns the author's document, which is empty if it has written nothing. */
  of(author: PeerId): AuthorDocument {
    return this.#written.get(author) ?? BLANK;
  }

  /** Applies a change. Its dependencies must have been applied already. */
  apply(author: PeerId, info: ChangeInfo): void {
    const document = this.#written.get(author) ?? new AuthorDocument(info);
    document.apply(info);
    this.#written.delete(author);
    this.#written.set(author, document);
    this.#changed();
  }

  /** Drops the author's document. */
  drop(author: PeerId): void {
    this.#written.delete(author);
    this.#changed();
  }

  #changed(): void {
    this.#revision++;
    this.#heads = this.#advertisedHeads = undefined;
  }

  #headsByRecency(perAuthorMax: number): string[] {
    const all: string[] = [];
    for (const [author, { heads }] of this.#written) {
      if (this.#retired.has(author)) continue;
      for (const head of heads.slice(0, perAuthorMax)) all.push(head);
    }
    return all;
  }
}
