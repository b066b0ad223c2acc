/**
 * Decodes and validates the entry and queue rows in each worker's document, skipping invalid
 * values.
 */

import { z } from "zod";
import { isJobId, type JobId, type PeerId } from "../../base/id.ts";
import {
  decode,
  type Decoded,
  decodeJson,
  lazilyCompiled,
} from "../../protocol/decoding/decode.ts";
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

export class WorkerRecords {
  readonly #documents: RoomDocuments;
  #entries: ReadonlyMap<PeerId, WorkerEntry> = new Map();
  #rows: ReadonlyMap<PeerId, ReadonlyMap<JobId, QueueRow>> = new Map();
  readonly #contested = new Set<PeerId>();

  constructor(documents: RoomDocuments) {
    this.#documents = documents;
  }

  /** The valid entries, by peer ID. */
  get entries(): ReadonlyMap<PeerId, WorkerEntry> {
    return this.#entries;
  }

  /** The queue rows by author and job. Authors without rows are omitted. */
  get rows(): ReadonlyMap<PeerId, ReadonlyMap<JobId, QueueRow>> {
    return this.#rows;
  }

  /** The workers whose entries have concurrent values. */
  get contested(): ReadonlySet<PeerId> {
    return this.#contested;
  }

  /**
   * Decodes the parts that were written. For each author whose entry was touched, returns its
   * concurrent entries, one per incarnation.
   */
  read(
    written: ReadonlyMap<PeerId, Touched>,
  ): ReadonlyMap<PeerId, readonly WorkerEntry[]> {
    let entries: Map<PeerId, WorkerEntry> | undefined;
    let rows: Map<PeerId, ReadonlyMap<JobId, QueueRow>> | undefined;
    const entriesByAuthor = new Map<PeerId, readonly WorkerEntry[]>();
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
      const concurrent = validEntries(stored, author);
      entriesByAuthor.set(author, concurrent);
      entries ??= new Map(this.#entries);
      const entry = latestOf(concurrent);
      if (entry === undefined) entries.delete(author);
      else entries.set(author, entry);
      if (stored.length < 2) this.#contested.delete(author);
      else this.#contested.add(author);
    }
    this.#entries = entries ?? this.#entries;
    this.#rows = rows ?? this.#rows;
    return entriesByAuthor;
  }
}

/** Returns the author's valid entries, one per incarnation. */
function validEntries(stored: readonly unknown[], author: PeerId): WorkerEntry[] {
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
  const decoded = decodedMetadata.getOrInsertComputed(
    stored,
    () => decode(stored, storedMetadataSchema()),
  );
  return decoded.ok ? decoded.value : undefined;
}

/**
 * Returns the valid rows. A row must leave space for another worker to rewrite it as a tombstone.
 */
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
 * Picks the highest incarnation's entry. Automerge's choice between concurrent values is arbitrary,
 * and an old incarnation's last write must not hide a newer one's.
 */
function latestOf(concurrent: readonly WorkerEntry[]): WorkerEntry | undefined {
  let latest: WorkerEntry | undefined;
  for (const candidate of concurrent) {
    if (latest === undefined || candidate.incarnation >= latest.incarnation) latest = candidate;
  }
  return latest;
}
