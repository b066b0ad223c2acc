/** Tails a trainer's training logs. */

import { closeSync, readSync } from "node:fs";
import { errorMessage } from "../../base/error_message.ts";
import { mayExistSync } from "../../os/disk/existence.ts";
import { isHiccup } from "../../os/disk/hiccup.ts";
import {
  type EpochRow,
  type LogEntry,
  TrainingLogParser,
} from "../../sleap/runner/training_log.ts";
import { openTrainerFile } from "./trainer_file.ts";

/** Size of one read. */
const CHUNK_BYTES = 64 * 1024;
/**
 * Maximum log size. Higher: a runaway job starves the worker's links; lower: long trainings stop
 * reporting.
 */
const LOG_BYTES_MAX = 64 * 1024 * 1024;
/** Maximum rows reported. Higher: a runaway trainer fills the event log. */
const ROWS_MAX = 100_000;

/** Callbacks for a log's rows and errors. */
export interface LogFollowerHandlers {
  epoch(row: EpochRow): void;
  /** A log, or one of its lines, cannot be read. */
  unreadable(reason: string): void;
}

/** Follows one log per stage of a job, in stage order. */
export class LogFollower {
  readonly #logs: readonly OneLog[];
  readonly #handlers: LogFollowerHandlers;
  /** Rows read, and rows reported (including those before a restart). */
  #seen = 0;
  #reported: number;

  /**
   * @param logs The candidate log paths of each stage. The first that exists is followed.
   * @param reported The number of rows, over all logs, to skip because they were already reported.
   */
  constructor(logs: readonly (readonly string[])[], handlers: LogFollowerHandlers, reported = 0) {
    this.#handlers = handlers;
    this.#reported = reported;
    const { unreadable } = handlers;
    this.#logs = logs.map((paths) =>
      new OneLog(paths, { epoch: (row) => this.#take(row), unreadable })
    );
  }

  /** Rows reported, including those before a restart. */
  get rows(): number {
    return this.#reported;
  }

  /** Reports new rows. With `stages`, only those of that many stages from the first. */
  read(stages?: number): void {
    const logs = this.#logs.slice(0, stages);
    // Open all before reading any. If a stage's log exists, the earlier ones are complete, so rows
    // are counted in the same order after a restart.
    for (const log of logs) log.open();
    for (const log of logs) log.read();
  }

  /** Reports the remaining rows and closes the files. */
  end(): void {
    this.read();
    for (const log of this.#logs) log.end();
  }

  /** Closes the files without reading further. */
  close(): void {
    for (const log of this.#logs) log.close();
  }

  #take(row: EpochRow): void {
    this.#seen++;
    if (this.#seen === ROWS_MAX + 1) {
      const reason = `The trainer's logs have more than ${ROWS_MAX} rows; later rows are not shown`;
      this.#handlers.unreadable(reason);
    }
    if (this.#seen > ROWS_MAX || this.#seen <= this.#reported) return;
    // Advance first: the handler saves this count with the row.
    this.#reported = this.#seen;
    this.#handlers.epoch(row);
  }
}

/**
 * Follows one log, and never throws. After a hiccup of the disk it reads on. Any other error is reported
 * once, and the log is then ignored.
 */
class OneLog {
  readonly #paths: readonly string[];
  readonly #handlers: LogFollowerHandlers;
  readonly #parser = new TrainingLogParser();
  readonly #decoder = new TextDecoder();
  #file: number | undefined;
  #bytes = 0;
  #broken = false;

  constructor(paths: readonly string[], handlers: LogFollowerHandlers) {
    this.#paths = paths;
    this.#handlers = handlers;
  }

  /** Opens the log if it exists yet. */
  open(): void {
    this.#guarded(() => this.#file ??= openFirst(this.#paths));
  }

  /** Reports new rows if the log is open. */
  read(): void {
    this.#guarded(() => {
      if (this.#file === undefined) return;
      // A training that starts again with a smaller batch writes a new log.
      const isRemoved = !this.#paths.some((path) => mayExistSync(path));
      this.#readOn(this.#file);
      if (!isRemoved) return;
      this.#report(this.#parser.end());
      closeSync(this.#file);
      this.#file = undefined;
    });
  }

  /** Reports the remaining row and closes the file. */
  end(): void {
    if (!this.#broken) this.#report(this.#parser.end());
    this.close();
  }

  /** Closes the file without reading further. */
  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
    this.#broken = true;
  }

  #guarded(work: () => void): void {
    if (this.#broken) return;
    try {
      work();
    } catch (error) {
      if (isHiccup(error)) return;
      this.#broken = true;
      const reason = errorMessage(error);
      this.#handlers.unreadable(`The trainer's log cannot be read: ${reason}`);
    }
  }

  #readOn(file: number): void {
    const buffer = new Uint8Array(CHUNK_BYTES);
    for (
      let length = readSync(file, buffer);
      length > 0;
      length = readSync(file, buffer)
    ) {
      this.#bytes += length;
      if (this.#bytes > LOG_BYTES_MAX) {
        throw new Error(`The log is larger than ${LOG_BYTES_MAX} bytes`);
      }
      const text = this.#decoder.decode(buffer.subarray(0, length), { stream: true });
      this.#report(this.#parser.push(text));
    }
  }

  #report(entries: readonly LogEntry[]): void {
    for (const entry of entries) {
      if (entry.kind === "row") this.#handlers.epoch(entry.row);
      else this.#handlers.unreadable(entry.reason);
    }
  }
}

/** Opens the first of `paths` that is a file, if any. */
function openFirst(paths: readonly string[]): number | undefined {
  for (const path of paths) {
    const file = openTrainerFile(path);
    if (file !== undefined) return file;
  }
  return undefined;
}
