/**
 * Stores a job's events on its worker: one per line, in order and without gaps. The final event,
 * its verdict, also has a file of its own.
 */

import { join } from "node:path";
import { z } from "zod";
import { writeWholeSync } from "../../os/disk/whole_file.ts";
import { readJsonFileSync } from "../../os/json_file.ts";
import { type JobEvent, jobEventSchema } from "../../protocol/link/job_message.ts";
import { decodeJson } from "../../protocol/name/decode.ts";
import {
  isVerdict,
  type LogPosition,
  type ReportedOutput,
  type VerdictEvent,
} from "../core/job_record.ts";

/** The event log's name in a job's folder. */
export const EVENTS_NAME = "events.jsonl";
const VERDICT_NAME = "verdict.json";
const LINE_FEED = 10;
/** The tail of a log that is searched for its last event. Any event fits into one link message. */
const TAIL_BYTES = 2 * 1024 * 1024;

/** Beside an event, `told` records how much of the trainer's output had been reported. */
const positionSchema = z.object({
  sequence: z.int().min(1),
  told: z.object({ output_bytes: z.int().min(0), rows: z.int().min(0) }).optional(),
});

const EMPTY_LOG: LogPosition = { sequence: 0, told: { outputBytes: 0, rows: 0 } };

interface PendingEvent {
  readonly event: JobEvent;
  /** The serialized event. */
  readonly line: string;
}

/** The event log of one job. */
export class EventLog {
  readonly #folder: string;
  /** Events that could not be written yet, in order. The supervisor limits how many arrive. */
  #unwritten: PendingEvent[] = [];
  /** The verdict, until it is written to its own file. */
  #verdict: VerdictEvent | undefined;

  /** @param folder The job's folder, which need not exist yet. */
  constructor(folder: string) {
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
    this.#unwritten.push({ event, line: `${JSON.stringify(entry)}\n` });
    if (isVerdict(event)) this.#verdict = event;
    this.flush();
  }

  /**
   * Writes the pending events.
   *
   * @throws {Error} If the write fails.
   */
  flush(): void {
    // Write the verdict first, so that a log that the trainer has damaged cannot hide the results.
    if (this.#verdict !== undefined) this.#writeVerdict(this.#verdict);
    this.#verdict = undefined;
    if (this.#unwritten.length === 0) return;
    this.#appendText(this.#unwritten.map(({ line }) => line).join(""));
    this.#unwritten = [];
  }

  /**
   * Reads the verdict file, if there is one.
   *
   * @throws {Error} If it is damaged.
   */
  verdict(): Promise<VerdictEvent | undefined> {
    return Promise.try(() => this.verdictSync());
  }

  /** Like {@linkcode verdict}, for callers that cannot wait. */
  verdictSync(): VerdictEvent | undefined {
    const path = join(this.#folder, VERDICT_NAME);
    const event = readJsonFileSync(path, jobEventSchema, `the worker file ${path}`);
    return event !== undefined && isVerdict(event) ? event : undefined;
  }

  /**
   * Repairs the log after a crash, and returns its position and verdict. Truncated or damaged lines
   * at the end are removed. A verdict found in only one of its two places is copied to the other,
   * and numbered after the last surviving event.
   *
   * @throws {Error} If the log cannot be read or written, or is damaged beyond that.
   */
  async recover(): Promise<LogPosition & { readonly verdict: VerdictEvent | undefined }> {
    const { line, ...last } = this.#recoverLastEvent();
    const decoded = decodeJson(line, jobEventSchema);
    const logged = decoded.ok && isVerdict(decoded.value) ? decoded.value : undefined;
    const standalone = await this.#verdictIfReadable();
    if (logged !== undefined) {
      if (standalone === undefined) this.#writeVerdict(logged);
      return { ...last, verdict: logged };
    }
    if (standalone === undefined) return { ...last, verdict: undefined };
    const verdict = { ...standalone, sequence: last.sequence + 1 };
    if (verdict.sequence !== standalone.sequence) this.#writeVerdict(verdict);
    this.#appendText(`${JSON.stringify(verdict)}\n`);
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
    } catch {
      return undefined;
    }
  }

  /** Appends all of `text`, or nothing if a write fails. */
  #appendText(text: string): void {
    using log = Deno.openSync(join(this.#folder, EVENTS_NAME), { append: true, create: true });
    const { size } = log.statSync();
    try {
      let rest = new TextEncoder().encode(text);
      while (rest.length > 0) rest = rest.subarray(log.writeSync(rest));
    } catch (error) {
      log.truncateSync(size);
      throw error;
    }
  }

  #writeVerdict(verdict: VerdictEvent): void {
    writeWholeSync(join(this.#folder, VERDICT_NAME), `${JSON.stringify(verdict)}\n`);
  }

  /** Finds the last valid event in the log, and truncates whatever follows it. */
  #recoverLastEvent(): LogPosition & { readonly line: string } {
    let file: Deno.FsFile;
    try {
      file = Deno.openSync(join(this.#folder, EVENTS_NAME), { read: true, write: true });
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return { ...EMPTY_LOG, line: "" };
      throw error;
    }
    using log = file;
    const { size } = log.statSync();
    const start = Math.max(0, size - TAIL_BYTES);
    log.seekSync(start, Deno.SeekMode.Start);
    const bytes = new Uint8Array(size - start);
    let filled = 0;
    for (let length = log.readSync(bytes); length !== null && length > 0;) {
      filled += length;
      length = log.readSync(bytes.subarray(filled));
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
