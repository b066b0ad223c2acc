/** Holds one generation of one author's Automerge document, and reads the author's data from it. */

import { ADMIN_KEY } from "./automerge.ts";
import { AutomergeDocument } from "./automerge_document.ts";
import { type ChangeInfo, versionName } from "./change_info.ts";
import type { RoomDraft } from "./room_draft.ts";
import { queueKey } from "./row_key.ts";
import { type HistorySize, withChange } from "./state_limits.ts";

/**
 * The part of the room state that one worker writes. Call `free` before dropping it, because
 * Automerge keeps the document in WebAssembly memory.
 */
export class AuthorDocument {
  /** How many times the author's history has been compacted. */
  readonly generation: number;
  readonly #document: AutomergeDocument;
  /** The incarnation that started this generation. */
  #incarnation = NaN;
  #heads: readonly string[] = [];
  #size: HistorySize = { changes: 0, operations: 0, bytes: 0 };

  /** Creates an empty document. Only the author needs an `actor`, to write to it. */
  constructor(generation: number, actor?: string) {
    this.generation = generation;
    this.#document = new AutomergeDocument(actor);
  }

  /** The changes that no other depends on, sorted. Equal heads mean equal documents. */
  get heads(): readonly string[] {
    return this.#heads;
  }

  get size(): HistorySize {
    return this.#size;
  }

  /** The last term in which the author claims to have been admin, or 0. */
  get adminTerm(): number {
    const term = this.#document.rootValues().get(ADMIN_KEY);
    return typeof term === "number" ? term : 0;
  }

  /** Whether Automerge has failed to read it since its last change. It then counts as empty. */
  get isUnreadable(): boolean {
    return this.#document.isUnreadable;
  }

  /** Whether Automerge has panicked during a write, which is therefore missing. */
  get hasLostWrite(): boolean {
    return this.#document.hasLostWrite;
  }

  /** Whether a change by that incarnation belongs to history that has been compacted away. */
  supersedes({ layout: { generation } }: ChangeInfo, incarnation: number): boolean {
    // A downgraded worker knows nothing of generations, and continues the one that it finds.
    if (generation === undefined && incarnation > this.#incarnation) return false;
    return (generation ?? 0) < this.generation;
  }

  /** Merges a change whose dependencies have been merged. Returns false if Automerge fails. */
  merge(info: ChangeInfo): boolean {
    const isMerged = this.#document.merge(info);
    if (isMerged) this.#record(info);
    return isMerged;
  }

  /** Runs `write` and returns the resulting change, or `undefined` if nothing changed. */
  change(write: (draft: RoomDraft) => void): ChangeInfo | undefined {
    const info = this.#document.change(String(this.generation), write);
    if (info !== undefined) this.#record(info);
    return info;
  }

  /**
   * Returns the author's unvalidated entry. There are several if its incarnations wrote
   * concurrently.
   */
  entriesOf(author: string): unknown[] {
    return this.#document.entriesOf(author);
  }

  /** Returns the author's unvalidated queue rows, by job. */
  rowsOf(author: string): ReadonlyMap<string, unknown> {
    const prefix = queueKey(author, "");
    const rows = [...this.#document.rootValues()].filter(([key]) => key.startsWith(prefix));
    return new Map(rows.map(([key, value]) => [key.slice(prefix.length), value]));
  }

  free(): void {
    this.#document.free();
  }

  #record({ layout, operations }: ChangeInfo): void {
    if (this.#size.changes === 0) {
      this.#incarnation = Number(operations.find(({ key }) => key === "incarnation")?.value);
    }
    this.#size = withChange(this.#size, layout);
    this.#heads = this.#document.heads.map(versionName).sort();
  }
}
