/**
 * Stores the signed changes of a room state as a hash graph, and buffers those whose dependencies
 * are missing.
 */

import type { PeerId } from "../../base/id.ts";
import { HELD_ACTORS_MAX, type SignedChange } from "../../protocol/link/mesh_message.ts";
import { GENESIS_HASH } from "./automerge.ts";
import { type ChangeInfo, type Operation, versionName } from "./change_info.ts";

/** Maximum buffered changes. Higher: a member can cost us more memory. */
const WAITING_MAX = 256;
/** The genesis has one operation. */
const GENESIS_REACH = 1;

/** A buffered change. It is kept encoded, because its operations can take far more memory. */
interface Buffered {
  readonly change: SignedChange;
  readonly deps: readonly string[];
  readonly generation: number;
}

interface Placed {
  readonly change: SignedChange;
  readonly info: ChangeInfo;
  /** The highest operation counter in this change and its ancestors. */
  readonly reach: number;
}

/** The signed changes of one room, in causal order. */
export class ChangeLog {
  readonly #changes = new Map<string, Placed>();
  #reach = GENESIS_REACH;
  /** Full hashes by their short names (`versionName`). */
  readonly #named = new Map<string, string>();
  /** The chunk that each stored signature covers. */
  readonly #signed = new Map<string, string>();
  /** The change that holds each operation, by the operation's ID. */
  readonly #origins = new Map<string, ChangeInfo>();
  readonly #waiting = new Map<string, Buffered>();
  /** For each actor, its change hashes by sequence number. */
  readonly #sequences = new Map<string, Map<number, string>>();

  /** The number of stored changes, excluding the genesis. */
  get size(): number {
    return this.#changes.size;
  }

  /** The number of buffered changes. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** The highest operation counter in any stored change. */
  get reach(): number {
    return this.#reach;
  }

  has(hash: string): boolean {
    return hash === GENESIS_HASH || this.#changes.has(hash);
  }

  /** Whether this exact signed change is stored, so that verification can be skipped. */
  holds({ change, signature }: SignedChange): boolean {
    return this.#signed.get(signature) === change;
  }

  /** Whether the change with this short name is stored. */
  knows(version: string): boolean {
    return this.#named.has(version);
  }

  hasAll(hashes: readonly string[]): boolean {
    return hashes.every((hash) => this.has(hash));
  }

  /** Returns the stored change with this actor and sequence number. */
  at(actor: string, seq: number): SignedChange | undefined {
    const hash = this.#sequences.get(actor)?.get(seq);
    return hash === undefined ? undefined : this.#changes.get(hash)?.change;
  }

