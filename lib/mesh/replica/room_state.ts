/**
 * One replica of the room state: an Automerge document per worker, and the signed changes behind
 * them. `state_sync.ts` exchanges changes with peers, and `change_intake.ts` validates them.
 *
 * Invariants:
 * 1. Every change in a document is signed by its author, and uses one of the author's actors.
 * 2. A change touches only `workers/<author>`, the author's own rows (such as
 *    `queue/<author>/<job>`) and `admin_term`. It depends only on its author's changes, and
 *    continues their operation counters.
 * 3. An author that signs two different changes with one (actor, seq) has equivocated. It is
 *    banned, and everything that it wrote is dropped.
 * 4. A rejected change leaves the documents unchanged.
 * 5. The log holds exactly the changes that are in the documents.
 * 6. Only each author's highest generation is stored (docs/dev/mesh.md#compaction), up to
 *    the limits in `state_limits.ts`.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import type { Equivocation, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { QueueRow } from "../../protocol/worker/queue_message.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";
import type { Author } from "./author.ts";
import { type Acceptance, ChangeIntake } from "./change_intake.ts";
import { ChangeLog } from "./change_log.ts";
import { RoomDocuments } from "./room_documents.ts";
import type { RoomDraft } from "./room_draft.ts";
import { isOvergrown } from "./state_limits.ts";
import { WorkerRecords } from "./worker_records.ts";

/** Changes after which a worker compacts its history. Higher: joining takes longer; lower: more snapshots. */
export const HISTORY_MAX = 16;
/** Rows per change, few enough to fit the size limit at their maximum length. */
const ROWS_PER_CHANGE = 8;

export class RoomState {
  readonly #author: Author;
  readonly #documents: RoomDocuments;
  readonly #log = new ChangeLog();
  readonly #intake: ChangeIntake;
  readonly #records: WorkerRecords;
  /** The last entry passed to `update`, and the stored entry that resulted. */
  #settled: { readonly entry: WorkerEntry; readonly stored: WorkerEntry } | undefined;
  #newerIncarnation: number | undefined;

  private constructor(author: Author) {
    this.#author = author;
    this.#documents = new RoomDocuments(author);
    this.#intake = new ChangeIntake(author, this.#log, this.#documents);
    this.#records = new WorkerRecords(this.#documents);
  }

  /** Creates an empty replica. Automerge must be initialized. */
  static create(author: Author): RoomState {
    return new RoomState(author);
  }

  /**
   * Restores a replica from {@linkcode RoomState.serialise}, validating every change again.
   *
   * @throws {Error} If a change is rejected.
   */
  static deserialise(author: Author, changes: readonly SignedChange[]): RoomState {
    const state = RoomState.create(author);
    const [reason] = changes.flatMap((change) => state.merge([change]).refused);
    if (reason === undefined) return state;
    state.dispose();
    throw new Error(`Cannot load the room state: ${reason}`);
  }

  /** Returns all changes in causal order. */
  serialise(): SignedChange[] {
    return this.lackedBy([]);
  }

  /** The valid entries, by peer ID. */
  get entries(): ReadonlyMap<PeerId, WorkerEntry> {
    return this.#records.entries;
  }

  /** The queue rows by author and job. Authors without rows are omitted. */
  get rows(): ReadonlyMap<PeerId, ReadonlyMap<JobId, QueueRow>> {
    return this.#records.rows;
  }

  /** The heads of all documents, sorted, excluding retired authors. */
  get heads(): string[] {
    return this.#documents.heads;
  }

  /** The heads to put in a message, within the message limit. */
  get advertisedHeads(): string[] {
    return this.#documents.advertisedHeads;
  }

  /** The worker that claims the highest admin term. This is only a hint: the election decides. */
  get adminHint(): PeerId | undefined {
    const named = [...this.#documents.authors].filter(([, { adminTerm }]) => adminTerm > 0);
    const [latest] = named.toSorted(([, one], [, other]) => other.adminTerm - one.adminTerm);
    return latest?.[0];
  }

  /** The equivocation proofs, in order of arrival. */
  get proofs(): readonly Equivocation[] {
    return this.#intake.proofs;
  }

  /** Whether there is proof that the worker has equivocated. */
  hasEquivocated(peerId: PeerId): boolean {
    return this.#intake.hasEquivocated(peerId);
  }

  /**
   * A higher incarnation of this worker that is running now, if any. It overwrote an entry of ours,
   * so it must have read it. A process that ended before we started could not have, and nobody else
   * has our key.
   */
  get newerIncarnation(): number | undefined {
    return this.#newerIncarnation;
  }

  /** The workers whose entries currently have concurrent values. */
  get contested(): ReadonlySet<PeerId> {
    return this.#records.contested;
  }

  /** The numbers of stored and buffered changes, and the highest operation counter. */
  get size(): { readonly changes: number; readonly waiting: number; readonly operations: number } {
    const { size: changes, waiting, reach: operations } = this.#log;
    return { changes, waiting, operations };
  }

  /** Writes this worker's entry if it differs, and returns the change to broadcast. */
  update(entry: WorkerEntry): SignedChange | undefined {
    const before = this.entries.get(entry.peer_id);
    // This runs on every step, so the common case must not call Automerge.
    if (this.#settled?.entry === entry && this.#settled.stored === before) return undefined;
    const change = this.#write((draft) => {
      // Another incarnation's entry is replaced whole, since none of it still applies.
      const isAlone = before?.incarnation === entry.incarnation &&
        !this.contested.has(entry.peer_id);
      if (isAlone) draft.updateEntry(before, entry);
      else draft.replaceEntry(entry);
    });
    const stored = this.entries.get(entry.peer_id);
    this.#settled = stored === undefined ? undefined : { entry, stored };
    return change;
  }

