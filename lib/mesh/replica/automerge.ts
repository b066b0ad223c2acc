/**
 * The only module that imports Automerge. It writes this worker's own document and decodes all
 * changes.
 */

import * as automerge from "@automerge/automerge/slim";
import type { CurrentJob, Property, WorkerEntry } from "../../protocol/worker/worker.ts";
import type { ChangeInfo } from "./change_info.ts";
import { queueKey } from "./row_key.ts";
import { changedSlotFields } from "./slot_fields.ts";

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

/** Decodes a change. Returns `undefined` unless `chunk` is a valid, uncompressed change. */
export function readChange(chunk: Uint8Array): ChangeInfo | undefined {
  // A compressed chunk (type 2 at byte 8) can inflate a thousandfold, so accept only type 1.
  if (chunk.length < 16 || chunk[8] !== 1) return undefined;
  try {
    const decoded = automerge.decodeChange(chunk);
    return {
      actor: decoded.actor,
      seq: decoded.seq,
      hash: decoded.hash ?? "",
      deps: decoded.deps,
      generation: /^\d{1,12}$/.test(decoded.message ?? "") ? Number(decoded.message) : undefined,
      startOp: decoded.startOp,
      operations: decoded.ops.map((operation, index) => ({
        id: `${decoded.startOp + index}@${decoded.actor}`,
        action: operation.action,
        object: operation.obj,
        key: operation.key ?? `${decoded.startOp + index}@${decoded.actor}`,
        value: operation.value,
        pred: operation.pred,
      })),
    };
  } catch {
    // Automerge throws on any malformed chunk.
    return undefined;
  }
}

/** Like {@linkcode readChange}, for the base64 form that peers send. */
export function decodeChange(text: string): ChangeInfo | undefined {
  return readChange(Uint8Array.fromBase64(text));
}

/** One generation of the document that this worker writes. */
export class OwnDocument {
  readonly generation: number;
  readonly #actor: string;
  #store: Store;

  /** Creates an empty document for `actor` (hexadecimal). Automerge must be initialized. */
  constructor(actor: string, generation: number) {
    this.generation = generation;
    this.#actor = actor;
    this.#store = blankStore().fork(actor);
  }

  /**
   * Applies a change by another incarnation of this worker, and returns whether it succeeded. It
   * works on a fork, because a well-formed but inconsistent change can panic Automerge and corrupt
   * the document.
   */
  apply(chunk: Uint8Array, hash: string): boolean {
    const copy = this.#store.fork(this.#actor);
    // Automerge also ignores some bad input silently, so check the heads.
    const isApplied = tryApply(copy, chunk) && copy.getHeads().includes(hash);
    (isApplied ? this.#store : copy).free();
    if (isApplied) this.#store = copy;
    return isApplied;
  }

  /** Runs `write` and returns the resulting change, or `undefined` if nothing changed. */
  change(write: (draft: RoomDraft) => void): Uint8Array | undefined {
    write(new RoomDraft(this.#store));
    // A time of 0 makes the hash depend only on the content, on every machine.
    if (this.#store.commit(String(this.generation), 0) === null) return undefined;
    return this.#store.getLastLocalChange() ?? undefined;
  }

  /** Frees the WebAssembly memory now. Garbage collection would wait for the event loop to turn. */
  free(): void {
    this.#store.free();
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

function tryApply(copy: Store, chunk: Uint8Array): boolean {
  try {
    copy.applyChanges([chunk]);
    return true;
  } catch {
    // Automerge panicked on an inconsistent change. The caller discards the fork.
    return false;
  }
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
