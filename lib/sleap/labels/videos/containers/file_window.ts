/** Reads the headers that are scattered through a video, with few system calls. */

import { Buffer } from "node:buffer";
import type { FileHandle } from "node:fs/promises";

const WINDOW_BYTES_MIN = 4_096;
const WINDOW_BYTES_MAX = 262_144;
/** Reading over a shorter gap costs less than another system call. */
const GAP_BYTES_MAX = 32_768;

/** The bytes from `start` up to `end`. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Bytes beyond the end of the file are zero. */
export async function bytesAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  for (let filled = 0; filled < length;) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, position + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return bytes;
}

/** Reads further ahead while the requests lie close together, and skips large pictures. */
export class FileWindow {
  readonly size: number;
  readonly #file: FileHandle;
  #start = 0;
  #bytes: Buffer = Buffer.alloc(0);

  constructor(file: FileHandle, size: number) {
    this.#file = file;
    this.size = size;
  }

  /** Bytes beyond the end of the file are zero. */
  async read(position: number, length: number): Promise<Buffer> {
    if (position < 0 || position >= this.size) return Buffer.alloc(length);
    const end = this.#start + this.#bytes.length;
    if (position < this.#start || position + length > end) {
      const isNear = Math.abs(position - end) < GAP_BYTES_MAX;
      const ahead = isNear ? Math.min(2 * this.#bytes.length, WINDOW_BYTES_MAX) : 0;
      this.#bytes = await bytesAt(this.#file, position, Math.max(length, ahead, WINDOW_BYTES_MIN));
      this.#start = position;
    }
    return this.#bytes.subarray(position - this.#start, position - this.#start + length);
  }
}
