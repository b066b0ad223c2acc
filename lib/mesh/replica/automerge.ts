/**
 * The door to Automerge: writes this worker's own document, and decodes everybody's changes. Knows the
 * traps of the library and the shape of the genesis, not who may write what.
 */

import * as automerge from "@automerge/automerge/slim";
import type { CurrentJob, Property, WorkerEntry } from "../../protocol/worker/worker.ts";
import type { ChangeFacts } from "./change_facts.ts";
import { queueKey } from "./row_key.ts";
import { changedSlotFields } from "./slot_fields.ts";

/** The actor of {@linkcode GENESIS}: nobody's. */
const GENESIS_ACTOR = "00";
/**
 * The first change of every document, the same bytes everywhere: documents that were born apart lose each
 * other's maps when merged. It makes the empty map `workers`.
 */
const GENESIS = "hW9Kg/5ib7kBIwABAAEBAAAABRUJNAFCAlYCcAJ/B3dvcmtlcnMBfwB/AH8A";
/** The hash of {@linkcode GENESIS}. */
export const GENESIS_HASH = "fe626fb9a480408a10540bf057724e469d6daf38226fdc76a9945a6e7242e0b5";
/** The object that {@linkcode GENESIS} made, by its only operation. */
export const WORKERS_OBJECT = `1@${GENESIS_ACTOR}`;
/** The document itself, and the name in it under which the term stands that its author led in last. */
export const ROOT_OBJECT = "_root";
export const ADMIN_KEY = "admin_term";
/**
 * The library's lower half. The upper one keeps all entries as JavaScript objects too, and lays them out
 * anew with every copy and every change, which takes ten times as long as the change itself.
 */
type Store = ReturnType<typeof automerge.getBackend>;

/**
 * Makes Automerge ready from its WebAssembly module. Once a process, before anything else here.
 *
 * @throws {Error} Where the module is not WebAssembly.
 */
export function initializeAutomerge(wasm: Uint8Array): Promise<void> {
  return automerge.initializeWasm(wasm);
}

/** What a change says of itself; `undefined` where `chunk` is no uncompressed change. */
export function readChange(chunk: Uint8Array): ChangeFacts | undefined {
  // A compressed chunk (type 2 at byte 8) can inflate a thousandfold: only type 1 is opened.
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
    // The library throws on any malformed chunk; to the caller that is one answer: not a change.
    return undefined;
  }
}

/** The same of a change in base64, as it travels. */
export function decodeChange(text: string): ChangeFacts | undefined {
  return readChange(Uint8Array.fromBase64(text));
}

/** One generation of the document that this worker writes. */
export class OwnDocument {
  readonly generation: number;
  readonly #actor: string;
  #store: Store;

  /** An empty document, written to by `actor` (hexadecimal). Automerge must be ready. */
  constructor(actor: string, generation: number) {
    this.generation = generation;
    this.#actor = actor;
    this.#store = blankStore().fork(actor);
  }

  /**
   * Applies a change by another life of this worker, and says whether the library took it. It is tried on
   * a copy: a well-formed, senseless change panics inside the library and ruins the document.
   */
  apply(chunk: Uint8Array, hash: string): boolean {
    const copy = this.#store.fork(this.#actor);
    // The library also swallows some bad input in silence.
    const took = takes(copy, chunk) && copy.getHeads().includes(hash);
    (took ? this.#store : copy).free();
    if (took) this.#store = copy;
    return took;
  }

  /** Writes to the document, and gives the chunk that others must apply; `undefined` if nothing differs. */
  change(write: (draft: RoomDraft) => void): Uint8Array | undefined {
    write(new RoomDraft(this.#store));
    // `time: 0` makes heads depend on what was written alone, on every machine.
    if (this.#store.commit(String(this.generation), 0) === null) return undefined;
    return this.#store.getLastLocalChange() ?? undefined;
  }

  /** Frees the memory now; left alone, WebAssembly memory waits for the event loop to turn. */
  free(): void {
    this.#store.free();
  }
}

let blank: Store | undefined;

/** The genesis alone, never written to. Forking it is twenty times as fast as making a new store. */
function blankStore(): Store {
  if (blank === undefined) {
    blank = automerge.getBackend(automerge.init({ actor: GENESIS_ACTOR }));
    blank.applyChanges([Uint8Array.fromBase64(GENESIS)]);
  }
  return blank;
}

function takes(copy: Store, chunk: Uint8Array): boolean {
  try {
    copy.applyChanges([chunk]);
    return true;
  } catch {
    // A panic of the library on a senseless change. The caller throws the copy away.
    return false;
  }
}

/** A document while it is being written to. Writes only what differs. */
export class RoomDraft {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Its author leads in `term`. */
  nameAdmin(term: number): void {
    this.#put(ROOT_OBJECT, ADMIN_KEY, term);
  }

  /** Writes `author`'s row of a job, a text, or takes it away. */
  writeRow(author: string, jobId: string, row: string | undefined): void {
    const key = queueKey(author, jobId);
    if (row !== undefined) this.#put(ROOT_OBJECT, key, row);
    else this.#store.delete(ROOT_OBJECT, key);
  }

  /** Writes the whole entry anew: after a restart, or where other lives' entries stand. */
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

  /** Writes what differs between `before`, the entry as it stands alone, and `after`. */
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

/** Text is stored as a word, one operation, where collaborative text takes one a character. */
function datatypeOf(value: Exclude<Property, readonly unknown[]>) {
  if (value === null) return "null";
  if (typeof value === "string") return "str";
  if (typeof value === "boolean") return "boolean";
  return Number.isSafeInteger(value) ? "int" : "f64";
}

function same(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