  /** Returns `hashes` and the hashes of all their stored ancestors. */
  withAncestors(hashes: readonly string[]): ReadonlySet<string> {
    const found = new Set(hashes);
    for (const hash of found) {
      for (const dependency of this.#changes.get(hash)?.info.deps ?? []) found.add(dependency);
    }
    return found;
  }

  /** Whether the actor's previous change is among the `ancestors` of this one. */
  isNext({ actor, seq }: ChangeInfo, ancestors: ReadonlySet<string>): boolean {
    const before = seq === 1 ? GENESIS_HASH : this.#sequences.get(actor)?.get(seq - 1);
    return before !== undefined && ancestors.has(before);
  }

  /** Whether a stored change is by `author`. The genesis counts as everyone's. */
  isBy(hash: string, author: string): boolean {
    return hash === GENESIS_HASH || this.#changes.get(hash)?.change.author === author;
  }

  /** Returns the highest operation counter in that change and its ancestors. */
  reachOf(hash: string): number {
    return this.#changes.get(hash)?.reach ?? GENESIS_REACH;
  }

  /** Returns the operation with that ID, if it belongs to one of the changes in `hashes`. */
  operationIn(hashes: ReadonlySet<string>, id: string): Operation | undefined {
    const origin = this.#origins.get(id);
    if (origin === undefined || !hashes.has(origin.hash)) return undefined;
    return origin.operations[parseInt(id) - origin.startOp];
  }

  /** Stores a validated change. All its ancestors must be stored. */
  add(change: SignedChange, info: ChangeInfo): void {
    const { deps, operations, startOp } = info;
    const last = startOp + operations.length - 1;
    const reach = Math.max(last, ...deps.map((hash) => this.reachOf(hash)));
    this.#changes.set(info.hash, { change, info, reach });
    this.#named.set(versionName(info.hash), info.hash);
    this.#signed.set(change.signature, change.change);
    this.#reach = Math.max(this.#reach, reach);
    for (const { id } of operations) this.#origins.set(id, info);
    this.#sequences.getOrInsert(info.actor, new Map()).set(info.seq, info.hash);
  }

  /**
   * Drops the stored changes of `author`, and its buffered ones before `generation`. No other
   * author depends on them.
   */
  drop(author: PeerId, generation: number): void {
    this.#reach = GENESIS_REACH;
    for (const [hash, { change, info, reach }] of this.#changes) {
      if (change.author !== author) {
        this.#reach = Math.max(this.#reach, reach);
        continue;
      }
      this.#changes.delete(hash);
      this.#signed.delete(change.signature);
      this.#named.delete(versionName(hash));
      this.#sequences.delete(info.actor);
      for (const { id } of info.operations) this.#origins.delete(id);
    }
    for (const [hash, buffered] of this.#waiting) {
      if (buffered.change.author === author && buffered.generation < generation) {
        this.#waiting.delete(hash);
      }
    }
  }

  /** Buffers a change until its dependencies arrive. A full buffer evicts the oldest. */
  buffer(change: SignedChange, { deps, hash, layout: { generation = 0 } }: ChangeInfo): void {
    if (this.#waiting.size >= WAITING_MAX) {
      const [oldest] = this.#waiting.keys();
      if (oldest !== undefined) this.#waiting.delete(oldest);
    }
    this.#waiting.set(hash, { change, deps, generation });
  }

  /** Removes and returns the buffered changes whose dependencies have arrived. */
  takeReady(): SignedChange[] {
    const ready = [...this.#waiting].filter(([, { deps }]) => this.hasAll(deps));
    for (const [hash] of ready) this.#waiting.delete(hash);
    return ready.map(([, { change }]) => change);
  }

  /** The version vector: stored changes per actor, limited to the most recently seen actors. */
  get held(): Record<string, number> {
    const counts = [...this.#sequences].map(([actor, sequences]) =>
      [actor, sequences.size] as const
    );
    return Object.fromEntries(counts.slice(-HELD_ACTORS_MAX));
  }

  /**
   * Returns up to `limit` changes that a peer lacks, oldest first. The peer has the ancestors of
   * `heads` and the first `held` changes of each actor, except those named in `wants`. Unknown
   * heads and `retired` authors are ignored. The changes of `overgrown` authors come last, since the
   * peer may refuse them every time, and would never get to those behind them.
   */
  lackedBy(
    heads: readonly string[],
    limit: number,
    held: Readonly<Record<string, number>>,
    wants: readonly string[],
    { overgrown, retired }: Readonly<Record<"overgrown" | "retired", ReadonlySet<PeerId>>>,
  ): SignedChange[] {
    const had = this.withAncestors(heads.flatMap((head) => this.#named.get(head) ?? []));
    const last: SignedChange[] = [];
    const lacked: SignedChange[] = [];
    for (const [hash, { change, info }] of this.#changes) {
      if (lacked.length >= limit) break;
      if (retired.has(change.author)) continue;
      const isLacked = !had.has(hash) && info.seq > (held[info.actor] ?? 0);
      if (!isLacked && !wants.includes(versionName(hash))) continue;
      (overgrown.has(change.author) ? last : lacked).push(change);
    }
    return [...lacked, ...last].slice(0, limit);
  }
}
