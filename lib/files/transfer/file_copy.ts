/** Copies files in one pass, and checks the bytes that it writes. */

import { lstatSync } from "node:fs";
import { crc32 } from "node:zlib";
import { readParts, writeFully } from "../../os/file_bytes.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";
import { sha256OfBytes } from "./file_digest.ts";
import { knownCrc32, StreamDigest } from "./stream_digest.ts";

/** Higher: reading and hashing a small file blocks the process for longer. */
const SMALL_BYTES_MAX = 512 * 1024;

/** The source and the destination of a copy. */
export interface FileCopy {
  readonly from: string;
  readonly to: string;
  /** Receives each part after it is written. Its bytes are valid until the call has finished. */
  each(part: Uint8Array): unknown;
}

/** Copies a file without checking it. */
export async function copyFile({ from, to, each }: FileCopy): Promise<void> {
  using copy = await Deno.open(to, { write: true, create: true, truncate: true, mode: 0o600 });
  for await (const part of readParts(from)) {
    await writeFully(copy, part);
    await each(part);
  }
}

/** Copies a file, and returns whether it has the SHA-256 of `entry`. */
export async function copyVerified(entry: FileEntry, copy: FileCopy): Promise<boolean> {
  using digest = new StreamDigest(entry.bytes);
  await copyFile({
    ...copy,
    async each(part) {
      await digest.update(part);
      await copy.each(part);
    },
  });
  return await digest.end() === entry.sha256;
}

/**
 * Like {@linkcode copyVerified}, but compares only the size and CRC-32 if this process has already
 * hashed that content. This finds accidents at a fraction of the cost, but not forgeries.
 */
export async function copyChecked(entry: FileEntry, copy: FileCopy): Promise<boolean> {
  const expected = knownCrc32(entry.sha256);
  if (expected === undefined) return await copyVerified(entry, copy);
  let crc = 0;
  let bytes = 0;
  await copyFile({
    ...copy,
    each(part) {
      crc = crc32(part, crc);
      bytes += part.length;
      return copy.each(part);
    },
  });
  return crc === expected && bytes === entry.bytes;
}

/** Returns the content of a small file on this machine's own disk, if it is that of `entry`. */
export function readSmallVerified(entry: FileEntry, path: string): Uint8Array | undefined {
  // A link may lead to a mount that hangs.
  const info = entry.bytes <= SMALL_BYTES_MAX && lstatSync(path, { throwIfNoEntry: false });
  if (!info || !info.isFile() || info.size !== entry.bytes) return undefined;
  const bytes = Deno.readFileSync(path);
  return sha256OfBytes(bytes) === entry.sha256 ? bytes : undefined;
}
