/**
 * Reads an Automerge store as plain values. It caches Automerge's answers until a change touches
 * their keys, because reading a whole entry costs almost as much as merging a change.
 */

import { type AutomergeStore, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import type { Operation } from "./change_info.ts";

/** An incarnation replaces all entries that it has seen, so only a forger has more than a few. */
const CONCURRENT_ENTRIES_MAX = 64;

/** A scalar, or the ID of a map or list, with its type. */
type TypedValue = ReturnType<AutomergeStore["getWithType"]>;

/** It serves one document, and must be told of all its changes. */
export class StoreReader {
  /** The keys of each map, by its ID. */
  readonly #keys = new Map<string, readonly string[]>();
  /** The values of each map, by its ID and key. */
  readonly #values = new Map<string, Map<string, TypedValue>>();
  /** The maps and lists inside entries, by ID. They keep their identity until one of them changes. */
  readonly #nested = new Map<string, unknown>();
  #entryIds: readonly string[] | undefined;
  #root: ReadonlyMap<string, unknown> | undefined;

  /** Forgets everything that these operations may have changed. */
  invalidate(operations: readonly Operation[]): void {
    for (const { action, key, object } of operations) {
      const wasPresent = this.#values.get(object)?.delete(key) === true;
      if (!wasPresent || action === "del") this.#keys.delete(object);
      if (object === ROOT_OBJECT) this.#root = undefined;
      if (object === WORKERS_OBJECT) this.#entryIds = undefined;
      if (this.#nested.has(object)) this.#nested.clear();
    }
  }

  /** Returns the values of the root map, without `workers`. */
  rootValues(store: AutomergeStore): ReadonlyMap<string, unknown> {
    return this.#root ??= new Map(
      this.#fields(store, ROOT_OBJECT).filter(([key]) => key !== "workers")
        .map(([key, value]) => [key, value?.[1]]),
    );
  }

  /** Returns the newest concurrent entries of the document's author. */
  entriesOf(store: AutomergeStore, author: string): unknown[] {
    this.#entryIds ??= store.getAll(WORKERS_OBJECT, author).slice(-CONCURRENT_ENTRIES_MAX)
      .map(([, id]) => String(id));
    return this.#entryIds.map((id) => this.#readMap(store, id));
  }

  #fields(store: AutomergeStore, id: string): (readonly [string, TypedValue])[] {
    const values = this.#values.getOrInsert(id, new Map());
    return this.#keys.getOrInsertComputed(id, () => store.keys(id))
      .map((key) => [key, values.getOrInsertComputed(key, () => store.getWithType(id, key))]);
  }

  #readMap(store: AutomergeStore, id: string): unknown {
    return Object.fromEntries(
      this.#fields(store, id).map(([key, value]) => [key, this.#readValue(store, value)]),
    );
  }

  #readValue(store: AutomergeStore, typed: TypedValue): unknown {
    if (typed?.[0] !== "map" && typed?.[0] !== "list") return typed?.[1];
    const [type, id] = typed;
    const value = this.#nested.get(id) ??
      (type === "map" ? this.#readMap(store, id) : readList(store, id));
    this.#nested.set(id, value);
    return value;
  }
}

function readList(store: AutomergeStore, id: string): unknown {
  return Array.from({ length: store.length(id) }, (_, index) => store.get(id, index));
}
