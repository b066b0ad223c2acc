/** Writes a worker's entry, queue rows and admin term to its Automerge document. */

import {
  currentJobSchema,
  metadataSchema,
  type Property,
  type WorkerEntry,
  workerEntrySchema,
} from "../../protocol/worker/worker.ts";
import { ADMIN_KEY, type AutomergeStore, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import { queueKey } from "./row_key.ts";
import { slotFields } from "./slot_fields.ts";

/** The values that replicas accept. A field of any other type fails the type check in `storedEntry`. */
type Stored = Property | StoredMap | undefined;
type StoredMap = { readonly [key: string]: Stored };

/** The large maps, of which a change carries only the keys that differ. Others are replaced whole. */
const UPDATED_BY_KEY = ["metadata", "properties"];

/** The write operations on this worker's document. */
export class RoomDraft {
  readonly #store: AutomergeStore;

  constructor(store: AutomergeStore) {
    this.#store = store;
  }

  /** Records that the author is admin in `term`. */
  nameAdmin(term: number): void {
    this.#put(ROOT_OBJECT, ADMIN_KEY, term);
  }

  /** Writes the author's queue row for a job, or deletes it if `row` is `undefined`. */
  writeRow(author: string, jobId: string, row: string | undefined): void {
    const key = queueKey(author, jobId);
    if (row !== undefined) this.#put(ROOT_OBJECT, key, row);
    else this.#store.delete(ROOT_OBJECT, key);
  }

  /** Overwrites the whole entry: after a restart, or to resolve entries of other incarnations. */
  replaceEntry(entry: WorkerEntry): void {
    this.#put(WORKERS_OBJECT, entry.peer_id, storedEntry(entry));
  }

  /** Writes only the fields that differ. `before` must be the stored entry, without conflicts. */
  updateEntry(before: WorkerEntry, after: WorkerEntry): void {
    const entry = this.#child(WORKERS_OBJECT, after.peer_id);
    this.#update(entry, storedEntry(before), storedEntry(after));
  }

  #update(object: string, before: StoredMap, after: StoredMap): void {
    // An object would also find inherited keys, such as `constructor`.
    const olds = new Map(Object.entries(before));
    const values = new Map(Object.entries(after));
    for (const key of new Set([...olds.keys(), ...values.keys()])) {
      const old = olds.get(key);
      const value = values.get(key);
      if (same(old, value)) continue;
      if (UPDATED_BY_KEY.includes(key) && isMap(old) && isMap(value)) {
        this.#update(this.#child(object, key), old, value);
      } else this.#put(object, key, value);
    }
  }

  #child(object: string, key: string): string {
    const found = this.#store.getWithType(object, key);
    if (found?.[0] !== "map") throw new Error(`${key} is not a map: ${String(found?.[0])}`);
    return found[1];
  }

  #put(object: string, key: string, value: Stored): void {
    if (value === undefined) return this.#store.delete(object, key);
    if (isMap(value)) return this.#update(this.#store.putObject(object, key, {}), {}, value);
    if (!Array.isArray(value)) return this.#store.put(object, key, value, datatypeOf(value));
    const list = this.#store.putObject(object, key, []);
    value.forEach((item, index) => this.#store.insert(list, index, item, datatypeOf(item)));
  }
}

/** The schemas supply the names of the fields, so that a new one is stored without a change here. */
function storedEntry({ slots, current_job: job, metadata, ...others }: WorkerEntry): StoredMap {
  return {
    ...fieldsOf(workerEntrySchema, others),
    current_job: job && fieldsOf(currentJobSchema, job),
    metadata: fieldsOf(metadataSchema, metadata),
    ...slotFields(slots),
  };
}

function fieldsOf({ shape }: { readonly shape: object }, value: StoredMap): StoredMap {
  return Object.fromEntries(Object.keys(shape).map((name) => [name, value[name]]));
}

function isMap(value: Stored): value is StoredMap {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * Stores strings as scalars, which take one operation. Collaborative text takes one per character.
 */
function datatypeOf(value: Exclude<Property, readonly unknown[]>) {
  if (value === null) return "null";
  if (typeof value === "string") return "str";
  if (typeof value === "boolean") return "boolean";
  // Automerge reads the largest safe `int` back as a bigint, which would invalidate the entry.
  return Number.isInteger(value) && Math.abs(value) < Number.MAX_SAFE_INTEGER ? "int" : "f64";
}

function same(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
