/** Writes a worker's entry, queue rows and admin term to its Automerge document. */

import type { CurrentJob, Property, WorkerEntry } from "../../protocol/worker/worker.ts";
import { ADMIN_KEY, type AutomergeStore, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import { queueKey } from "./row_key.ts";
import { changedSlotFields } from "./slot_fields.ts";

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
