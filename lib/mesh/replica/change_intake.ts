/**
 * Validates incoming changes and applies them to the room's documents. It also records equivocation
 * proofs, and discards everything that their authors wrote.
 */

import type { PeerId } from "../../base/id.ts";
import type { Equivocation, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { Author } from "./author.ts";
import { ROOT_OBJECT } from "./automerge.ts";
import type { ChangeInfo } from "./change_info.ts";
import { validateChange } from "./change_validation.ts";
import { ChangeLog } from "./change_log.ts";
import { structureError } from "./change_structure.ts";
import type { ChangeWriter } from "./change_writer.ts";
import { equivocationProofError, Equivocators } from "./equivocation.ts";
import type { RoomDocuments } from "./room_documents.ts";
import type { Touched } from "./worker_records.ts";

/** The result of merging changes from a peer. */
export interface Acceptance {
  /** The newly applied changes, in causal order. */
  readonly applied: readonly SignedChange[];
  /** The reason for each rejection. */
  readonly refused: readonly string[];
  /** New equivocation proofs. Their authors' documents have been dropped. */
  readonly equivocations: readonly Equivocation[];
}

export class ChangeIntake {
  readonly #reader: Author;
  readonly #log: ChangeLog;
  readonly #documents: RoomDocuments;
  readonly #writer: ChangeWriter;
  readonly #equivocators = new Equivocators();
  #refused: string[] = [];
  #equivocations: Equivocation[] = [];
  /** The documents modified since the last `takeWritten`, and which parts. */
  #written = new Map<PeerId, Touched>();

  /** @param reader The replica's owner, whose signer verifies other authors' changes. */
  constructor(reader: Author, log: ChangeLog, documents: RoomDocuments, writer: ChangeWriter) {
    this.#writer = writer;
    this.#reader = reader;
    this.#log = log;
    this.#documents = documents;
  }

  /** The equivocation proofs, in order of arrival. */
  get proofs(): readonly Equivocation[] {
    return this.#equivocators.proofs;
  }

  /** Whether there is proof that the worker has equivocated. */
  hasEquivocated(peerId: PeerId): boolean {
    return this.#equivocators.has(peerId);
  }

  /** Merges changes. They may arrive in any order and more than once. */
  merge(changes: readonly SignedChange[]): Acceptance {
    const applied: SignedChange[] = [];
    for (let open = changes; open.length > 0; open = this.#log.takeReady()) {
      for (const change of open) if (this.#tryApply(change)) applied.push(change);
    }
    return this.#accept(applied.filter(({ author }) => !this.hasEquivocated(author)));
  }

  /**
   * Applies an already validated change. The first change of a generation replaces its author's
   * history.
   */
  add(change: SignedChange, info: ChangeInfo): void {
    const { author } = change;
    if (this.#beginsGeneration(author, info)) this.drop(author, info.generation);
    this.#log.add(change, info);
    this.#documents.apply(author, info);
    const touched = this.#written.get(author) ?? { entry: false, rows: false };
    for (const { object } of info.operations) {
      touched[object === ROOT_OBJECT ? "rows" : "entry"] = true;
    }
    this.#written.set(author, touched);
  }

  /** Drops everything that `author` wrote, except buffered changes from `generation` on. */
  drop(author: PeerId, generation = Infinity): void {
    this.#log.drop(author, generation);
    this.#documents.drop(author);
    this.#written.set(author, { entry: true, rows: true });
  }

  /** Verifies and records an equivocation proof. */
  addProof(proof: Equivocation): Acceptance {
    const flaw = equivocationProofError(proof, this.#reader);
    if (flaw === undefined) this.#ban(proof);
    else this.#refused.push(`A proof of conflicting changes requires ${flaw}`);
    return this.#accept([]);
  }

  /** Returns the authors whose records must be read again, and resets that set. */
  takeWritten(): ReadonlyMap<PeerId, Touched> {
    const written = this.#written;
    this.#written = new Map();
    return written;
  }

  #accept(applied: readonly SignedChange[]): Acceptance {
    const acceptance = { applied, refused: this.#refused, equivocations: this.#equivocations };
    [this.#refused, this.#equivocations] = [[], []];
    return acceptance;
  }

  /** Applies, buffers or rejects a change. Returns whether it was applied. */
  #tryApply(change: SignedChange): boolean {
    const { author } = change;
    if (this.hasEquivocated(author)) return false;
    const judgement = validateChange(change, this.#reader, this.#log, this.#documents.of(author));
    if (judgement.verdict === "lie") this.#ban([judgement.twin, change]);
    if (judgement.verdict === "refused") this.#refused.push(judgement.reason);
    if (judgement.verdict !== "fitting") return false;
    const { info } = judgement;
    if (!this.#log.hasAll(info.deps)) {
      this.#log.buffer(change, info);
      return false;
    }
    const history = this.#beginsGeneration(author, info) ? new ChangeLog() : this.#log;
    const violation = structureError(info, author, history) ?? this.#adopt(change, info);
    if (violation === undefined) this.add(change, info);
    else this.#refused.push(`Rejected a change from ${author}: the registry requires ${violation}`);
    return violation === undefined;
  }

  /**
   * Lets the writer build on a change by another incarnation of ours. Returns the failed
   * requirement if it cannot.
   */
  #adopt(change: SignedChange, info: ChangeInfo): string | undefined {
    if (change.author !== this.#reader.peerId || this.#writer.adopt(change, info)) {
      return undefined;
    }
    return "a change that Automerge can apply";
  }

  #beginsGeneration(author: PeerId, { generation = 0 }: ChangeInfo): boolean {
    return generation > this.#documents.of(author).generation;
  }

  /** Bans the author of `proof`, unless it is banned already or the proof limit is reached. */
  #ban(proof: Equivocation): void {
    const [{ author }] = proof;
    if (this.hasEquivocated(author)) return;
    if (!this.#equivocators.add(proof)) {
      this.#refused.push(`Too many workers have sent conflicting changes, now including ${author}`);
      return;
    }
    this.#equivocations.push(proof);
    this.drop(author);
  }
}
