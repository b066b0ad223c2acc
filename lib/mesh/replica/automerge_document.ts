/** Merges changes into an Automerge document, writes to it and reads it. */

import { type AutomergeStore, createStore, describeChange } from "./automerge.ts";
import type { ChangeInfo } from "./change_info.ts";
import { measureChange } from "./change_layout.ts";
import { RoomDraft } from "./room_draft.ts";
import { StoreReader } from "./store_reader.ts";

/** The actor of documents that are only merged into. */
const READER_ACTOR = "01";

/**
 * An Automerge document that survives a panic. A panic can leave the store half updated, so the
 * store is discarded, and rebuilt from the changes that it had merged before.
 */
export class AutomergeDocument {
  readonly #actor: string;
  readonly #chunks: Uint8Array[] = [];
  #store: AutomergeStore | undefined;
  #heads: readonly string[] = [];
  #isUnreadable = false;
  #hasLostWrite = false;
  readonly #reader = new StoreReader();

  /** Creates an empty document, to be written by `actor` (hexadecimal). */
  constructor(actor: string = READER_ACTOR) {
    this.#actor = actor;
  }

  /** The hashes of the changes that no other depends on. */
  get heads(): readonly string[] {
    return this.#heads;
  }

  /** Whether a read has failed since the last change. Reads then return nothing. */
  get isUnreadable(): boolean {
    return this.#isUnreadable;
  }

  /** Whether Automerge has panicked during a write, which is therefore missing. */
  get hasLostWrite(): boolean {
    return this.#hasLostWrite;
  }

  /** Merges a change. If Automerge fails, returns false and leaves the document as it was. */
  merge(info: ChangeInfo): boolean {
    const heads = this.#attempt((store) => {
      store.applyChanges([info.chunk]);
      return store.getHeads();
    });
    // Automerge skips some bad changes without an error.
    if (heads?.includes(info.hash) !== true) return false;
    this.#record(info, heads);
    return true;
  }

  /** Runs `write` and returns the resulting change, or `undefined` if nothing changed. */
  change(message: string, write: (draft: RoomDraft) => void): ChangeInfo | undefined {
    try {
      return this.#commit(message, write);
    } catch (error) {
      if (!(error instanceof Error && error.name === "PanicError")) throw error;
      this.free();
      this.#hasLostWrite = true;
      return undefined;
    }
  }

  #commit(message: string, write: (draft: RoomDraft) => void): ChangeInfo | undefined {
    const store = this.#open();
    write(new RoomDraft(store));
    // A time of 0 makes the hash depend only on the content, on every machine.
    if (store.commit(message, 0) === null) return undefined;
    const chunk = store.getLastLocalChange();
    const layout = chunk && measureChange(chunk);
    if (!chunk || !layout) throw new Error("Automerge has written a change in an unknown format");
    const info = describeChange(chunk, layout);
    this.#record(info, store.getHeads());
    return info;
  }

  /** Returns the values of the root map, without `workers`. */
  rootValues(): ReadonlyMap<string, unknown> {
    return this.#read((store) => this.#reader.rootValues(store)) ?? new Map();
  }

  /** Returns the author's entries that have not been overwritten, oldest first. */
  entriesOf(author: string): unknown[] {
    return this.#read((store) => this.#reader.entriesOf(store, author)) ?? [];
  }

  /** Frees the WebAssembly memory now. Garbage collection would wait for the event loop to turn. */
  free(): void {
    this.#store?.free();
    this.#store = undefined;
  }

  #record({ chunk, operations }: ChangeInfo, heads: readonly string[]): void {
    this.#chunks.push(chunk);
    this.#heads = heads;
    this.#reader.invalidate(operations);
    this.#isUnreadable = false;
  }

  #open(): AutomergeStore {
    if (this.#store === undefined) {
      this.#store = createStore(this.#actor);
      for (const chunk of this.#chunks) this.#store.applyChanges([chunk]);
    }
    return this.#store;
  }

  #attempt<Result>(use: (store: AutomergeStore) => Result): Result | undefined {
    try {
      return use(this.#open());
    } catch {
      // The callers report the failure.
      this.free();
      return undefined;
    }
  }

  #read<Result>(read: (store: AutomergeStore) => Result): Result | undefined {
    if (this.#chunks.length === 0 || this.#isUnreadable) return undefined;
    const result = this.#attempt(read);
    this.#isUnreadable = result === undefined;
    return result;
  }
}
