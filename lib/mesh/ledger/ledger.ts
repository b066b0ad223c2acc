/**
 * One replica of a room's ledger: a set of signed, last-writer-wins records. Any worker may forward
 * them, so they outlive their authors (docs/dev/mesh.md#ledger).
 *
 * Invariants:
 * 1. A run or a hold is signed by the worker that it names. Limits are signed with the room key.
 * 2. Replicas that received the same records are equal, regardless of order.
 * 3. At most `RECORDS_MAX` records are kept, and the oldest are dropped first.
 */

import type { RoomId } from "../../base/id.ts";
import { DAY_MS } from "../../base/time.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { isSignedBy, type PublicKey } from "../../protocol/name/identity.ts";
import {
  digestOfRecords,
  type LedgerRecord,
  ledgerRecordSchema,
  recordBytes,
  type SignedRecord,
} from "../../protocol/record/ledger_record.ts";
import {
  type LedgerPage,
  type LedgerQuery,
  PAGE_LENGTH_MAX,
} from "../../protocol/record/record_message.ts";
import type { Signer } from "../replica/signer.ts";

/**
 * Maximum records. Higher: about 1 kB of memory each; lower: a busy lab loses its history sooner.
 */
export const RECORDS_MAX = 20_000;
/** Maximum pages per pull: a full ledger, plus records written meanwhile. */
export const PAGES_MAX = RECORDS_MAX / PAGE_LENGTH_MAX + 10;
/** Weeks for which records are kept. */
export const WEEKS_KEPT = 53;
/** Limits are filed under a day in the far future, so they are sent first and never expire. */
const LIMITS_DAY = 999_999;
/** Maximum length of a run or hold record: 50% more than this version writes. */
const SPAN_TEXT_MAX = 1_024;

/** How a ledger checks signatures. */
export interface LedgerTrust {
  readonly roomId: RoomId;
  readonly signer: Pick<Signer, "verify">;
  /** The room's public key. Some members learn it only when they register. */
  roomKey(): PublicKey;
}

/** A decoded record with its ID and day. */
export interface FiledRecord {
  /** The same for all versions of a record. Sorts by time. */
  readonly id: string;
  /** Days since 1970. */
  readonly day: number;
  readonly record: LedgerRecord;
  readonly signed: SignedRecord;
}

/** The first day, counted from 1970, whose records are still kept at `wallMs`. */
export function firstDayKept(wallMs: number): number {
  return Math.floor(wallMs / DAY_MS) - 7 * WEEKS_KEPT;
}

export class Ledger {
  readonly #trust: LedgerTrust;
  readonly #days = new Map<number, Map<string, FiledRecord>>();
  readonly #digests = new Map<number, string>();
  #records: readonly LedgerRecord[] | undefined;

  constructor(trust: LedgerTrust) {
    this.#trust = trust;
  }

