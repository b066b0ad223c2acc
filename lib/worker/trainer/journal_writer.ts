/** Appends a trainer's output to its supervisor's journal. */

import { Buffer } from "node:buffer";
import { outlastHiccup } from "../../os/disk/hiccup.ts";

/**
 * Keeps the output in memory during a hiccup of the disk. The rate limit on a trainer's output and the
 * time limit of a hiccup bound its size.
 */
export class JournalWriter {
  readonly #path: string;
  #file: Deno.FsFile | undefined;
  #pending = new Uint8Array();
  #writing: Promise<void> = Promise.resolve();

  /** @throws {Error} If the journal cannot be opened. */
  constructor(path: string) {
    this.#path = path;
    this.#file = this.#open();
  }

  /** Resolves when `text` and all before it are written. After one rejection, all calls reject. */
  append(text: string): Promise<void> {
    const isIdle = this.#pending.length === 0;
    this.#pending = Buffer.concat([this.#pending, Buffer.from(text)]);
    if (isIdle) this.#writing = outlastHiccup(() => this.#writePending());
    return this.#writing;
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  #writePending(): void {
    try {
      while (this.#pending.length > 0) {
        this.#file ??= this.#open();
        this.#pending = this.#pending.subarray(this.#file.writeSync(this.#pending));
      }
    } catch (error) {
      // A stale handle never recovers.
      this.close();
      throw error;
    }
  }

  #open(): Deno.FsFile {
    return Deno.openSync(this.#path, { append: true });
  }
}
