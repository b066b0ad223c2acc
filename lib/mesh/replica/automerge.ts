/** The only module that imports Automerge, which writes, decodes and merges all changes. */

import * as automerge from "@automerge/automerge/slim";
import type { CurrentJob, Property, WorkerEntry } from "../../protocol/worker/worker.ts";
import type { ChangeInfo } from "./change_info.ts";
import { type ChangeLayout, measureChange } from "./change_layout.ts";
import { queueKey } from "./row_key.ts";
import { changedSlotFields } from "./slot_fields.ts";
import { boundedLayout } from "./state_limits.ts";

/** The actor of {@linkcode GENESIS}, which belongs to no worker. */
const GENESIS_ACTOR = "00";
/**
 * The first change of every document, which creates the empty `workers` map. It must be identical
 * everywhere: independently created maps would overwrite each other when merged.
 */
const GENESIS = "hW9Kg/5ib7kBIwABAAEBAAAABRUJNAFCAlYCcAJ/B3dvcmtlcnMBfwB/AH8A";
/** The hash of {@linkcode GENESIS}. */
export const GENESIS_HASH = "fe626fb9a480408a10540bf057724e469d6daf38226fdc76a9945a6e7242e0b5";
/** The ID of the `workers` map. */
export const WORKERS_OBJECT = `1@${GENESIS_ACTOR}`;
/** The document's root map. `ADMIN_KEY` in it holds the last term in which the author was admin. */
export const ROOT_OBJECT = "_root";
export const ADMIN_KEY = "admin_term";
/** The position before the first item of a list. */
export const LIST_HEAD = "_head";
/** The actor of documents that are only merged into. */
const READER_ACTOR = "01";
/**
 * Automerge's low-level backend. The high-level API also materializes every entry as JavaScript
 * objects on each copy and change, which takes ten times as long as the change itself.
 */
type Store = ReturnType<typeof automerge.getBackend>;

/**
 * Loads Automerge's WebAssembly module. Call it once per process, before anything else here.
 *
 * @throws {Error} If the module is not valid WebAssembly.
 */
export function initializeAutomerge(wasm: Uint8Array): Promise<void> {
  return automerge.initializeWasm(wasm);
}

/** Decodes a change. Returns `undefined` if it is malformed, or too large to decode. */
export function readChange(chunk: Uint8Array): ChangeInfo | undefined {
  const layout = boundedLayout(chunk);
  if (typeof layout === "string") return undefined;
  try {
    return describeChange(chunk, layout);
  } catch {
    // Automerge throws on any malformed chunk.
    return undefined;
  }
}

function describeChange(chunk: Uint8Array, layout: ChangeLayout): ChangeInfo {
  const { actor, deps, hash, ops, seq, startOp } = automerge.decodeChange(chunk);
  const operations = ops.map((operation, index) => ({
    id: `${startOp + index}@${actor}`,
    action: operation.action,
    object: operation.obj,
    // Automerge's types describe only operations on maps.
    key: operation.key ?? "",
    listPosition: "elemId" in operation ? String(operation.elemId) : undefined,
    isInsertion: "insert" in operation && operation.insert === true,
    value: operation.value,
    pred: operation.pred,
  }));
  return { chunk, layout, actor, seq, hash, deps, startOp, operations };
}

/** Like {@linkcode readChange}, for the base64 form that peers send. */
export function decodeChange(text: string): ChangeInfo | undefined {
  return readChange(Uint8Array.fromBase64(text));
}

/**
 * An Automerge document that survives a panic. A panic can leave the store half updated, so the
 * store is discarded, and rebuilt from the changes that it had merged before.
 */
