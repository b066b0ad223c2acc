/**
 * What one author's document says now, folded from the operations of its changes. Knows nothing of who
 * may write what.
 *
 * Follows Automerge's rule for maps: a key holds every operation that no other names as its predecessor,
 * and the highest id wins. Lists are only ever written whole, so their items are in the order of their ids.
 */

import { ADMIN_KEY, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import { type ChangeFacts, type Operation, versionName } from "./change_facts.ts";
import { queueKey } from "./row_key.ts";

/** One generation of one author's document. */
export class AuthorDocument {
  /** How often the author's history was compacted before. */
  readonly generation: number;
  /** The life of the author that began this generation. */
  readonly #incarnation: number;
  /** The operations that hold, by object and id. */
  readonly #objects = new Map<string, Map<string, Operation>>();
  /** Replaced operations that were not held, as `<object> <id>`: a hostile author may still send them. */
  readonly #replaced = new Set<string>();
  /** The maps and lists that were read and have not changed since, and the object that each is in. */
  readonly #folded = new Map<string, { readonly value: unknown; readonly parent: string }>();
  #heads: readonly string[] = [];
  #changes = 0;

  /** An empty document for the generation that `first` begins. */
  constructor(first: Pick<ChangeFacts, "generation" | "operations">) {
    this.generation = first.generation ?? 0;
    this.#incarnation = Number(first.operations.find(({ key }) => key === "incarnation")?.value);
  }

  /** The versions that nothing here builds on, sorted. Equal heads mean equal documents. */
  get heads(): readonly string[] {
    return this.#heads;
  }

  /** How many changes it is made of. */
  get changes(): number {
    return this.#changes;
  }

  /** The term in which its author led last, as it says itself; 0 where it never did. */
  get adminTerm(): number {
    const term = this.#valuesAt(ROOT_OBJECT, ADMIN_KEY).at(-1);
    return typeof term === "number" ? term : 0;
  }

  /** Whether a change by that life of the author belongs to history that was compacted away. */
  supersedes({ generation }: ChangeFacts, incarnation: number): boolean {
    // A worker that was downgraded knows no generations, and writes on in the one that it finds.
    if (generation === undefined && incarnation > this.#incarnation) return false;
    return (generation ?? 0) < this.generation;
  }

  /** Applies a change, after all those that it builds on. */
  apply({ deps, hash, operations }: ChangeFacts): void {
    for (const operation of operations) {
      const { action, id, object, pred } = operation;
      this.#changed(object);
      const held = this.#objects.get(object) ?? new Map<string, Operation>();
      this.#objects.set(object, held);
      for (const replaced of pred) {
        if (!held.delete(replaced)) this.#replaced.add(`${object} ${replaced}`);
      }
      const isReplaced = this.#replaced.size > 0 && this.#replaced.has(`${object} ${id}`);
      if (action !== "del" && !isReplaced) held.set(id, operation);
    }
    const built = deps.map(versionName);
    this.#heads = [...this.#heads.filter((head) => !built.includes(head)), versionName(hash)]
      .sort();
    this.#changes++;
  }

  /** `author`'s entry, not yet checked: more than one where lives wrote without knowing of each other. */
  entriesOf(author: string): unknown[] {
    return this.#valuesAt(WORKERS_OBJECT, author);
  }

  /** `author`'s rows of the queue by job, not yet checked. */
  rowsOf(author: string): ReadonlyMap<string, unknown> {
    const prefix = queueKey(author, "");
    const rows = this.#winners(ROOT_OBJECT).filter(({ key }) => key.startsWith(prefix));
    return new Map(rows.map(({ key, value }) => [key.slice(prefix.length), value]));
  }

  #valuesAt(object: string, key: string): unknown[] {
    const held = [...this.#objects.get(object)?.values() ?? []].filter((one) => one.key === key);
    return held.sort(compareIds).map((operation) => this.#valueOf(operation));
  }

  #changed(object: string): void {
    const parent = this.#folded.get(object)?.parent;
    this.#folded.delete(object);
    if (parent !== undefined) this.#changed(parent);
  }

  /** The very same map or list for as long as nothing in it changes. */
  #valueOf(operation: Operation): unknown {
    const { action, id, object: parent, value } = operation;
    if (action === "set") return value;
    const folded = this.#folded.get(id) ?? { value: this.#fold(operation), parent };
    this.#folded.set(id, folded);
    return folded.value;
  }

  #fold({ action, id }: Operation): unknown {
    const fields = this.#winners(id);
    if (action === "makeList") return fields.sort(compareIds).map((item) => this.#valueOf(item));
    return Object.fromEntries(fields.map((field) => [field.key, this.#valueOf(field)]));
  }

  #winners(object: string): Operation[] {
    const winners = new Map<string, Operation>();
    for (const operation of this.#objects.get(object)?.values() ?? []) {
      const rival = winners.get(operation.key);
      if (rival === undefined || compareIds(rival, operation) < 0) {
        winners.set(operation.key, operation);
      }
    }
    return [...winners.values()];
  }
}

/** Lamport order: by counter, then by actor. */
function compareIds({ id: one }: Operation, { id: other }: Operation): number {
  return parseInt(one) - parseInt(other) || (one < other ? -1 : 1);
}