  /** Records that this worker is admin from `term`. Writes nothing if it is already named. */
  nameAdmin(term: number): SignedChange | undefined {
    if (this.adminHint === this.#author.peerId) return undefined;
    return this.#write((draft) => draft.nameAdmin(term));
  }

  /** Writes this worker's queue rows, and deletes those that are `undefined`. */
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

  /** Whether this worker's history exceeds the size of its snapshot by `HISTORY_MAX` changes. */
  get isCompactable(): boolean {
    const rows = this.rows.get(this.#author.peerId)?.size ?? 0;
    return this.#own.size.changes > HISTORY_MAX + rows / ROWS_PER_CHANGE;
  }

  /** The reason why this worker's next snapshot cannot wait, if there is one. */
  get urgentCompaction(): string | undefined {
    if (this.#own.hasLostWrite) return "Automerge has failed to write to it";
    return isOvergrown(this.#own.size) ? "its history is near the limit" : undefined;
  }

  /**
   * Replaces this worker's history with a snapshot of `entry` and its rows. Returns the changes,
   * which must be sent together.
   */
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

  /** The authors and their heads. */
  get authors(): ReadonlyMap<PeerId, { readonly heads: readonly string[] }> {
    return this.#documents.authors;
  }

  /** Increases whenever the state to forward changes. */
  get revision(): number {
    return this.#documents.revision;
  }

  /** Sets the authors whose documents are stored but neither advertised nor forwarded. */
  retire(authors: ReadonlySet<PeerId>): void {
    this.#documents.retire(authors);
  }

  /** Drops another author's document. It is accepted again if a peer sends it. */
  drop(author: PeerId): void {
    this.#intake.drop(author);
    this.#read();
  }

  /** Merges changes from a peer. They may arrive in any order and more than once. */
  merge(changes: readonly SignedChange[]): Acceptance {
    const { generation } = this.#own;
    const acceptance = this.#intake.merge(changes);
    // Another incarnation's snapshot replaces our entry without having read it, so it does not show
    // that the incarnation is still running.
    if (this.#own.generation > generation) this.#settled = undefined;
    this.#read();
    const unreadable = [...new Set(acceptance.applied.map(({ author }) => author))]
      .filter((author) => this.#documents.of(author).isUnreadable)
      .map((author) => `Ignoring the room state of ${author}, because Automerge cannot read it`);
    return { ...acceptance, refused: [...acceptance.refused, ...unreadable] };
  }

  /** Verifies an equivocation proof, and drops everything that its author wrote. */
  addProof(proof: Equivocation): Acceptance {
    const acceptance = this.#intake.addProof(proof);
    this.#read();
    return acceptance;
  }

  /** The version vector: stored changes per actor. */
  get held(): Record<string, number> {
    return this.#log.held;
  }

  /**
   * Returns up to `limit` changes, in causal order, that a peer with `heads` and the version vector
   * `held` lacks or names in `wants`.
   */
  lackedBy(
    heads: readonly string[],
    limit = Infinity,
    held: Readonly<Record<string, number>> = {},
    wants: readonly string[] = [],
  ): SignedChange[] {
    return this.#log.lackedBy(heads, limit, held, wants, this.#documents);
  }

  /** Returns the `heads` that this replica lacks. */
  lackedOf(heads: readonly string[]): string[] {
    return heads.filter((head) => !this.#log.knows(head));
  }

  /** Whether this replica lacks any of `heads`. */
  lacks(heads: readonly string[]): boolean {
    return !heads.every((head) => this.#log.knows(head));
  }

  /** Frees the documents. The state must not be used again. */
  dispose(): void {
    this.#documents.free();
  }

  get #own() {
    return this.#documents.of(this.#author.peerId);
  }

  #write(
    write: (draft: RoomDraft) => void,
    generation = this.#own.generation,
  ): SignedChange | undefined {
    const change = this.#intake.write(generation, write);
    this.#read();
    return change;
  }

  /** Decodes the entries and rows of the documents that changed. */
  #read(): void {
    const written = this.#intake.takeWritten();
    if (written.size === 0) return;
    const { peerId } = this.#author;
    const ownEntries = this.#records.read(written).get(peerId);
    if (ownEntries !== undefined) {
      this.#detectNewerIncarnation(ownEntries, this.entries.get(peerId));
    }
  }

  #detectNewerIncarnation(entries: readonly WorkerEntry[], latest: WorkerEntry | undefined): void {
    const { incarnation } = this.#author;
    const isReplaced = this.#settled !== undefined &&
      !entries.some((candidate) => candidate.incarnation === incarnation);
    if (!isReplaced || latest === undefined || latest.incarnation < incarnation) return;
    this.#newerIncarnation = latest.incarnation;
  }
}
