/**
 * The documents of one room, one per author. No change depends on another author's, so every
 * replica can drop an equivocator without affecting the rest.
 */

import type { PeerId } from "../../base/id.ts";
import { HEADS_MAX } from "../../protocol/link/heartbeat.ts";
import type { Author } from "./author.ts";
import { AuthorDocument } from "./author_document.ts";
import { writingActor } from "./change_writer.ts";
import { isOvergrown } from "./state_limits.ts";

/**
 * Maximum heads advertised per author. An honest author has one, or one per concurrent incarnation.
 * Higher: a hostile author can crowd out the others' heads.
 */
const HEADS_PER_AUTHOR_MAX = 4;

/** The document of an author that has written nothing. */
const BLANK = new AuthorDocument(0);

export class RoomDocuments {
  readonly #owner: Author;
  /** Ordered by last write, oldest first. */
  readonly #written = new Map<PeerId, AuthorDocument>();
  #retired: ReadonlySet<PeerId> = new Set();
  #revision = 0;
  #heads: string[] | undefined;
  #advertisedHeads: string[] | undefined;

  /** @param owner The replica's owner, which writes to its own document. */
  constructor(owner: Author) {
    this.#owner = owner;
  }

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

  /** Authors whose history is near its limit. */
  get overgrown(): ReadonlySet<PeerId> {
    return new Set(this.#written.keys().filter((author) => isOvergrown(this.of(author).size)));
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

  /**
   * Runs `edit` on the author's document. A higher `generation` starts from an empty document, which
   * replaces the stored one only if `edit` adds a change.
   */
  edit<Result>(
    author: PeerId,
    generation: number,
    edit: (document: AuthorDocument) => Result,
  ): Result {
    const stored = this.#written.get(author);
    const isContinued = stored !== undefined && generation <= stored.generation;
    const document = isContinued ? stored : this.#create(author, generation);
    const { changes } = document.size;
    const result = edit(document);
    const isChanged = document.size.changes > changes;
    if (!isContinued) (isChanged ? stored : document)?.free();
    if (isChanged) {
      this.#written.delete(author);
      this.#written.set(author, document);
      this.#changed();
    }
    return result;
  }

  /** Drops and frees the author's document. */
  drop(author: PeerId): void {
    this.#written.get(author)?.free();
    this.#written.delete(author);
    this.#changed();
  }

  /** Frees the WebAssembly memory of all documents. */
  free(): void {
    for (const document of this.#written.values()) document.free();
  }

  #create(author: PeerId, generation: number): AuthorDocument {
    const actor = author === this.#owner.peerId ? writingActor(this.#owner, generation) : undefined;
    return new AuthorDocument(generation, actor);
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
