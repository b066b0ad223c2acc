/**
 * Validates incoming changes and applies them to the room's documents. It also records equivocation
 * proofs, and discards everything that their authors wrote.
 */

import { assert } from "../../base/assert.ts";
import type { PeerId } from "../../base/id.ts";
import type { Equivocation, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { Author } from "./author.ts";
import { ROOT_OBJECT } from "./automerge.ts";
import type { ChangeInfo } from "./change_info.ts";
import { ChangeLog } from "./change_log.ts";
import { structureError } from "./change_structure.ts";
import { validateChange } from "./change_validation.ts";
import { signChange, writingActor } from "./change_writer.ts";
import { equivocationProofError, Equivocators } from "./equivocation.ts";
import type { RoomDocuments } from "./room_documents.ts";
import type { RoomDraft } from "./room_draft.ts";
import { MergeBudget } from "./state_limits.ts";
import type { Touched } from "./worker_records.ts";

/** The result of merging changes from a peer. */
export interface Acceptance {
  /** The newly applied changes, in causal order. */
  readonly applied: readonly SignedChange[];
  /** The distinct reasons for rejections. */
  readonly refused: readonly string[];
  /** New equivocation proofs. Their authors' documents have been dropped. */
  readonly equivocations: readonly Equivocation[];
}

export class ChangeIntake {
  readonly #reader: Author;
  readonly #log: ChangeLog;
  readonly #documents: RoomDocuments;
  readonly #equivocators = new Equivocators();
  #refused: string[] = [];
  #equivocations: Equivocation[] = [];
  /** The documents modified since the last `takeWritten`, and which parts. */
  #written = new Map<PeerId, Touched>();

  /** @param reader The replica's owner, whose signer verifies other authors' changes. */
  constructor(reader: Author, log: ChangeLog, documents: RoomDocuments) {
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

  /** Merges the changes of one message. They may arrive in any order and more than once. */
  merge(changes: readonly SignedChange[]): Acceptance {
    const applied: SignedChange[] = [];
    const budget = new MergeBudget();
    for (let open = changes; open.length > 0; open = this.#log.takeReady()) {
      for (const change of open) {
        if (!budget.isSpent && this.#tryApply(change, budget)) applied.push(change);
      }
    }
    return this.#accept(applied.filter(({ author }) => !this.hasEquivocated(author)));
  }

  /**
   * Writes to the document of the replica's owner, and returns the change, if any. A higher
   * `generation` starts from an empty document.
   */
  write(generation: number, write: (draft: RoomDraft) => void): SignedChange | undefined {
    const { peerId } = this.#reader;
    // A banned worker's document is gone, and a new one would reuse its sequence numbers.
    if (this.hasEquivocated(peerId)) return undefined;
    const stored = this.#documents.of(peerId).generation;
    const isSnapshot = generation > stored;
    const info = this.#documents.edit(peerId, generation, (document) => document.change(write));
    if (info === undefined) return undefined;
    // Peers can change which generation is stored, but not these, which follow from our own calls.
    assert(generation === stored || generation === stored + 1, "a worker skips no generation");
    assert(
      info.actor === writingActor(this.#reader, generation),
      "a worker signs only its own actor",
    );
    const change = signChange(this.#reader, generation, info.chunk);
    this.#record(change, info, isSnapshot);
    return change;
  }

  /** Drops everything that `author` wrote. */
  drop(author: PeerId): void {
    this.#log.drop(author, Infinity);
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
    const acceptance = {
      applied,
      refused: [...new Set(this.#refused)],
      equivocations: this.#equivocations,
    };
    [this.#refused, this.#equivocations] = [[], []];
    return acceptance;
  }

  /** Applies, buffers or rejects a change. Returns whether it was applied. */
  #tryApply(change: SignedChange, budget: MergeBudget): boolean {
    const { author } = change;
    if (this.hasEquivocated(author)) return false;
    const document = this.#documents.of(author);
    const judgement = validateChange(change, {
      reader: this.#reader,
      log: this.#log,
      document,
      budget,
    });
    if (judgement.verdict === "lie") this.#ban([judgement.twin, change]);
    if (judgement.verdict === "refused") this.#refuse(author, judgement.requirement);
    if (judgement.verdict !== "fitting") return false;
    const { info } = judgement;
    if (!this.#log.hasAll(info.deps)) {
      this.#log.buffer(change, info);
      return false;
    }
    const { generation = 0 } = info.layout;
    const isSnapshot = generation > document.generation;
    const violation = structureError(info, author, isSnapshot ? new ChangeLog() : this.#log);
    if (violation !== undefined) return this.#refuse(author, violation);
    // Read all of it again, including the parts that this change does not touch.
    if (document.isUnreadable) this.#written.set(author, { entry: true, rows: true });
    budget.chargeReading(author, document.size);
    if (!this.#documents.edit(author, generation, (edited) => edited.merge(info))) {
      // The document has to be rebuilt.
      budget.charge(document.size);
      return this.#refuse(author, "a change that Automerge can apply");
    }
    this.#record(change, info, isSnapshot);
    return true;
  }

  #refuse(author: PeerId, requirement: string): false {
    this.#refused.push(`Rejected a change from ${author}: the room state requires ${requirement}`);
    return false;
  }

  /** Logs a change that is in its document. A snapshot replaces its author's history. */
  #record(change: SignedChange, info: ChangeInfo, isSnapshot: boolean): void {
    const { author } = change;
    const touched = this.#written.get(author) ?? { entry: false, rows: false };
    if (isSnapshot) {
      this.#log.drop(author, this.#documents.of(author).generation);
      touched.entry = touched.rows = true;
    }
    this.#log.add(change, info);
    for (const { object } of info.operations) {
      touched[object === ROOT_OBJECT ? "rows" : "entry"] = true;
    }
    this.#written.set(author, touched);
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
