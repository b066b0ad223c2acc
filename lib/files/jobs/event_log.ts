/**
 * Stores a job's events on its worker: one per line, in order and without gaps. The final event,
 * its verdict, also has a file of its own.
 *
 * The log is flushed with the verdict, whose line carries copies of the job's other records. One
 * flush therefore makes all of them survive a power cut.
 */

import { statSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { isHiccup } from "../../os/disk/hiccup.ts";
import { readAtSync } from "../../os/file_bytes.ts";
import { unlessMissingSync } from "../../os/folder_content.ts";
import { decodeJsonFile } from "../../os/json_file.ts";
import { flushFileSync, flushPathSync } from "../../os/platform/flushing.ts";
import { type JobEvent, jobEventSchema } from "../../protocol/link/job_message.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import {
  isVerdict,
  type LogPosition,
  type ReportedOutput,
  type VerdictEvent,
} from "../core/job_record.ts";
import { readRecordFile, recordText, writeRecord } from "./record_file.ts";

/** The event log's name in a job's folder. */
export const EVENTS_NAME = "events.jsonl";
const VERDICT_NAME = "verdict.json";
const LINE_FEED = 10;
/** The tail of a log that is searched for its last event. Any event fits into one link message. */
const TAIL_BYTES = 2 * 1024 * 1024;
/** The tail that holds the last event of most logs. */
const SHORT_TAIL_BYTES = 16 * 1024;

/** Beside an event, `told` records how much of the trainer's output had been reported. */
const positionSchema = z.object({
  sequence: z.int().min(1),
  told: z.object({ output_bytes: z.int().min(0), rows: z.int().min(0) }).optional(),
});

/** Larger records are flushed instead of copied, so that the verdict's line fits into the tail. */
const COPY_LENGTH_MAX = 32 * 1024;

const copiesSchema = z.object({ copies: z.record(z.string(), z.string()) });

const EMPTY_LOG: LogPosition = { sequence: 0, told: { outputBytes: 0, rows: 0 } };

interface PendingEvent {
  readonly event: JobEvent;
  /** The event with its position in the trainer's output. */
  readonly entry: object;
}

/** The event log of one job. */
export class EventLog {
  readonly #folder: string;
  readonly #records: readonly string[];
  /** Events that could not be written yet, in order. The supervisor limits how many arrive. */
  #unwritten: PendingEvent[] = [];
  /** The verdict, until it is flushed. */
  #verdict: VerdictEvent | undefined;

  /**
   * @param folder The job's folder, which need not exist yet.
   * @param records The names of the files in it that must last as long as the verdict.
   */
  constructor(folder: string, records: readonly string[] = []) {
    this.#records = records;
    this.#folder = folder;
  }

  /** The events that could not be written yet, in order. */
  get unwritten(): readonly JobEvent[] {
    return this.#unwritten.map(({ event }) => event);
  }

  /**
   * Appends an event so that it can be replayed, after any that could not be written earlier.
   *
   * @param told How much of the trainer's output is now reported. A restarted worker resumes there.
   * @throws {Error} If the write fails. The event then stays in memory, and the log is unchanged.
   */
  append(event: JobEvent, told?: ReportedOutput): void {
    const entry = told === undefined
      ? event
      : { ...event, told: { output_bytes: told.outputBytes, rows: told.rows } };
    this.#unwritten.push({ event, entry });
    if (isVerdict(event)) this.#verdict = event;
    this.flush();
  }