  /** All records, unordered. The array keeps its identity until something changes. */
  get records(): readonly LedgerRecord[] {
    return this.#records ??= [...this.#days.values()].flatMap((day) =>
      [...day.values()].map(({ record }) => record)
    );
  }

  get size(): number {
    return [...this.#days.values()].reduce((sum, { size }) => sum + size, 0);
  }

  /** A digest per day, from which another replica can tell what this one lacks. */
  get digests(): LedgerQuery["digests"] {
    return [...this.#days.keys()].map((day) => [day, this.#digestOf(day)]);
  }

  /** The records of one day, counted from 1970. */
  signedOn(day: number): SignedRecord[] {
    return [...this.#days.get(day)?.values() ?? []].map(({ signed }) => signed);
  }

  /** Merges untrusted records, and returns those that are new and authentic. */
  merge(records: readonly SignedRecord[], wallMs: number): readonly FiledRecord[] {
    return this.#take(records, wallMs, (filed) => this.#isGenuine(filed));
  }

  /** Like `merge`, but takes only the owner's limits. */
  mergeLimits(records: readonly SignedRecord[], wallMs: number): readonly FiledRecord[] {
    const isLimits = (filed: FiledRecord) =>
      filed.record.kind === "limits" && this.#isGenuine(filed);
    return this.#take(records, wallMs, isLimits);
  }

  /**
   * Loads records from this machine's disk. Their signatures were verified before they were saved.
   */
  restore(records: readonly SignedRecord[], wallMs: number): void {
    this.#take(records, wallMs, () => true);
  }

  /** Returns the next page for a replica that has `digests`. */
  answer({ request_id, digests, before }: LedgerQuery): LedgerPage {
    const theirs = new Map(digests);
    const page = { type: "ledger_page", request_id } as const;
    const records: SignedRecord[] = [];
    for (const day of [...this.#days.keys()].sort((one, other) => other - one)) {
      if (theirs.get(day) === this.#digestOf(day)) continue;
      if (before !== undefined && dayPrefix(day) > before) continue;
      for (const { id, signed } of this.#oldestFirst(day).reverse()) {
        if (before !== undefined && id >= before) continue;
        if (records.push(signed) === PAGE_LENGTH_MAX) return { ...page, records, next: id };
      }
    }
    return { ...page, records };
  }

  #take(
    records: readonly SignedRecord[],
    wallMs: number,
    isTrusted: (filed: FiledRecord) => boolean,
  ): readonly FiledRecord[] {
    const taken: FiledRecord[] = [];
    for (const signed of records) {
      const filed = filedOf(signed, wallMs);
      if (filed === undefined) continue;
      const day = this.#days.get(filed.day) ?? new Map<string, FiledRecord>();
      if (!supersedes(filed, day.get(filed.id)) || !isTrusted(filed)) continue;
      this.#days.set(filed.day, day.set(filed.id, filed));
      this.#changed(filed.day);
      taken.push(filed);
    }
    this.#trim(wallMs);
    return taken.filter(({ day, id }) => this.#days.get(day)?.has(id));
  }

  #isGenuine({ record, signed: { text, key, signature } }: FiledRecord): boolean {
    const bytes = recordBytes(this.#trust.roomId, text);
    return record.kind === "limits"
      ? isSignedBy(this.#trust.roomKey(), bytes, signature)
      : this.#trust.signer.verify(record.worker, key, bytes, signature);
  }

  #trim(wallMs: number): void {
    let surplus = this.size - RECORDS_MAX;
    for (const [day, records] of [...this.#days].sort(([one], [other]) => one - other)) {
      const count = day < firstDayKept(wallMs) ? records.size : Math.min(surplus, records.size);
      if (count <= 0) return;
      for (const { id } of this.#oldestFirst(day).slice(0, count)) records.delete(id);
      if (records.size === 0) this.#days.delete(day);
      this.#changed(day);
      surplus -= count;
    }
  }

  #oldestFirst(day: number): FiledRecord[] {
    return [...this.#days.get(day)?.values() ?? []].sort((one, other) =>
      one.id < other.id ? -1 : 1
    );
  }

  #digestOf(day: number): string {
    return this.#digests.getOrInsertComputed(day, () => digestOfRecords(this.signedOn(day)));
  }

  #changed(day: number): void {
    this.#digests.delete(day);
    this.#records = undefined;
  }
}

/**
 * Decodes a record. Returns `undefined` if it is unreadable, too long, or starts more than a day
 * from now.
 */
function filedOf(signed: SignedRecord, wallMs: number): FiledRecord | undefined {
  const decoded = decodeJson(signed.text, ledgerRecordSchema);
  if (!decoded.ok) return undefined;
  const record = decoded.value;
  if (record.kind === "limits") {
    return { id: dayPrefix(LIMITS_DAY), day: LIMITS_DAY, record, signed };
  }
  const { started_at_ms, worker } = record;
  if (signed.text.length > SPAN_TEXT_MAX || started_at_ms > wallMs + DAY_MS) return undefined;
  const day = Math.floor(started_at_ms / DAY_MS);
  const name = record.kind === "run" ? record.job_id : "hold";
  return { id: `${dayPrefix(day)}/${started_at_ms}/${worker}/${name}`, day, record, signed };
}

function dayPrefix(day: number): string {
  return String(day).padStart(6, "0");
}

function supersedes(filed: FiledRecord, known: FiledRecord | undefined): boolean {
  if (known === undefined) return true;
  const laterMs = filed.record.written_at_ms - known.record.written_at_ms;
  return laterMs === 0 ? filed.signed.signature > known.signed.signature : laterMs > 0;
}