export class AutomergeDocument {
  readonly #actor: string;
  readonly #chunks: Uint8Array[] = [];
  #store: Store | undefined;
  #heads: readonly string[] = [];
  #isUnreadable = false;
  #hasLostWrite = false;
  /** The nested maps and lists that have been read, by ID. Most changes touch none of them. */
  readonly #nested = new Map<string, unknown>();
  #root: ReadonlyMap<string, unknown> | undefined = new Map();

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
    return this.#root ??= new Map(
      this.#read((store) =>
        store.keys(ROOT_OBJECT).filter((key) => key !== "workers")
          .map((key) => [key, store.get(ROOT_OBJECT, key)] as const)
      ),
    );
  }

  /** Returns the newest `limit` maps that have been written to a key and not overwritten. */
  concurrentMaps(object: string, key: string, limit: number): unknown[] {
    return this.#read((store) =>
      store.getAll(object, key).slice(-limit).map(([, id]) => this.#readMap(store, String(id)))
    );
  }

  /** Frees the WebAssembly memory now. Garbage collection would wait for the event loop to turn. */
  free(): void {
    this.#store?.free();
    this.#store = undefined;
  }

  #record({ chunk, operations }: ChangeInfo, heads: readonly string[]): void {
    this.#chunks.push(chunk);
    this.#heads = heads;
    for (const { object } of operations) {
      if (object === ROOT_OBJECT || this.#isUnreadable) this.#root = undefined;
      if (this.#nested.has(object)) this.#nested.clear();
    }
    this.#isUnreadable = false;
  }

  #open(): Store {
    if (this.#store === undefined) {
      this.#store = blankStore().fork(this.#actor);
      for (const chunk of this.#chunks) this.#store.applyChanges([chunk]);
    }
    return this.#store;
  }

  #attempt<Result>(use: (store: Store) => Result): Result | undefined {
    try {
      return use(this.#open());
    } catch {
      // The callers report the failure.
      this.free();
      return undefined;
    }
  }

  #read<Item>(read: (store: Store) => Item[]): Item[] {
    if (this.#chunks.length === 0 || this.#isUnreadable) return [];
    const items = this.#attempt(read);
    this.#isUnreadable = items === undefined;
    return items ?? [];
  }

  #readMap(store: Store, id: string): unknown {
    return Object.fromEntries(store.keys(id).map((key) => [key, this.#readValue(store, id, key)]));
  }

  #readList(store: Store, id: string): unknown {
    return Array.from({ length: store.length(id) }, (_, index) => store.get(id, index));
  }

  #readValue(store: Store, object: string, key: string): unknown {
    const found = store.getWithType(object, key);
    if (found?.[0] !== "map" && found?.[0] !== "list") return found?.[1];
    const [type, id] = found;
    const value = this.#nested.get(id) ??
      (type === "map" ? this.#readMap(store, id) : this.#readList(store, id));
    this.#nested.set(id, value);
    return value;
  }
}

let blank: Store | undefined;

/**
 * Returns a shared store with only the genesis. Forking it is twenty times as fast as creating a
 * store.
 */
function blankStore(): Store {
  if (blank === undefined) {
    blank = automerge.getBackend(automerge.init({ actor: GENESIS_ACTOR }));
    blank.applyChanges([Uint8Array.fromBase64(GENESIS)]);
  }
  return blank;
}

/** The write operations on this worker's document. */
export class RoomDraft {
  readonly #store: Store;

  constructor(store: Store) {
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
  replaceEntry({ peer_id, incarnation, status, current_job, metadata, slots }: WorkerEntry): void {
    const entry = this.#store.putObject(WORKERS_OBJECT, peer_id, {});
    this.#put(entry, "peer_id", peer_id);
    this.#put(entry, "incarnation", incarnation);
    this.#put(entry, "status", status);
    this.#putJob(entry, current_job);
    for (const [field, text] of changedSlotFields([], slots)) this.#put(entry, field, text);
    const described = this.#store.putObject(entry, "metadata", {});
    this.#put(described, "tags", metadata.tags);
    const properties = this.#store.putObject(described, "properties", {});
    for (const [name, value] of Object.entries(metadata.properties)) {
      this.#put(properties, name, value);
    }
  }

  /** Writes only the fields that differ. `before` must be the stored entry, without conflicts. */
  updateEntry(before: WorkerEntry, after: WorkerEntry): void {
    const entry = this.#child(WORKERS_OBJECT, after.peer_id);
    if (before.status !== after.status) this.#put(entry, "status", after.status);
    if (!same(before.current_job, after.current_job)) this.#putJob(entry, after.current_job);
    for (const [field, text] of changedSlotFields(before.slots, after.slots)) {
      this.#put(entry, field, text);
    }
    if (same(before.metadata, after.metadata)) return;
    const metadata = this.#child(entry, "metadata");
    const properties = this.#child(metadata, "properties");
    if (!same(before.metadata.tags, after.metadata.tags)) {
      this.#put(metadata, "tags", after.metadata.tags);
    }
    const names = new Set([
      ...Object.keys(before.metadata.properties),
      ...Object.keys(after.metadata.properties),
    ]);
    for (const name of names) {
      const value = after.metadata.properties[name];
      if (same(before.metadata.properties[name], value)) continue;
      this.#put(properties, name, value);
    }
  }

  #child(object: string, key: string): string {
    const found = this.#store.getWithType(object, key);
    if (found?.[0] !== "map") throw new Error(`${key} is not a map: ${String(found?.[0])}`);
    return found[1];
  }

  #putJob(entry: string, job: CurrentJob | null): void {
    if (job === null) return this.#put(entry, "current_job", null);
    const stored = this.#store.putObject(entry, "current_job", {});
    this.#put(stored, "job_id", job.job_id);
    this.#put(stored, "client_id", job.client_id);
    if (job.pass === undefined) return;
    const pass = this.#store.putObject(stored, "pass", {});
    for (const [name, value] of Object.entries(job.pass)) this.#put(pass, name, value);
  }

  #put(object: string, key: string, value: Property | undefined): void {
    if (value === undefined) return this.#store.delete(object, key);
    if (!Array.isArray(value)) return this.#store.put(object, key, value, datatypeOf(value));
    const list = this.#store.putObject(object, key, []);
    value.forEach((item, index) => this.#store.insert(list, index, item, datatypeOf(item)));
  }
}

/**
 * Stores strings as scalars, which take one operation. Collaborative text takes one per character.
 */
function datatypeOf(value: Exclude<Property, readonly unknown[]>) {
  if (value === null) return "null";
  if (typeof value === "string") return "str";
  if (typeof value === "boolean") return "boolean";
  return Number.isSafeInteger(value) ? "int" : "f64";
}

function same(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
