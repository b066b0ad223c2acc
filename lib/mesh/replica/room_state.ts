/**
 * The room state as one worker holds it: an Automerge document for each worker, and the signed changes
 * that made them. Knows who may write what; knows nothing of links or of who lives.
 *
 * Invariants
 *  1. Every change in a document is signed by its author and carried by an actor of the author's.
 *  2. A change touches nothing but `workers/<author>`, the author's own rows, as of the queue
 *     (`queue/<author>/<job>`), and `admin_term`; it builds on its author's changes alone, and numbers its
 *     operations on from them.
 *  3. Whoever uses (actor, seq) twice with different content is left out, and all that it wrote.
 *  4. A refused change leaves the documents as they were.
 *  5. The log holds exactly the changes that are in the documents.
 *  6. Of each author only the highest generation is held (docs/design/mesh.md#compaction).
 */

import type { JobId, PeerId } from "../../base/id.ts";
import type { Equivocation, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { QueueRow } from "../../protocol/worker/queue_message.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";
import type { Author } from "./author.ts";
import { decodeChange, type RoomDraft } from "./automerge.ts";
import { type Acceptance, ChangeIntake } from "./change_intake.ts";
import { ChangeLog } from "./change_log.ts";
import { ChangeWriter } from "./change_writer.ts";
import { RoomDocuments } from "./room_documents.ts";
import { WorkerRecords } from "./worker_records.ts";

/** Changes after which a worker compacts its history. Higher: joining takes longer; lower: more snapshots. */
export const HISTORY_MAX = 16;
/** Rows in one change: they fit into it whatever they say. */
const ROWS_PER_CHANGE = 8;

/** One worker's replica of the room state. */
export class RoomState {
  readonly #author: Author;
  readonly #documents = new RoomDocuments();
  readonly #writer: ChangeWriter;
  readonly #log = new ChangeLog();
  readonly #intake: ChangeIntake;
  readonly #records: WorkerRecords;
  /** The own entry that was written last, and how it stood in the document then. */
  #settled: { readonly entry: WorkerEntry; readonly stored: WorkerEntry } | undefined;
  #laterLife: number | undefined;

  private constructor(author: Author) {
    this.#author = author;
    this.#writer = new ChangeWriter(author);
    this.#intake = new ChangeIntake(author, this.#log, this.#documents, this.#writer);
    this.#records = new WorkerRecords(this.#documents);
  }

  /** The state of a room that nobody has written to yet. Automerge must be initialised. */
  static create(author: Author): RoomState {
    return new RoomState(author);
  }

  /**
   * The state that {@linkcode RoomState.serialise} gave. Every change is checked anew.
   *
   * @throws {Error} Where a change is refused.
   */
  static deserialise(author: Author, changes: readonly SignedChange[]): RoomState {
    const state = RoomState.create(author);
    const [reason] = state.merge(changes).refused;
    if (reason !== undefined) throw new Error(`Cannot load the room state: ${reason}`);
    return state;
  }

  /** Every change, each after those it builds on. */
  serialise(): SignedChange[] {
    return this.lackedBy([]);
  }

  /** The entries that can be read, by peer id. */
  get entries(): ReadonlyMap<PeerId, WorkerEntry> {
    return this.#records.entries;
  }

  /** What workers have written down of the queue, by author and job; of nobody who has no row. */
  get rows(): ReadonlyMap<PeerId, ReadonlyMap<JobId, QueueRow>> {
    return this.#records.rows;
  }

  /** The versions that nothing builds on, sorted; without those of retired authors. */
  get heads(): string[] {
    return this.#documents.heads;
  }

  /** As many of them as a message may name. Whoever has these asks for no more than it needs. */
  get toldHeads(): string[] {
    return this.#documents.toldHeads;
  }

  /** The worker that led in the latest term, as each says itself; a hint, the admin is computed. */
  get adminHint(): PeerId | undefined {
    const named = [...this.#documents.authors].filter(([, { adminTerm }]) => adminTerm > 0);
    const [latest] = named.toSorted(([, one], [, other]) => other.adminTerm - one.adminTerm);
    return latest?.[0];
  }

  /** The proofs that workers lied, in the order in which they came. */
  get proofs(): readonly Equivocation[] {
    return this.#intake.proofs;
  }

  /** Whether there is a proof that it lied. */
  isLiar(peerId: PeerId): boolean {
    return this.#intake.isLiar(peerId);
  }

  /**
   * A life of this worker with a higher number, which lives now: it replaced an entry of ours, and so had
   * read it. One that was over before we began could not have, and nobody else has our key.
   */
  get laterLife(): number | undefined {
    return this.#laterLife;
  }

  /** Those whose entry has concurrent values now. */
  get contested(): ReadonlySet<PeerId> {
    return this.#records.contested;
  }

  /** Changes held, changes that wait for one they build on, and the number of the last operation. */
  get size(): { readonly changes: number; readonly waiting: number; readonly operations: number } {
    const { size: changes, waiting, reach: operations } = this.#log;
    return { changes, waiting, operations };
  }

  /** Writes this worker's own entry where it differs, and gives the change for the others. */
  update(entry: WorkerEntry): SignedChange | undefined {
    const before = this.entries.get(entry.peer_id);
    // Asked at every step, so the common case must not reach Automerge.
    if (this.#settled?.entry === entry && this.#settled.stored === before) return undefined;
    const change = this.#write((draft) => {
      // An entry of another life is replaced whole: nothing that it said holds any more.
      const isAlone = before?.incarnation === entry.incarnation &&
        !this.contested.has(entry.peer_id);
      if (isAlone) draft.updateEntry(before, entry);
      else draft.replaceEntry(entry);
    });
    const stored = this.entries.get(entry.peer_id);
    this.#settled = stored === undefined ? undefined : { entry, stored };
    return change;
  }

  /** Notes that this worker leads in `term`. */
  nameAdmin(term: number): SignedChange | undefined {
    if (this.adminHint === this.#author.peerId) return undefined;
    return this.#write((draft) => draft.nameAdmin(term));
  }

  /** Writes this worker's own rows of the queue, and takes away those that are `undefined`. */
  writeRows(rows: ReadonlyMap<JobId, QueueRow | undefined>): SignedChange[] {
    const { peerId } = this.#author;
    const batches = Map.groupBy(rows, (_, index) => Math.floor(index / ROWS_PER_CHANGE));
    return [...batches.values()].flatMap((batch) =>
      this.#write((draft) => {
        for (const [jobId, row] of batch) {
          draft.writeRow(peerId, jobId, row === undefined ? undefined : JSON.stringify(row));
        }
      }) ?? []
    );
  }

  /** Whether this worker's history has outgrown what a snapshot of it would take. */
  get isCompactable(): boolean {
    const rows = this.rows.get(this.#author.peerId)?.size ?? 0;
    return this.#own.changes > HISTORY_MAX + rows / ROWS_PER_CHANGE;
  }

  /** Replaces this worker's history by a snapshot of `entry` and its rows. Gives the changes, to be sent together. */
  compact(entry: WorkerEntry): SignedChange[] {
    const { adminTerm, generation } = this.#own;
    const rows = new Map(this.rows.get(entry.peer_id));
    const changes = [this.#write((draft) => {
      draft.replaceEntry(entry);
      if (adminTerm > 0) draft.nameAdmin(adminTerm);
    }, generation + 1)];
    changes.push(...this.writeRows(rows));
    return changes.filter((change) => change !== undefined);
  }

  /** Who has a document here, and its versions. */
  get authors(): ReadonlyMap<PeerId, { readonly heads: readonly string[] }> {
    return this.#documents.authors;
  }

  /** Grows whenever there is something else to pass on. */
  get revision(): number {
    return this.#documents.revision;
  }

  /** From now on the documents of exactly these authors are held, but neither named nor passed on. */
  retire(authors: ReadonlySet<PeerId>): void {
    this.#documents.retire(authors);
  }

  /** Forgets all that another author wrote. It is taken again if somebody sends it. */
  drop(author: PeerId): void {
    this.#intake.drop(author);
    this.#read();
  }

  /** Takes changes from another peer, in any order and any number of times. */
  merge(changes: readonly SignedChange[]): Acceptance {
    const { generation } = this.#own;
    const acceptance = this.#intake.merge(changes);
    // Another life's snapshot replaces our entry without having read it: no sign that that life goes on.
    if (this.#own.generation > generation) this.#settled = undefined;
    this.#read();
    return acceptance;
  }

  /** Takes a proof that a worker lied, and leaves out all that it wrote. */
  convict(proof: Equivocation): Acceptance {
    const acceptance = this.#intake.convict(proof);
    this.#read();
    return acceptance;
  }

  /** How many changes of each actor this replica holds. */
  get held(): Record<string, number> {
    return this.#log.held;
  }

  /**
   * What a peer lacks that has `heads` and, of each actor, `held` changes, and what it `wants` by name;
   * each change after those it builds on, at most `limit`.
   */
  lackedBy(
    heads: readonly string[],
    limit = Infinity,
    held: Readonly<Record<string, number>> = {},
    wants: readonly string[] = [],
  ): SignedChange[] {
    return this.#log.lackedBy(heads, limit, held, wants, this.#documents.retired);
  }

  /** Those of `heads` that this replica has not got. */
  lackedOf(heads: readonly string[]): string[] {
    return heads.filter((head) => !this.#log.knows(head));
  }

  /** Whether something stands in `heads` that this replica has not got. */
  lacks(heads: readonly string[]): boolean {
    return !heads.every((head) => this.#log.knows(head));
  }

  /** Frees the documents. The state must not be used again. */
  dispose(): void {
    this.#writer.free();
  }

  get #own() {
    return this.#documents.of(this.#author.peerId);
  }

  #write(
    write: (draft: RoomDraft) => void,
    generation = this.#own.generation,
  ): SignedChange | undefined {
    const change = this.#writer.write(generation, write);
    if (change === undefined) return undefined;
    const { decode = decodeChange } = this.#author;
    const facts = decode(change.change);
    if (facts === undefined) throw new Error("Automerge cannot read its own change");
    this.#intake.add(change, facts);
    this.#read();
    return change;
  }

  /** Reads the records of those who wrote. */
  #read(): void {
    const written = this.#intake.takeWritten();
    if (written.size === 0) return;
    const { peerId } = this.#author;
    const ownLives = this.#records.read(written).get(peerId);
    if (ownLives !== undefined) this.#judgeOwnLives(ownLives, this.entries.get(peerId));
  }

  #judgeOwnLives(lives: readonly WorkerEntry[], latest: WorkerEntry | undefined): void {
    const { incarnation } = this.#author;
    const isReplaced = this.#settled !== undefined &&
      !lives.some((life) => life.incarnation === incarnation);
    if (!isReplaced || latest === undefined || latest.incarnation < incarnation) return;
    this.#laterLife = latest.incarnation;
  }
}
