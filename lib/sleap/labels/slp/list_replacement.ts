/**
 * Replaces lists of strings at the root of an HDF5 file, without reading its other data.
 *
 * `h5wasm` cannot delete a dataset, and an existing list may have a fixed width or a numeric type.
 * So a new group gets the new lists and hard links to everything else, and the superblock (HDF5 File
 * Format Specification, II.A) is pointed at it as the root.
 */

import type { GuessableDataTypes, OutputData } from "h5wasm/node";
import { readAtSync, writeFully } from "../../../os/file_bytes.ts";
import { damaged, numberAt } from "./hdf5_number.ts";
import { headerAddress, withLabelsFile } from "./labels_file.ts";
import { LabelsRefused } from "./refusal.ts";
import { hdf5Start } from "./signature.ts";

const NEW_ROOT = "sleap-rtc-new-root";
const SUPERBLOCK_BYTES_MAX = 100;
/** The end of a symbol table entry, which may cache where the group's names are. */
const CACHE_BYTES = 24;

/** Changes the file in place. It is not atomic, so use it only on a copy. */
export async function replaceLists(
  path: string,
  lists: ReadonlyMap<string, string[]>,
): Promise<void> {
  if (lists.size === 0) return;
  const address = await withLabelsFile(path, "a", (file) => {
    const kept = file.keys().filter((name) => !lists.has(name));
    const root = file.create_group(NEW_ROOT);
    for (const name of kept) file.create_hard_link(`/${name}`, `/${NEW_ROOT}/${name}`);
    for (const [name, { value, shape, dtype }] of Object.entries(file.attrs)) {
      const type = dtype === "unknown" ? null : dtype;
      root.create_attribute(name, attributeData(name, value), shape, type);
    }
    for (const [name, data] of lists) {
      const shape = [data.length];
      root.create_dataset({ name, data, shape, dtype: "S", chunks: shape, maxshape: [null] });
    }
    return headerAddress(file, NEW_ROOT);
  });
  using file = await Deno.open(path, { read: true, write: true });
  const start = hdf5Start(file);
  if (start === undefined) throw damaged("missing superblock");
  const superblock = readAtSync(file, start, SUPERBLOCK_BYTES_MAX);
  setRoot(superblock, address);
  await file.seek(start, Deno.SeekMode.Start);
  await writeFully(file, superblock);
}

/** SLEAP writes no attribute at the root, and the library cannot write all kinds that it reads. */
function attributeData(name: string, value: OutputData | null): GuessableDataTypes {
  if (typeof value === "bigint") return BigInt64Array.of(value);
  if (typeof value === "string" || typeof value === "number") return value;
  throw new LabelsRefused(`Its attribute ${name} cannot be copied. Save it again in SLEAP.`);
}

function setRoot(superblock: Uint8Array, address: number): void {
  const put = (at: number, bytes: number, value: number) =>
    superblock.set(Array.from({ length: bytes }, (_, n) => Math.floor(value / 256 ** n) % 256), at);
  const version = numberAt(superblock, 8, 1);
  if (version < 2) {
    const offsetBytes = numberAt(superblock, 13, 1);
    const lengthBytes = numberAt(superblock, 14, 1);
    const at = (version === 0 ? 24 : 28) + 4 * offsetBytes + lengthBytes;
    put(at, offsetBytes, address);
    put(at + offsetBytes, CACHE_BYTES, 0);
  } else {
    const offsetBytes = numberAt(superblock, 9, 1);
    const end = 12 + 4 * offsetBytes;
    put(end - offsetBytes, offsetBytes, address);
    put(end, 4, checksum(superblock.subarray(0, end)));
  }
}

/** Computes Bob Jenkins's lookup3 hash, which is HDF5's checksum. */
function checksum(bytes: Uint8Array): number {
  const padded = new Uint8Array(12 * Math.ceil(bytes.length / 12));
  padded.set(bytes);
  const rotate = (word: number, bits: number) => word << bits | word >>> 32 - bits;
  const seed = 0xdeadbeef + bytes.length;
  let a = seed;
  let b = seed;
  let c = seed;
  for (let at = 0; at < padded.length; at += 12) {
    for (const bits of at === 0 ? [] : [4, 6, 8, 16, 19, 4]) {
      [a, b, c] = [b, c + b | 0, a - c ^ rotate(c, bits)];
    }
    a += numberAt(padded, at, 4);
    b += numberAt(padded, at + 4, 4);
    c += numberAt(padded, at + 8, 4);
  }
  for (const bits of [14, 11, 25, 16, 4, 14, 24]) [a, b, c] = [b, (c ^ b) - rotate(b, bits), a];
  return b >>> 0;
}
