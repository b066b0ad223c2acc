/**
 * The signed changes behind a room state, by hash: which there are, which build on which, which still
 * wait. Knows nothing of what they say.
 */

import type { PeerId } from "../../base/id.ts";
import { HELD_ACTORS_MAX, type SignedChange } from "../../protocol/link/mesh_message.ts";
import { GENESIS_HASH, ROOT_OBJECT, WORKERS_OBJECT } from "./automerge.ts";
import { type ChangeFacts, versionName } from "./change_facts.ts";

/** Changes that may wait for one they build on. Higher: a member can make us hold more. */
const WAITING_MAX = 256;
/** The genesis has one operation. */
const GENESIS_REACH = 1;

interface Held {
  readonly change: SignedChange;
  readonly facts: ChangeFacts;
}

interface Placed extends Held {
  /** The highest counter of an operation in it and in all that it builds on. */
  readonly reach: number;
}

/** The signed changes of one room, in an order in which each follows those it builds on. */
export class ChangeLog {
  readonly #changes = new Map<string, Placed>();
  #reach = GENESIS_REACH;
  /** The hashes of changes by what their versions are called. */
  readonly #named = new Map<string, string>();
  /** What each signature is of. */
  readonly #signed = new Map<string, string>();
  /** How far below the root each object is that a change made. */
  readonly #depths = new Map<string, number>([[ROOT_OBJECT, 0], [WORKERS_OBJECT, 0]]);
  readonly #waiting = new Map<string, Held>();
  readonly #authors = new Map<string, PeerId>();
  /** Of each actor, the hashes of its changes by their numbers. */
  readonly #sequences = new Map<string, Map<number, string>>();

  /** Changes held, without the genesis. */
  get size(): number {
    return this.#changes.size;
  }

  /** Changes that wait for one they build on. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** The highest counter of an operation in any of them. */
  get reach(): number {
    return this.#reach;
  }

  /** Whether the change is held. */
  has(hash: string): boolean {
    return hash === GENESIS_HASH || this.#changes.has(hash);
  }

  /** Whether that very change is held: what is known needs no second look. */
  holds({ change, signature }: SignedChange): boolean {
    return this.#signed.get(signature) === change;
  }

  /** Whether the change that makes that version is held. */
  knows(version: string): boolean {
    return this.#named.has(version);
  }

  /** Whether all of them are held. */
  hasAll(hashes: readonly string[]): boolean {
    return hashes.every((hash) => this.has(hash));
  }

  /** The change with this actor and number, whatever it says. */
  at(actor: string, seq: number): SignedChange | undefined {
    const hash = this.#sequences.get(actor)?.get(seq);
    return hash === undefined ? undefined : this.#changes.get(hash)?.change;
  }

  /** Whether a change follows the last one of its actor, by its number and those of its operations. */
  isNext({ actor, seq, startOp }: ChangeFacts): boolean {
    const before = seq === 1 ? GENESIS_HASH : this.#sequences.get(actor)?.get(seq - 1);
    return before !== undefined && startOp > this.reachOf(before);
  }

  /** Whether a change that is held is `author`'s. Every document begins with the genesis, so that is, too. */
  isBy(hash: string, author: string): boolean {
    return hash === GENESIS_HASH || this.#changes.get(hash)?.change.author === author;
  }

  /** Whose actor it is, where a change by it is held. */
  authorOf(actor: string): PeerId | undefined {
    return this.#authors.get(actor);
  }

  /** The highest counter of an operation in that change and all that it builds on. */
  reachOf(hash: string): number {
    return this.#changes.get(hash)?.reach ?? GENESIS_REACH;
  }

  /** How far that object is below the workers' map; `undefined` where there is none. */
  depthOf(object: string): number | undefined {
    return this.#depths.get(object);
  }

