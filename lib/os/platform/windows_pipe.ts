/**
 * Reads a child's output on Windows through a pipe that is polled.
 *
 * Deno's own pipes do not suit. Those of `node:child_process` abort this process if the child closes
 * its end just as a read begins (https://github.com/tokio-rs/mio/issues/1819). Those of `Deno.Command`
 * each occupy a thread.
 */

import { Buffer } from "node:buffer";
import { closeSync, constants, openSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

/** `PIPE_ACCESS_INBOUND` and `FILE_FLAG_FIRST_PIPE_INSTANCE`. */
const OPEN_MODE = 0x1 | 0x8_0000;
const REJECT_REMOTE_CLIENTS = 0x8;
const INVALID_HANDLE = -1n;
const BUFFER_BYTES = 256 * 1024;
/** The longest wait between polls. Higher: output arrives later. Lower: a quiet child costs more CPU. */
const POLL_MS_MAX = 32;

const SYMBOLS = {
  CreateNamedPipeW: {
    parameters: ["buffer", "u32", "u32", "u32", "u32", "u32", "u32", "pointer"],
    result: "isize",
  },
  PeekNamedPipe: {
    parameters: ["isize", "pointer", "u32", "pointer", "buffer", "pointer"],
    result: "i32",
  },
  ReadFile: { parameters: ["isize", "buffer", "u32", "buffer", "pointer"], result: "i32" },
  CloseHandle: { parameters: ["isize"], result: "i32" },
} as const;

/** Pass {@linkcode descriptor} to the child, then dispose of the pipe to close this process's copy. */
export class WindowsPipe implements Disposable {
  /** The end that is written to. */
  readonly descriptor: number;
  /** Ends when every writer has closed the pipe. Cancelling it ends a read that is waiting. */
  readonly output: ReadableStream<Uint8Array>;
  readonly #library = Deno.dlopen("kernel32.dll", SYMBOLS);
  readonly #handle: bigint;
  #isOpen = true;

  /** @throws {Error} If Windows refuses to create one. */
  constructor() {
    const name = `\\\\.\\pipe\\sleap-rtc-${crypto.randomUUID()}`;
    this.#handle = this.#library.symbols.CreateNamedPipeW(
      Buffer.from(`${name}\0`, "utf16le"),
      OPEN_MODE,
      REJECT_REMOTE_CLIENTS,
      1,
      0,
      BUFFER_BYTES,
      0,
      null,
    );
    try {
      if (this.#handle === INVALID_HANDLE) throw new Error("Cannot create a Windows pipe");
      this.descriptor = openSync(name, constants.O_WRONLY);
    } catch (error) {
      this.#close();
      throw error;
    }
    this.output = new ReadableStream({
      pull: (controller) => this.#pull(controller),
      cancel: () => this.#close(),
    });
  }

  [Symbol.dispose](): void {
    closeSync(this.descriptor);
  }

  async #pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> {
    for (let waitMs = 1; this.#isOpen; waitMs = Math.min(2 * waitMs, POLL_MS_MAX)) {
      const chunk = this.#readAvailable();
      if (chunk === undefined) {
        this.#close();
        return controller.close();
      }
      if (chunk.length > 0) return controller.enqueue(chunk);
      await delay(waitMs);
    }
  }

  /** Never blocks. Returns `undefined` at the end of the output. */
  #readAvailable(): Uint8Array | undefined {
    const { PeekNamedPipe, ReadFile } = this.#library.symbols;
    const count = new Uint32Array(1);
    if (PeekNamedPipe(this.#handle, null, 0, null, count, null) === 0) return undefined;
    const chunk = new Uint8Array(count[0] ?? 0);
    if (chunk.length === 0) return chunk;
    const isRead = ReadFile(this.#handle, chunk, chunk.length, count, null) !== 0;
    return isRead ? chunk.subarray(0, count[0]) : undefined;
  }

  #close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    if (this.#handle !== INVALID_HANDLE) this.#library.symbols.CloseHandle(this.#handle);
    this.#library.close();
  }
}