  /**
   * Writes the pending events.
   *
   * @throws {Error} If the write fails.
   */
  flush(): void {
    const verdict = this.#verdict;
    // Write the verdict first, so that a log that the trainer has damaged cannot hide the results.
    if (verdict !== undefined) this.#writeVerdict(verdict);
    if (this.#unwritten.length === 0) return;
    try {
      this.#appendEvents(this.#unwritten);
    } catch (error) {
      // A full disk may have room for the verdict, but not for the rest of the log.
      for (const name of verdict ? [VERDICT_NAME, ...this.#records] : []) this.#flushRecord(name);
      throw error;
    }
    [this.#unwritten, this.#verdict] = [[], undefined];
  }

  /**
   * Reads one of the job's records, or its copy in the log if a power cut has damaged the file.
   *
   * @throws {Error} If it is damaged and has no copy.
   */
  readRecord<T>(name: string, schema: z.ZodType<T>): T | undefined {
    const path = join(this.#folder, name);
    const copy = () => {
      const line = this.#lastLine();
      const decoded = decodeJson(line, copiesSchema);
      if (!decoded.ok) return undefined;
      const text = name === VERDICT_NAME ? line : decoded.value.copies[name];
      return text === undefined ? text : decodeJsonFile(text, schema, `the copy of ${path}`);
    };
    let found: T | undefined;
    try {
      found = readRecordFile(path, schema, "worker");
    } catch (error) {
      found = copy();
      if (found === undefined) throw error;
    }
    return found ?? copy();
  }

  /**
   * Reads the verdict, if there is one.
   *
   * @throws {Error} If it is damaged.
   */
  verdict(): Promise<VerdictEvent | undefined> {
    return Promise.try(() => this.verdictSync());
  }

  /** Like {@linkcode verdict}, for callers that cannot wait. */
  verdictSync(): VerdictEvent | undefined {
    const event = this.readRecord(VERDICT_NAME, jobEventSchema);
    return event !== undefined && isVerdict(event) ? event : undefined;
  }

  /**
   * Repairs the log after a crash, and returns its position and verdict. Truncated or damaged lines
   * at the end are removed, and so is everything from the first hole on. A verdict found in only one
   * of its two places is copied to the other, and numbered after the last surviving event.
   *
   * @throws {Error} If the log cannot be read or written, or is damaged beyond that.
   */
  async recover(): Promise<LogPosition & { readonly verdict: VerdictEvent | undefined }> {
    const standalone = await this.#verdictIfReadable();
    const { line, ...last } = this.#recoverLastEvent();
    const decoded = decodeJson(line, jobEventSchema);
    const logged = decoded.ok && isVerdict(decoded.value) ? decoded.value : undefined;
    if (logged !== undefined) {
      if (standalone === undefined) this.#writeVerdict(logged);
      return { ...last, verdict: logged };
    }
    if (standalone === undefined) return { ...last, verdict: undefined };
    const verdict = { ...standalone, sequence: last.sequence + 1 };
    if (verdict.sequence !== standalone.sequence) this.#writeVerdict(verdict);
    this.#appendEvents([{ event: verdict, entry: verdict }]);
    return { ...last, sequence: verdict.sequence, verdict };
  }

  /**
   * Opens the log for reading. The caller closes it.
   *
   * @throws {Error} If there are no events, or the log is unreadable.
   */
  async open(): Promise<Deno.FsFile> {
    return await Deno.open(join(this.#folder, EVENTS_NAME));
  }

  /**
   * An unreadable verdict was cut off by a crash, under a version that did not write it atomically.
   */
  async #verdictIfReadable(): Promise<VerdictEvent | undefined> {
    try {
      return await this.verdict();
    } catch (error) {
      if (isHiccup(error)) throw error;
      return undefined;
    }
  }

  /** Appends all of the events, or none if a write fails. */
  #appendEvents(events: readonly PendingEvent[]): void {
    const text = events
      .map(({ event, entry }) => isVerdict(event) ? { ...entry, copies: this.#copies() } : entry)
      .map((entry) => `${JSON.stringify(entry)}\n`).join("");
    using log = Deno.openSync(join(this.#folder, EVENTS_NAME), { append: true, create: true });
    const { size } = log.statSync();
    try {
      let rest = new TextEncoder().encode(text);
      while (rest.length > 0) rest = rest.subarray(log.writeSync(rest));
      if (events.some(({ event }) => isVerdict(event))) flushFileSync(log);
    } catch (error) {
      log.truncateSync(size);
      throw error;
    }
  }

  /** Returns the texts of the small records, and flushes the others. */
  #copies(): Record<string, string> {
    const copies: Record<string, string> = {};
    for (const name of this.#records) {
      const text = recordText(join(this.#folder, name));
      if (text !== undefined && text.length <= COPY_LENGTH_MAX) copies[name] = text;
      else this.#flushRecord(name);
    }
    return copies;
  }

  #flushRecord(name: string): void {
    const path = join(this.#folder, name);
    if (pathExistsSync(path)) flushPathSync(path);
  }

  /** Returns the log's last line, or nothing if the log is missing or ends within a line. */
  #lastLine(): string {
    const path = join(this.#folder, EVENTS_NAME);
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return "";
    using log = Deno.openSync(path);
    const { size } = log.statSync();
    for (const length of [SHORT_TAIL_BYTES, TAIL_BYTES]) {
      const tail = readAtSync(log, Math.max(0, size - length), Math.min(size, length));
      const begin = tail.subarray(0, -1).lastIndexOf(LINE_FEED) + 1;
      const isWhole = tail.at(-1) === LINE_FEED && (begin > 0 || size <= length);
      if (isWhole) return new TextDecoder().decode(tail.subarray(begin));
    }
    return "";
  }

  #writeVerdict(verdict: VerdictEvent): void {
    writeRecord(join(this.#folder, VERDICT_NAME), `${JSON.stringify(verdict)}\n`);
  }

  /** Finds the last valid event in the log, and truncates whatever follows it. */
  #recoverLastEvent(): LogPosition & { readonly line: string } {
    const path = join(this.#folder, EVENTS_NAME);
    using log = unlessMissingSync(() => Deno.openSync(path, { read: true, write: true }));
    if (log === undefined) return { ...EMPTY_LOG, line: "" };
    const { size } = log.statSync();
    const start = Math.max(0, size - TAIL_BYTES);
    log.seekSync(start, Deno.SeekMode.Start);
    const bytes = new Uint8Array(size - start);
    let filled = 0;
    for (let length = log.readSync(bytes); length !== null && length > 0;) {
      filled += length;
      length = log.readSync(bytes.subarray(filled));
    }
    if (bytes.subarray(0, filled).includes(0)) {
      log.truncateSync(firstHole(log));
      return this.#recoverLastEvent();
    }
    let end = bytes.subarray(0, filled).lastIndexOf(LINE_FEED) + 1;
    const lastEnd = end;
    while (end > 0) {
      const begin = end < 2 ? 0 : bytes.lastIndexOf(LINE_FEED, end - 2) + 1;
      const line = new TextDecoder().decode(bytes.subarray(begin, end - 1));
      const decoded = decodeJson(line, positionSchema);
      if (decoded.ok) {
        if (end < filled) log.truncateSync(start + end);
        const { sequence, told } = decoded.value;
        if (told === undefined) return { ...EMPTY_LOG, sequence, line };
        return { sequence, told: { outputBytes: told.output_bytes, rows: told.rows }, line };
      }
      end = begin;
    }
    if (lastEnd > 0) throw new Error(`The event log in ${this.#folder} is damaged`);
    if (filled > 0) log.truncateSync(start);
    return { ...EMPTY_LOG, line: "" };
  }
}

/** Returns the offset of the first zero. Pages reach the disk in any order, so lines may follow it. */
function firstHole(log: Deno.FsFile): number {
  for (let offset = 0;; offset += TAIL_BYTES) {
    const bytes = readAtSync(log, offset, TAIL_BYTES);
    const at = bytes.indexOf(0);
    if (at >= 0 || bytes.length < TAIL_BYTES) return offset + (at >= 0 ? at : bytes.length);
  }
}
