/** Computes, writes and reads the lists of a file's chunks. */

import { crc32 } from "node:zlib";
import { readParts } from "../../os/file_bytes.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { type Chunk, CHUNKS_PER_MESSAGE } from "../../protocol/link/transfer_message.ts";
import { ChunkCutter } from "../core/chunk_cutter.ts";

/** Collects the chunks of one file, whose parts are passed in order. */
class ChunkList {
  readonly #cutter = new ChunkCutter();
  #chunks: Chunk[] = [];
  #crc = 0;
  #bytes = 0;

  /** The number of finished chunks that have not been taken. */
  get length(): number {
    return this.#chunks.length;
  }

  /** Adds the next part of the file. */
  read(part: Uint8Array): void {
    for (let from = 0; from < part.length;) {
      const cut = this.#cutter.next(part, from);
      const end = cut ?? part.length;
      this.#crc = crc32(part.subarray(from, end), this.#crc);
      this.#bytes += end - from;
      if (cut !== undefined) this.#cut();
      from = end;
    }
  }

  /** Removes and returns the finished chunks. */
  take(): Chunk[] {
    const chunks = this.#chunks;
    this.#chunks = [];
    return chunks;
  }

  /** Finishes the last chunk, and returns the remaining ones. */
  end(): Chunk[] {
    if (this.#bytes > 0) this.#cut();
    return this.take();
  }

  #cut(): void {
    this.#chunks.push([this.#crc, this.#bytes]);
    this.#crc = 0;
    this.#bytes = 0;
  }
}

/** Yields a file's chunks in batches that fit into a message. Calls `beat` after each read. */
export async function* listChunks(
  path: string,
  beat: () => void = () => {},
): AsyncGenerator<Chunk[]> {
  const list = new ChunkList();
  for await (const part of readParts(path)) {
    list.read(part);
    beat();
    // One part adds far fewer chunks than the other half of the limit.
    if (list.length > CHUNKS_PER_MESSAGE / 2) yield list.take();
  }
  const rest = list.end();
  if (rest.length > 0) yield rest;
}

/** Writes a list as pairs of CRC-32 and length, in this machine's byte order. */
export async function writeChunks(path: string, chunks: readonly Chunk[]): Promise<void> {
  const numbers = Uint32Array.from(chunks.flat());
  await Deno.writeFile(path, new Uint8Array(numbers.buffer), { mode: 0o600 });
}

/**
 * Reads a list from {@linkcode writeChunks}, or an empty one if the file is missing. It is not
 * validated, since a damaged list only yields wrong or fewer matches.
 */
export async function readChunks(path: string): Promise<Uint32Array> {
  const { buffer, byteLength } = await unlessMissing(Deno.readFile(path)) ?? new Uint8Array();
  return new Uint32Array(buffer, 0, Math.floor(byteLength / Uint32Array.BYTES_PER_ELEMENT));
}
