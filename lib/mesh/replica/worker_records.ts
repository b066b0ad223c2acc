/**
 * What each worker has written into its document, as it should be: its entry and its rows of the queue.
 * Leaves out what cannot be read; knows nothing of changes that are refused.
 */

import { z } from "zod";
import { isJobId, type JobId, type PeerId } from "../../base/id.ts";
import { decode, type Decoded, decodeJson, lazilyCompiled } from "../../protocol/name/decode.ts";
import { fitsRow, type QueueRow, queueRowSchema } from "../../protocol/worker/queue_message.ts";
import {
  type Metadata,
  metadataSchema,
  type WorkerEntry,
  workerEntrySchema,
} from "../../protocol/worker/worker.ts";
import type { RoomDocuments } from "./room_documents.ts";
import { withSlotList } from "./slot_fields.ts";

const entrySchema = lazilyCompiled(workerEntrySchema.extend({ metadata: z.unknown() }));
const storedMetadataSchema = lazilyCompiled(metadataSchema);
const rowSchema = lazilyCompiled(queueRowSchema);

/** Which parts of a document were written to. */
export interface Touched {
  entry: boolean;
  rows: boolean;
}

/** The records of one room. */
export class WorkerRecords {
  readonly #documents: RoomDocuments;
  #entries: ReadonlyMap<PeerId, WorkerEntry> = new Map();
  #rows: ReadonlyMap<PeerId, ReadonlyMap<JobId, QueueRow>> = new Map();
  readonly #contested = new Set<PeerId>();

  constructor(documents: RoomDocuments) {
    this.#documents = documents;
  }

  /** The entries that can be read, by peer id. */
  get entries(): ReadonlyMap<PeerId, WorkerEntry> {
    return this.#entries;
  }

  /** What workers have written down of the queue, by author and job; of nobody who has no row. */
  get rows(): ReadonlyMap<PeerId, ReadonlyMap<JobId, QueueRow>> {
    return this.#rows;
  }

  /** Those whose entry stands there more than once. */
  get contested(): ReadonlySet<PeerId> {
    return this.#contested;
  }

  /**
   * Reads the records of those who wrote, by what each of them wrote. Gives of each the entries that
   * stand in the place of its own, one a life.
   */
  read(
    written: ReadonlyMap<PeerId, Touched>,
  ): ReadonlyMap<PeerId, readonly WorkerEntry[]> {
    let entries: Map<PeerId, WorkerEntry> | undefined;
    let rows: Map<PeerId, ReadonlyMap<JobId, QueueRow>> | undefined;
    const livesOf = new Map<PeerId, readonly WorkerEntry[]>();
    for (const [author, touched] of written) {
      const document = this.#documents.of(author);
      if (touched.rows) {
        rows ??= new Map(this.#rows);
        const queued = rowsIn(document.rowsOf(author));
        if (queued.size === 0) rows.delete(author);
        else rows.set(author, queued);
      }
      if (!touched.entry) continue;
      const stored = document.entriesOf(author);
      const lives = livesIn(stored, author);
      livesOf.set(author, lives);
      entries ??= new Map(this.#entries);
      const entry = latestOf(lives);
      if (entry === undefined) entries.delete(author);
      else entries.set(author, entry);
      if (stored.length < 2) this.#contested.delete(author);
      else this.#contested.add(author);
    }
    this.#entries = entries ?? this.#entries;
    this.#rows = rows ?? this.#rows;
    return livesOf;
  }
}

/** The entries of `author`'s that can be read, one a life. */
function livesIn(stored: readonly unknown[], author: PeerId): WorkerEntry[] {
  return stored.flatMap((value) => {
    const entry = decode(withSlotList(value), entrySchema());
    if (!entry.ok || entry.value.peer_id !== author) return [];
    const metadata = metadataIn(entry.value.metadata);
    return metadata === undefined ? [] : [{ ...entry.value, metadata }];
  });
}

/** Metadata is most of an entry, and most changes leave it alone: each version is decoded once. */
const decodedMetadata = new WeakMap<object, Decoded<Metadata>>();

function metadataIn(stored: unknown): Metadata | undefined {
  if (typeof stored !== "object" || stored === null) return undefined;
  const decoded = decodedMetadata.get(stored) ?? decode(stored, storedMetadataSchema());
  decodedMetadata.set(stored, decoded);
  return decoded.ok ? decoded.value : undefined;
}

/** The rows that can be read, and written again by a worker that ends their request. */
function rowsIn(stored: ReadonlyMap<string, unknown>): ReadonlyMap<JobId, QueueRow> {
  const rows = new Map<JobId, QueueRow>();
  for (const [jobId, text] of stored) {
    if (!isJobId(jobId) || typeof text !== "string") continue;
    const row = decodeJson(text, rowSchema());
    if (row.ok && fitsRow(row.value)) rows.set(jobId, row.value);
  }
  return rows;
}

/**
 * The entry of the latest life. Which of two that were written apart Automerge prefers is chance, and
 * the last word of an earlier life must not hide a later one's.
 */
function latestOf(lives: readonly WorkerEntry[]): WorkerEntry | undefined {
  let latest: WorkerEntry | undefined;
  for (const life of lives) {
    if (latest === undefined || life.incarnation >= latest.incarnation) latest = life;
  }
  return latest;
}
