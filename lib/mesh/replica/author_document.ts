/**
 * Folds the operations of one author's changes into the document's current value.
 *
 * It follows Automerge's rule for maps: a key holds every operation that no other names as its
 * predecessor, and the highest ID wins. Lists are always written whole, so their items are in ID
 * order.
 */

import { ADMIN_KEY, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import { type ChangeInfo, type Operation, versionName } from "./change_info.ts";
import { queueKey } from "./row_key.ts";

/** One generation of one author's document. */
export class AuthorDocument {
  /** How many times the author's history has been compacted. */
  readonly generation: number;
  /** The incarnation that started this generation. */
  readonly #incarnation: number;
  /** The operations that have not been overwritten, by object and ID. */
  readonly #objects = new Map<string, Map<string, Operation>>();
  /**
   * Operations overwritten before they arrived, as `<object> <id>`. A hostile author may still send
   * them.
   */
  readonly #replaced = new Set<string>();
  /** Cache of folded maps and lists, with each one's parent for invalidation. */
  readonly #folded = new Map<string, { readonly value: unknown; readonly parent: string }>();
  #heads: readonly string[] = [];
  #changes = 0;

  /** Creates an empty document for the generation that `first` starts. */
  constructor(first: Pick<ChangeInfo, "generation" | "operations">) {
    this.generation = first.generation ?? 0;
    this.#incarnation = Number(first.operations.find(({ key }) => key === "incarnation")?.value);
  }

  /** The changes that no other depends on, sorted. Equal heads mean equal documents. */
  get heads(): readonly string[] {
    return this.#heads;
  }

  /** The number of changes applied. */
  get changes(): number {
    return this.#changes;
  }

  /** The last term in which the author claims to have been admin, or 0. */
  get adminTerm(): number {
    const term = this.#valuesAt(ROOT_OBJECT, ADMIN_KEY).at(-1);
    return typeof term === "number" ? term : 0;
  }

  /** Whether a change by that incarnation belongs to history that has been compacted away. */
  supersedes({ generation }: ChangeInfo, incarnation: number): boolean {
    // A downgraded worker knows nothing of generations, and continues the one that it finds.
    if (generation === undefined && incarnation > this.#incarnation) return false;
    return (generation ?? 0) < this.generation;
  }

  /** Applies a change. Its dependencies must have been applied already. */
  apply({ deps, hash, operations }: ChangeInfo): void {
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

  /**
   * Returns the author's unvalidated entry. There are several if its incarnations wrote
   * concurrently.
   */
  entriesOf(author: string): unknown[] {
    return this.#valuesAt(WORKERS_OBJECT, author);
  }

  /** Returns the author's unvalidated queue rows, by job. */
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

  /** Returns an operation's value. A map or list keeps its identity until its content changes. */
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
