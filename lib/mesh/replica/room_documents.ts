/**
 * The documents of one room, one for each author: nobody's changes build on another's, so that a liar can
 * be left out of all replicas. Knows which is whose, not what may be in them.
 */

import type { PeerId } from "../../base/id.ts";
import { HEADS_TOLD_MAX } from "../../protocol/link/heartbeat.ts";
import { AuthorDocument } from "./author_document.ts";
import type { ChangeFacts } from "./change_facts.ts";

/**
 * Versions of one author that are told. It has one, or as many as it had lives that knew nothing of each
 * other. Higher: a liar that makes many leaves less room for the others'.
 */
const HEADS_PER_AUTHOR_MAX = 4;

/** The document of whoever has written nothing. */
const BLANK = new AuthorDocument({ generation: 0, operations: [] });

/** The documents of one room. */
export class RoomDocuments {
  /** Who wrote last comes last. */
  readonly #written = new Map<PeerId, AuthorDocument>();
  #retired: ReadonlySet<PeerId> = new Set();
  #revision = 0;
  #heads: string[] | undefined;
  #toldHeads: string[] | undefined;

  /** Grows whenever there is something else to pass on. */
  get revision(): number {
    return this.#revision;
  }

  /** The versions that nothing builds on, sorted; without those of retired authors. */
  get heads(): string[] {
    return this.#heads ??= this.#headsByRecency(Infinity).sort();
  }

  /** As many of them as a message may name: those of whoever wrote last, where there are more. */
  get toldHeads(): string[] {
    return this.#toldHeads ??= this.#headsByRecency(HEADS_PER_AUTHOR_MAX).slice(-HEADS_TOLD_MAX)
      .sort();
  }

  /** Who has written. */
  get authors(): ReadonlyMap<PeerId, AuthorDocument> {
    return this.#written;
  }

  /** Authors whose documents are held, but not passed on. */
  get retired(): ReadonlySet<PeerId> {
    return this.#retired;
  }

  /** From now on exactly these authors are retired. */
  retire(authors: ReadonlySet<PeerId>): void {
    if (authors.symmetricDifference(this.#retired).size === 0) return;
    this.#retired = authors;
    this.#changed();
  }

  /** What `author` has written. */
  of(author: PeerId): AuthorDocument {
    return this.#written.get(author) ?? BLANK;
  }

  /** Applies a change of `author`'s, after all those that it builds on. */
  apply(author: PeerId, facts: ChangeFacts): void {
    const document = this.#written.get(author) ?? new AuthorDocument(facts);
    document.apply(facts);
    this.#written.delete(author);
    this.#written.set(author, document);
    this.#changed();
  }

  /** Leaves out all that `author` wrote. */
  drop(author: PeerId): void {
    this.#written.delete(author);
    this.#changed();
  }

  #changed(): void {
    this.#revision++;
    this.#heads = this.#toldHeads = undefined;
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
