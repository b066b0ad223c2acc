/**
 * Takes what others wrote into the documents of a room, or refuses it, and puts out whoever is proven to
 * lie. Knows nothing of what entries say.
 */

import type { PeerId } from "../../base/id.ts";
import type { Equivocation, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { Author } from "./author.ts";
import { ROOT_OBJECT } from "./automerge.ts";
import type { ChangeFacts } from "./change_facts.ts";
import { judgeChange } from "./change_judgement.ts";
import { ChangeLog } from "./change_log.ts";
import { misplacementOf } from "./change_place.ts";
import type { ChangeWriter } from "./change_writer.ts";
import { flawIn, Liars } from "./equivocation.ts";
import type { RoomDocuments } from "./room_documents.ts";
import type { Touched } from "./worker_records.ts";

/** What became of changes from another peer. */
export interface Acceptance {
  /** Changes that are in the room state now and were not before, each after those it builds on. */
  readonly applied: readonly SignedChange[];
  /** Why others were refused. */
  readonly refused: readonly string[];
  /** Proofs of lies that were not known. All that those workers wrote is gone. */
  readonly lies: readonly Equivocation[];
}

/** The way into one room's documents. */
export class ChangeIntake {
  readonly #reader: Author;
  readonly #log: ChangeLog;
  readonly #documents: RoomDocuments;
  readonly #writer: ChangeWriter;
  readonly #liars = new Liars();
  #refused: string[] = [];
  #lies: Equivocation[] = [];
  /** Who has another document than when this was asked last, and which parts of it. */
  #written = new Map<PeerId, Touched>();

  /** @param reader Whose replica it is: its signer checks what others wrote. */
  constructor(reader: Author, log: ChangeLog, documents: RoomDocuments, writer: ChangeWriter) {
    this.#writer = writer;
    this.#reader = reader;
    this.#log = log;
    this.#documents = documents;
  }

  /** The proofs that workers lied, in the order in which they came. */
  get proofs(): readonly Equivocation[] {
    return this.#liars.proofs;
  }

  /** Whether there is a proof that it lied. */
  isLiar(peerId: PeerId): boolean {
    return this.#liars.has(peerId);
  }

  /** Takes changes, in any order and any number of times. */
  merge(changes: readonly SignedChange[]): Acceptance {
    const applied: SignedChange[] = [];
    for (let open = changes; open.length > 0; open = this.#log.takeReady()) {
      for (const change of open) if (this.#take(change)) applied.push(change);
    }
    return this.#accept(applied.filter(({ author }) => !this.isLiar(author)));
  }

  /** Applies a change that is known to fit. The first of a generation replaces its author's history. */
  add(change: SignedChange, facts: ChangeFacts): void {
    const { author } = change;
    if (this.#beginsGeneration(author, facts)) this.drop(author, facts.generation);
    this.#log.add(change, facts);
    this.#documents.apply(author, facts);
    const touched = this.#written.get(author) ?? { entry: false, rows: false };
    for (const { object } of facts.operations) {
      touched[object === ROOT_OBJECT ? "rows" : "entry"] = true;
    }
    this.#written.set(author, touched);
  }

  /** Forgets what `author` wrote, but for waiting changes from that `generation` on. */
  drop(author: PeerId, generation = Infinity): void {
    this.#log.drop(author, generation);
    this.#documents.drop(author);
    this.#written.set(author, { entry: true, rows: true });
  }

  /** Takes a proof that a worker lied. */
  convict(proof: Equivocation): Acceptance {
    const flaw = flawIn(proof, this.#reader);
    if (flaw === undefined) this.#putOut(proof);
    else this.#refused.push(`A proof of conflicting changes requires ${flaw}`);
    return this.#accept([]);
  }

  /** Whose records are to be read anew since this was asked last. */
  takeWritten(): ReadonlyMap<PeerId, Touched> {
    const written = this.#written;
    this.#written = new Map();
    return written;
  }

  #accept(applied: readonly SignedChange[]): Acceptance {
    const acceptance = { applied, refused: this.#refused, lies: this.#lies };
    [this.#refused, this.#lies] = [[], []];
    return acceptance;
  }

  /** Applies a change where it may be applied now, and says whether it did. */
  #take(change: SignedChange): boolean {
    const { author } = change;
    if (this.isLiar(author)) return false;
    const judgement = judgeChange(change, this.#reader, this.#log, this.#documents.of(author));
    if (judgement.verdict === "lie") this.#putOut([judgement.twin, change]);
    if (judgement.verdict === "refused") this.#refused.push(judgement.reason);
    if (judgement.verdict !== "fitting") return false;
    const { facts } = judgement;
    if (!this.#log.hasAll(facts.deps)) {
      this.#log.hold(change, facts);
      return false;
    }
    const history = this.#beginsGeneration(author, facts) ? new ChangeLog() : this.#log;
    const wanted = misplacementOf(facts, author, history) ?? this.#adopt(change, facts);
    if (wanted === undefined) this.add(change, facts);
    else this.#refused.push(`Rejected a change from ${author}: the registry requires ${wanted}`);
    return wanted === undefined;
  }

  /** Lets the writer build on a change by another life of ours. Gives what was wanted where it cannot. */
  #adopt(change: SignedChange, facts: ChangeFacts): string | undefined {
    if (change.author !== this.#reader.peerId || this.#writer.adopt(change, facts)) {
      return undefined;
    }
    return "a change that Automerge can apply";
  }

  #beginsGeneration(author: PeerId, { generation = 0 }: ChangeFacts): boolean {
    return generation > this.#documents.of(author).generation;
  }

  /** Leaves out whom `proof` is about, unless it is out or too many are. */
  #putOut(proof: Equivocation): void {
    const [{ author }] = proof;
    if (this.isLiar(author)) return;
    if (!this.#liars.add(proof)) {
      this.#refused.push(`Too many workers have sent conflicting changes, now including ${author}`);
      return;
    }
    this.#lies.push(proof);
    this.drop(author);
  }
}
