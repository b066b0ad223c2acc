/** Tails a supervisor's journal from a given offset. */

import { type PrintedLine, printedLineSchema } from "../../files/jobs/run_folder.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";

/** Size of one read. */
const CHUNK_BYTES = 64 * 1024;
/** Maximum reads per call. Higher: a flood blocks the worker for longer; lower: output lags. */
const READS_MAX = 16;
/** Maximum line length. A supervisor writes shorter lines, so a longer one means corruption. */
const LINE_BYTES_MAX = 1024 * 1024;
const LINE_FEED = 10;

export class JournalFollower {
  readonly #onLine: (line: PrintedLine) => void;
  readonly #path: string;
  readonly #buffer = new Uint8Array(CHUNK_BYTES);
  #rest = new Uint8Array();
  #bytes: number;
  #file: Deno.FsFile | undefined;
  /** Set at a zero, which only a power cut leaves. The journal ends there. */
  #isCut = false;

  /** @param bytes Offset of the first unreported line. */
  constructor(path: string, bytes: number, onLine: (line: PrintedLine) => void) {
    this.#onLine = onLine;
    this.#bytes = bytes;
    this.#path = path;
  }

  /** Offset of the first unreported line. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Reports new lines.
   *
   * @returns Whether the end of the file was reached.
   * @throws {Error} If the journal is unreadable, or a line is invalid. The next call opens it again,
   *   because a stale handle never recovers.
   */
  read(): boolean {
    try {
      if (this.#file === undefined) {
        this.#file = Deno.openSync(this.#path);
        this.#file.seekSync(this.#bytes, Deno.SeekMode.Start);
        this.#rest = new Uint8Array();
      }
      return this.#readOn(this.#file);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  #readOn(file: Deno.FsFile): boolean {
    for (let reads = 0; reads < READS_MAX; reads++) {
      const length = file.readSync(this.#buffer);
      if (length === null || length === 0 || this.#isCut) return true;
      const hole = this.#buffer.subarray(0, length).indexOf(0);
      this.#isCut = hole >= 0;
      this.#take(this.#buffer.subarray(0, this.#isCut ? hole : length));
    }
    return false;
  }

  #take(bytes: Uint8Array): void {
    let rest = new Uint8Array(this.#rest.length + bytes.length);
    rest.set(this.#rest);
    rest.set(bytes, this.#rest.length);
    for (let end = rest.indexOf(LINE_FEED); end >= 0; end = rest.indexOf(LINE_FEED)) {
      const decoded = decodeJson(
        new TextDecoder().decode(rest.subarray(0, end)),
        printedLineSchema,
      );
      if (!decoded.ok) {
        throw new Error(`Invalid line in the supervisor's journal: ${decoded.reason}`);
      }
      rest = rest.subarray(end + 1);
      // Advance first: the handler saves this offset with the line.
      this.#bytes += end + 1;
      this.#onLine(decoded.value);
    }
    if (rest.length > LINE_BYTES_MAX) {
      throw new Error(
        `A line in the supervisor's journal is longer than ${LINE_BYTES_MAX} bytes`,
      );
    }
    this.#rest = rest;
  }
}
