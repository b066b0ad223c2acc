/** Tails a trainer's training logs. */

import { Buffer } from "node:buffer";
import { closeSync, readSync } from "node:fs";
import { mayExistSync } from "../../os/disk/existence.ts";
import { diskErrorMessage, isHiccup } from "../../os/disk/hiccup.ts";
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

/** The bytes by which a log that is opened again is told from a new one. About two rows. */
const TAIL_BYTES = 512;

/** Callbacks for a log's rows and errors. */
export interface LogFollowerHandlers {
  epoch(row: EpochRow): void;
  /** A log, or one of its lines, cannot be read. */
  unreadable(reason: string): void;
}

/** The calls that reach the disk. */
export interface LogDisk {
  open(path: string): number | undefined;
  read(file: number, into: Uint8Array, at: number): number;
}

const SYSTEM_DISK: LogDisk = {
  open: openTrainerFile,
  read: (file, into, at) => readSync(file, into, 0, into.length, at),
};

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
  constructor(
    logs: readonly (readonly string[])[],
    handlers: LogFollowerHandlers,
    reported = 0,
    disk = SYSTEM_DISK,
  ) {
    this.#handlers = handlers;
    this.#reported = reported;
    const { unreadable } = handlers;
    this.#logs = logs.map((paths) =>
      new OneLog(paths, { epoch: (row) => this.#take(row), unreadable }, disk)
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
 * Follows one log, and never throws. After a hiccup of the disk it opens the log again, because a stale
 * handle never recovers. Any other error is reported once, and the log is then ignored.
 */
class OneLog {
  readonly #paths: readonly string[];
  readonly #handlers: LogFollowerHandlers;
  readonly #disk: LogDisk;
  readonly #parser = new TrainingLogParser();
  readonly #decoder = new TextDecoder();
  #file: number | undefined;
  /** Counts the logs that this one has replaced too. */
  #bytes = 0;
  /** How far the current log was read, and the bytes before that place. */
  #offset = 0;
  #tail = Buffer.alloc(0);
  /** Set from a hiccup until the log has been read to its end. */
  #hiccup: unknown;
  #broken = false;

  constructor(paths: readonly string[], handlers: LogFollowerHandlers, disk: LogDisk) {
    this.#paths = paths;
    this.#disk = disk;
    this.#handlers = handlers;
  }

  /** Opens the log if it exists yet. */
  open(): void {
    this.#guarded(() => {
      if (this.#file !== undefined) return;
      this.#file = openFirst(this.#paths, this.#disk);
      // A hiccup before the first row has hidden nothing if there is no log.
      if (this.#file === undefined && this.#offset === 0) this.#hiccup = undefined;
      if (this.#file === undefined || this.#offset === 0) return;
      const found = Buffer.alloc(this.#tail.length);
      this.#disk.read(this.#file, found, this.#offset - found.length);
      if (!found.equals(this.#tail)) this.#endCurrent();
    });
  }

  /** Reports new rows if the log is open. */
  read(): void {
    this.#guarded(() => this.#readOpen());
    if (this.#hiccup === undefined) return;
    // There may be no later call, and the next stage's rows must not come first.
    this.open();
    this.#guarded(() => this.#readOpen());
  }

  /** Reports the remaining row, or that rows may be missing, and closes the file. */
  end(): void {
    if (!this.#broken && this.#hiccup !== undefined) this.#giveUp(this.#hiccup);
    if (!this.#broken) this.#report(this.#parser.end());
    this.close();
  }

  /** Closes the file without reading further. */
  close(): void {
    this.#closeFile();
    this.#broken = true;
  }

  #guarded(work: () => void): void {
    if (this.#broken) return;
    try {
      work();
    } catch (error) {
      if (!isHiccup(error)) return this.#giveUp(error);
      this.#hiccup = error;
      this.#closeFile();
    }
  }

  #giveUp(error: unknown): void {
    this.#broken = true;
    this.#handlers.unreadable(`The trainer's log cannot be read: ${diskErrorMessage(error)}`);
  }

  #closeFile(): void {
    const file = this.#file;
    this.#file = undefined;
    try {
      if (file !== undefined) closeSync(file);
    } catch (error) {
      // The system has released the descriptor all the same.
      if (!isHiccup(error)) throw error;
    }
  }

  #readOpen(): void {
    if (this.#file === undefined) return;
    // A training that starts again with a smaller batch writes a new log.
    const isRemoved = !this.#paths.some((path) => mayExistSync(path));
    this.#readOn(this.#file);
    this.#hiccup = undefined;
    if (!isRemoved) return;
    this.#endCurrent();
    this.#closeFile();
  }

  /** Reports the last row of a log that has gone, so that the next is read from its start. */
  #endCurrent(): void {
    this.#offset = 0;
    this.#tail = Buffer.alloc(0);
    this.#report(this.#parser.end());
  }

  #readOn(file: number): void {
    const buffer = new Uint8Array(CHUNK_BYTES);
    for (let length; (length = this.#disk.read(file, buffer, this.#offset)) > 0;) {
      const chunk = buffer.subarray(0, length);
      this.#bytes += length;
      this.#offset += length;
      this.#tail = Buffer.concat([this.#tail, chunk]).subarray(-TAIL_BYTES);
      if (this.#bytes > LOG_BYTES_MAX) {
        throw new Error(`The log is larger than ${LOG_BYTES_MAX} bytes`);
      }
      this.#report(this.#parser.push(this.#decoder.decode(chunk, { stream: true })));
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
function openFirst(paths: readonly string[], disk: LogDisk): number | undefined {
  for (const path of paths) {
    const file = disk.open(path);
    if (file !== undefined) return file;
  }
  return undefined;
}
