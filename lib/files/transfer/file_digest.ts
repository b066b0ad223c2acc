/** Hashes files and builds the manifests of transfers. */

import { createHash } from "node:crypto";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { isSha256, type Sha256 } from "../../base/id.ts";
import { LINK_MESSAGE_BYTES_MAX } from "../../base/limits.ts";
import { isMetadataFile } from "../../base/system_file.ts";
import { utf8Length } from "../../base/utf8.ts";
import { readParts } from "../../os/file_bytes.ts";
import {
  type FileEntry,
  FILES_MAX,
  type Manifest,
  relativePathSchema,
  TRANSFER_BYTES_MAX,
} from "../../protocol/job/manifest.ts";
import { decode } from "../../protocol/decoding/decode.ts";
import { nameFault, nameKey } from "../../protocol/name/file_name.ts";
import { type FileDigest, ThreadedDigest } from "./threaded_digest.ts";

/** The largest manifest that fits into a message together with the message's other fields. */
const MANIFEST_BYTES_MAX = LINK_MESSAGE_BYTES_MAX - 16 * 1024;

/**
 * Returns a file's size and SHA-256. A large file is hashed on another thread.
 *
 * @param beat Called with the size of each read. It can abort by throwing.
 */
export async function digestFile(
  path: string,
  beat: (bytes: number) => void = () => {},
): Promise<FileDigest> {
  using threaded = await ThreadedDigest.ifLarge(path);
  if (threaded !== undefined) return await threaded.result(beat);
  const digest = createHash("sha256");
  let bytes = 0;
  for await (const part of readParts(path)) {
    digest.update(part);
    beat(part.length);
    bytes += part.length;
  }
  return { bytes, sha256: sha256Of(digest.digest("hex")) };
}

export function sha256OfBytes(bytes: Uint8Array): Sha256 {
  return sha256Of(createHash("sha256").update(bytes).digest("hex"));
}

export function sha256OfText(text: string): Sha256 {
  return sha256OfBytes(new TextEncoder().encode(text));
}

/** The CRC-32 of `bytes`, as 8 hexadecimal digits. Costs a fifth of their SHA-256. */
export function crc32OfBytes(bytes: Uint8Array): string {
  return crc32(bytes).toString(16).padStart(8, "0");
}

/** Validates a hexadecimal digest. */
export function sha256Of(hex: string): Sha256 {
  if (!isSha256(hex)) throw new Error(`The digest ${hex} is not 64 hexadecimal digits`);
  return hex;
}

/**
 * Builds the manifest of the regular files under `folder`, sorted by path. Links are skipped,
 * because their targets may not be ours to send. If there are too many files, the deepest are left
 * out first.
 *
 * @param leftOut Called for each file that cannot be sent, with the reason.
 * @param beat Called after each read. It can abort by throwing.
 * @param isWanted Selects the files by their paths. The others are not read.
 * @throws {Error} If the folder cannot be read.
 */
export async function describeFolder(
  folder: string,
  leftOut: (path: string, why: string) => void = () => {},
  beat: () => void = () => {},
  isWanted: (path: string) => boolean = () => true,
): Promise<Manifest> {
  const files: FileEntry[] = [];
  const keys = new Set<string>();
  let listBytes = utf8Length(JSON.stringify({ files }));
  let bytes = 0;
  const depth = (path: string) => path.split("/").length;
  const paths = (await pathsUnder(folder, "")).filter(isWanted).toSorted();
  for (const path of paths.toSorted((one, other) => depth(one) - depth(other))) {
    const named = decode(path, relativePathSchema);
    if (!named.ok) {
      leftOut(path, nameFault(path) ?? named.reason);
      continue;
    }
    if (keys.has(nameKey(path))) {
      leftOut(path, "another file has the same name except for upper and lower case");
      continue;
    }
    const place = join(folder, path);
    // Check the size first: a huge sparse file takes no disk space, but days to read.
    const isSmallEnough = files.length < FILES_MAX &&
      bytes + (await Deno.stat(place)).size <= TRANSFER_BYTES_MAX;
    const entry = isSmallEnough ? { path, ...await digestFile(place, beat) } : undefined;
    const entryBytes = utf8Length(`${JSON.stringify(entry)},`);
    if (entry === undefined || listBytes + entryBytes > MANIFEST_BYTES_MAX) {
      leftOut(path, "there are too many files, or they are too large");
    } else {
      files.push(entry);
      keys.add(nameKey(path));
      listBytes += entryBytes;
      bytes += entry.bytes;
    }
  }
  return { files: files.toSorted((one, other) => one.path < other.path ? -1 : 1) };
}

async function pathsUnder(folder: string, prefix: string): Promise<string[]> {
  const paths: string[] = [];
  for await (const entry of Deno.readDir(join(folder, prefix))) {
    if (isMetadataFile(entry.name)) continue;
    const path = prefix === "" ? entry.name : `${prefix}/${entry.name}`;
    if (entry.isDirectory) paths.push(...await pathsUnder(folder, path));
    else if (entry.isFile) paths.push(path);
  }
  return paths;
}
