/**
 * Stores a ledger in one file per day. Several processes may share the folder, even over NFS: each
 * merges a file before replacing it, and checks again before it exits.
 */

import { join } from "node:path";
import { z } from "zod";
import type { PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { addMs, type Clock, DAY_MS, FAR_PAST, msBetween } from "../../base/time.ts";
import { runsWithPrivateNames } from "../../mesh/ledger/accounting.ts";
import { firstDayKept, type Ledger, RECORDS_MAX } from "../../mesh/ledger/ledger.ts";
import { systemClock } from "../../os/clock.ts";
import { createWhole, writeWhole } from "../../os/disk/whole_file.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import {
  digestOfRecords,
  type SignedRecord,
  signedRecordSchema,
} from "../../protocol/record/ledger_record.ts";
import { namesMatching } from "./record_folder.ts";

/** The least time between two writes. Higher: a crash loses more of the last records. */
const REST_MS = 500;
/** The same for the runs of a batch. Lower: each short video costs a rewrite of the whole day. */
const BATCH_REST_MS = 5_000;
/** The days with records that must confirm the date before older files go. One clock may be wrong. */
const CONFIRMING_DAYS = 7;

const daySchema = z.array(signedRecordSchema);

export interface LedgerFilesOptions {
  readonly folder: string;
  readonly clock: Pick<Clock, "wallMs">;
  readonly log: Log;
}

/** The files of one ledger. A failing disk is logged and stops nothing: the other workers have copies. */
export class LedgerFiles implements AsyncDisposable {
  readonly #ledger: Ledger;
  readonly #options: LedgerFilesOptions;
  readonly #unsaved = new Set<number>();
  readonly #touched = new Set<number>();
  readonly #closed = new AbortController();
  /** Aborted while a record that may not wait for a batch is unsaved. */
  #hurried = new AbortController();
  #saving: Promise<void> = Promise.resolve();
  #writtenAt = FAR_PAST;

  constructor(ledger: Ledger, options: LedgerFilesOptions) {
    this.#ledger = ledger;
    this.#options = options;
  }

  /** Reads the files into the ledger, and removes those that have expired. */
  async load(): Promise<void> {
    const { folder, clock } = this.#options;
    try {
      const days = (await namesMatching(folder, /^\d+\.json$/)).map((name) => parseInt(name));
      days.sort((one, other) => other - one);
      const confirmedMs = Math.min(clock.wallMs(), (days[CONFIRMING_DAYS - 1] ?? 0) * DAY_MS);
      for (const day of days) {
        if (day < firstDayKept(confirmedMs)) await removeIfPresent(this.#pathOf(day));
        else if (this.#ledger.size < RECORDS_MAX) await this.#read(day);
      }
    } catch (error) {
      this.#warn(`Cannot read the ledger in ${folder}: ${error}`);
    }
  }

  /** Copies the records whose names `worker` is about to withdraw from the room, once. */
  async keepPrivateNames(worker: PeerId): Promise<void> {
    const runs = runsWithPrivateNames(this.#ledger.records, worker);
    const path = join(this.#options.folder, `earlier-names-${worker}.json`);
    if (runs.length > 0) await createWhole(path, JSON.stringify(runs));
  }

  /** Saves the records of `day`, in days since 1970, in the background. */
  save(day: number, { mayWait = false }: { readonly mayWait?: boolean } = {}): void {
    if (!mayWait) this.#hurried.abort();
    if (this.#unsaved.has(day)) return;
    this.#unsaved.add(day);
    this.#touched.add(day);
    this.#saving = this.#saving.then(() => this.#write(day)).catch((error: unknown) =>
      this.#warn(`Cannot save ${this.#pathOf(day)}: ${error}`)
    );
  }

  /** Saves again whatever failed or was overwritten by another process, and waits for it. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort();
    for (const day of this.#touched) this.save(day);
    await this.#saving;
  }

  async #read(day: number): Promise<readonly SignedRecord[]> {
    const path = this.#pathOf(day);
    const decoded = decodeJson(await unlessMissing(Deno.readTextFile(path)) ?? "[]", daySchema);
    if (!decoded.ok) this.#warn(`Skipping ${path}, which is damaged: ${decoded.reason}`);
    const stored = decoded.ok ? decoded.value : [];
    const known = new Set(this.#ledger.signedOn(day).map(({ signature }) => signature));
    const unknown = stored.filter(({ signature }) => !known.has(signature));
    this.#ledger.restore(unknown, this.#options.clock.wallMs());
    return stored;
  }

  async #write(day: number): Promise<void> {
    await this.#rest(BATCH_REST_MS, this.#hurried.signal);
    await this.#rest(REST_MS, this.#closed.signal);
    this.#writtenAt = systemClock.now();
    this.#unsaved.delete(day);
    if (this.#unsaved.size === 0) this.#hurried = new AbortController();
    const stored = await this.#read(day);
    const records = this.#ledger.signedOn(day);
    if (records.length === 0 || digestOfRecords(records) === digestOfRecords(stored)) return;
    await Deno.mkdir(this.#options.folder, { recursive: true, mode: 0o700 });
    await writeWhole(this.#pathOf(day), JSON.stringify(records));
  }

  async #rest(sinceWriteMs: number, signal: AbortSignal): Promise<void> {
    const leftMs = msBetween(systemClock.now(), addMs(this.#writtenAt, sinceWriteMs));
    if (leftMs > 0) await pause(leftMs, signal);
  }

  #pathOf(day: number): string {
    return join(this.#options.folder, `${day}.json`);
  }

  #warn(message: string): void {
    this.#options.log.write("warning", message, { event: "ledger_file_failed" });
  }
}
