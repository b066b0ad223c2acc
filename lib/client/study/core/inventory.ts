/**
 * Defines the inventory: what has been observed of a study, as plain data. Each fact in it is present,
 * absent or unknown.
 *
 * Every decision about a study is a pure function of an inventory. Reading all of a large study would
 * take minutes, so a decision is a generator that yields a question for each fact that is still
 * missing. A fact is observed once and never changes, and nothing is written until the decision ends.
 */

import { type ReadResult, unknown } from "../../../base/read_result.ts";
import type { PoseOutline } from "../../../sleap/labels/core/pose_outline.ts";
import type { PoseDifference, PoseSignature } from "../../../sleap/labels/core/pose_signature.ts";
import type { StudyJob } from "./job_record.ts";
import type { ExportNames, PathRules } from "./path_rules.ts";
import type { CorrectionRecord, FolderRecord, TablesRecord } from "./study_records.ts";

/** The names in a folder. A link is in both sets, because it may lead to either. */
export interface Listing {
  readonly files: ReadonlySet<string>;
  readonly folders: ReadonlySet<string>;
}

/** Where this computer has last seen the results of a task. */
export interface SeenResult {
  readonly predictions: string;
  readonly corrected?: { readonly file: string; readonly sha256?: string | undefined } | undefined;
}

/** What can be observed at an absolute path. */
export interface PathFacts {
  /** Absent if the path is a file. A public folder is one like `/tmp`. */
  readonly folder: { readonly isPublic: boolean };
  readonly listing: Listing;
  readonly realPath: string;
  /** Absent if the path is a folder. `modified` has the form of a provenance record. */
  readonly file: {
    readonly bytes: number;
    readonly modified: string | null;
    readonly inode: number | null;
  };
  readonly sha256: string;
  /** Identifies a video without reading all of it. It begins with the size. */
  readonly fingerprint: string;

  // The contents of an `.slp` file. They are unknown if it is damaged.
  readonly signature: PoseSignature;
  readonly outline: PoseOutline;
  /** The export formats in which releases up to 0.7.0 have lost some of its poses. */
  readonly lossyFormats: readonly string[];
  /** The first file of each video that it refers to. */
  readonly videoFiles: readonly string[];
  /** The subject of this fact is the paths of two files, joined by {@linkcode PAIR_SEPARATOR}. */
  readonly difference: PoseDifference;

  // Records. They are unknown if they are damaged, or come from a later release.
  readonly provenance: StudyJob;
  readonly folderRecord: FolderRecord;
  readonly oldCopies: FolderRecord["copies"];
  readonly correction: CorrectionRecord;
  readonly tablesRecord: TablesRecord;
  /** The videos that a quality table lists as failed. */
  readonly failedVideos: readonly string[];
  /** By task. The subject of this fact is a job's ID, and not a path. */
  readonly seenResults: Readonly<Record<string, SeenResult>>;
}

/** No path contains it. */
export const PAIR_SEPARATOR = "\0";

export type FactKind = keyof PathFacts;

/** A fact that a decision needs. */
export interface Question<Kind extends FactKind = FactKind> {
  readonly kind: Kind;
  readonly subject: string;
}

/** Its caller adds the answer to each question to the inventory, and then resumes it. */
export type Decision<Result> = Generator<Question, Result, void>;

/** A file or folder whose fact is unknown. */
export interface Unreadable {
  readonly path: string;
  readonly kind: FactKind;
  readonly reason: string;
  /** Whether its bytes can be read, but make no sense. */
  readonly isDamaged: boolean;
  readonly isBusy: boolean;
}

/** The fact about a file whose bytes make no sense. */
export const DAMAGED = unknown("it is damaged");
/** The fact about a file that could not be replaced or removed. Its content may be about to change. */
export const BUSY = unknown("another program has it open");

/** What a command knows beyond the folders' records. */
export interface StudyHints {
  /** Folders of copies that the user has named, and that may lie anywhere. */
  readonly copyFolders?: readonly string[];
  readonly exportPlaces?: readonly ExportNames[];
  /** Set by `export`, which searches and reads a study however large it is. */
  readonly isThorough?: boolean;
}

export class Inventory {
  readonly paths: PathRules;
  readonly copyFolders: readonly string[];
  readonly isThorough: boolean;
  /** By the file that is exported. */
  readonly exportPlaces: ReadonlyMap<string, readonly ExportNames[]>;
  readonly #facts: { [Kind in FactKind]: Map<string, ReadResult<PathFacts[Kind]>> } = {
    folder: new Map(),
    listing: new Map(),
    realPath: new Map(),
    file: new Map(),
    sha256: new Map(),
    fingerprint: new Map(),
    signature: new Map(),
    outline: new Map(),
    lossyFormats: new Map(),
    videoFiles: new Map(),
    difference: new Map(),
    provenance: new Map(),
    folderRecord: new Map(),
    oldCopies: new Map(),
    correction: new Map(),
    tablesRecord: new Map(),
    failedVideos: new Map(),
    seenResults: new Map(),
  };

  constructor(paths: PathRules, hints: StudyHints = {}) {
    const { copyFolders = [], exportPlaces = [], isThorough = false } = hints;
    this.isThorough = isThorough;
    this.paths = paths;
    this.copyFolders = copyFolders;
    this.exportPlaces = Map.groupBy(exportPlaces, ({ predictions }) => predictions);
  }

  /** Adds an answer, unless the question already has one. */
  add<Kind extends FactKind>(
    { kind, subject }: Question<Kind>,
    fact: ReadResult<PathFacts[Kind]>,
  ): void {
    if (!this.#facts[kind].has(subject)) this.#facts[kind].set(subject, fact);
  }

  *fact<Kind extends FactKind>(kind: Kind, subject: string): Decision<ReadResult<PathFacts[Kind]>> {
    for (;;) {
      const fact = this.#facts[kind].get(subject);
      if (fact !== undefined) return fact;
      yield { kind, subject };
    }
  }

  /**
   * Returns a fact for a search, which can only follow what it sees. Before a decision relies on having
   * found nothing, it must also ask {@linkcode ifUnknown}.
   */
  *ifPresent<Kind extends FactKind>(
    kind: Kind,
    subject: string,
  ): Decision<PathFacts[Kind] | undefined> {
    const fact = this.#facts[kind].get(subject) ?? (yield* this.fact(kind, subject));
    return fact.state === "present" ? fact.value : undefined;
  }

  *ifUnknown(kind: FactKind, path: string): Decision<Unreadable | undefined> {
    const fact = this.#facts[kind].get(path) ?? (yield* this.fact(kind, path));
    if (fact.state !== "unknown") return undefined;
    return { path, kind, reason: fact.reason, isDamaged: fact === DAMAGED, isBusy: fact === BUSY };
  }
}

type KeyedDecision<Key, Result> = (inventory: Inventory, key: Key) => Decision<Result>;

/** Returns a decision that is made once for each inventory and key. */
export function remembered<Key, Result>(
  decide: KeyedDecision<Key, Result>,
): KeyedDecision<Key, Result> {
  const memories = new WeakMap<Inventory, Map<Key, { readonly result: Result }>>();
  return function* (inventory, key) {
    let memory = memories.get(inventory);
    if (memory === undefined) memories.set(inventory, memory = new Map());
    const known = memory.get(key);
    if (known !== undefined) return known.result;
    const result = yield* decide(inventory, key);
    // Two decisions may overlap, and callers compare results by identity.
    const first = memory.get(key) ?? { result };
    memory.set(key, first);
    return first.result;
  };
}