  /** Adds a change that is in the document, or about to be, and all of whose ancestors are held. */
  add(change: SignedChange, facts: ChangeFacts): void {
    const { deps, operations, startOp } = facts;
    const last = startOp + operations.length - 1;
    const reach = Math.max(last, ...deps.map((hash) => this.reachOf(hash)));
    this.#changes.set(facts.hash, { change, facts, reach });
    this.#named.set(versionName(facts.hash), facts.hash);
    this.#signed.set(change.signature, change.change);
    this.#reach = Math.max(this.#reach, reach);
    for (const { action, id, object } of operations) {
      if (action.startsWith("make")) this.#depths.set(id, (this.#depths.get(object) ?? 0) + 1);
    }
    this.#authors.set(facts.actor, change.author);
    const sequences = this.#sequences.get(facts.actor) ?? new Map<number, string>();
    sequences.set(facts.seq, facts.hash);
    this.#sequences.set(facts.actor, sequences);
  }

  /** Forgets what `author` wrote before that generation. Nobody else's changes build on it. */
  drop(author: PeerId, generation: number): void {
    this.#reach = GENESIS_REACH;
    for (const [hash, { change, facts, reach }] of this.#changes) {
      if (change.author !== author) {
        this.#reach = Math.max(this.#reach, reach);
        continue;
      }
      this.#changes.delete(hash);
      this.#signed.delete(change.signature);
      this.#named.delete(versionName(hash));
      for (const { id } of facts.operations) this.#depths.delete(id);
    }
    for (const [hash, { change, facts }] of this.#waiting) {
      if (change.author === author && (facts.generation ?? 0) < generation) {
        this.#waiting.delete(hash);
      }
    }
    for (const [actor, owner] of this.#authors) {
      if (owner !== author) continue;
      this.#authors.delete(actor);
      this.#sequences.delete(actor);
    }
  }

  /** Keeps a change until those that it builds on are there; the oldest goes where too many wait. */
  hold(change: SignedChange, facts: ChangeFacts): void {
    if (this.#waiting.size >= WAITING_MAX) {
      const [oldest] = this.#waiting.keys();
      if (oldest !== undefined) this.#waiting.delete(oldest);
    }
    this.#waiting.set(facts.hash, { change, facts });
  }

  /** The waiting changes whose turn has come, which then no longer wait. */
  takeReady(): SignedChange[] {
    const ready = [...this.#waiting].filter(([, { facts }]) => this.hasAll(facts.deps));
    for (const [hash] of ready) this.#waiting.delete(hash);
    return ready.map(([, { change }]) => change);
  }

  /** How many changes of each actor are held; of the actors heard of last where there are too many. */
  get held(): Record<string, number> {
    const counts = [...this.#sequences].map(([actor, sequences]) =>
      [actor, sequences.size] as const
    );
    return Object.fromEntries(counts.slice(-HELD_ACTORS_MAX));
  }

  /**
   * What a peer lacks that has `heads` and what they build on, and the first `held` changes of each
   * actor, but for those that it `wants` by name; oldest first, at most `limit`. Heads unknown here are
   * ignored, and so are the `retired` authors.
   */
  lackedBy(
    heads: readonly string[],
    limit: number,
    held: Readonly<Record<string, number>>,
    wants: readonly string[],
    retired: ReadonlySet<PeerId>,
  ): SignedChange[] {
    const had = new Set<string>();
    const open = heads.flatMap((head) => this.#named.get(head) ?? []);
    for (let hash = open.pop(); hash !== undefined; hash = open.pop()) {
      if (had.has(hash)) continue;
      had.add(hash);
      open.push(...(this.#changes.get(hash)?.facts.deps ?? []));
    }
    const lacked: SignedChange[] = [];
    for (const [hash, { change, facts }] of this.#changes) {
      if (lacked.length >= limit) break;
      if (retired.has(change.author)) continue;
      const isLacked = !had.has(hash) && facts.seq > (held[facts.actor] ?? 0);
      if (isLacked || wants.includes(versionName(hash))) lacked.push(change);
    }
    return lacked;
  }
}
