/** Identifies a file's type by its first bytes. */

import { readAtSync, readFully } from "../../../os/file_bytes.ts";

/** The number of bytes needed. */
export const SIGNATURE_BYTES = 64;

const KINDS: readonly { readonly name: string; readonly at: number; readonly text: string }[] = [
  { name: "a ZIP archive", at: 0, text: "PK\x03\x04" },
  { name: "a gzip archive", at: 0, text: "\x1f\x8b" },
  { name: "an MP4 video", at: 4, text: "ftyp" },
  { name: "an AVI video", at: 0, text: "RIFF" },
  { name: "a Matroska video", at: 0, text: "\x1a\x45\xdf\xa3" },
  { name: "a PNG image", at: 0, text: "\x89PNG" },
  { name: "a JPEG image", at: 0, text: "\xff\xd8\xff" },
  { name: "a PDF document", at: 0, text: "%PDF" },
  { name: "a NumPy array", at: 0, text: "\x93NUMPY" },
  { name: "a JSON file", at: 0, text: "{" },
  { name: "a JSON file", at: 0, text: "[" },
  { name: "a web page or XML file", at: 0, text: "<" },
];

const HDF5 = "\x89HDF\r\n\x1a\n";

/** Whether a file that begins with `head` is HDF5 (HDF5 File Format Specification, II.A). */
export function isHdf5(head: Uint8Array): boolean {
  return latin1(head).startsWith(HDF5);
}

/** An HDF5 file may start with a user block, whose size is this times a power of two. */
const USER_BLOCK_BYTES = 512;
/** One read covers the first eight places at which a superblock may be. */
const FIRST_READ_BYTES = 128 * USER_BLOCK_BYTES;

/** Returns the offset of the HDF5 superblock, found as HDF5's readers find it, if there is one. */
export function hdf5Start(file: Deno.FsFile): number | undefined {
  return superblockOffsets(file.statSync().size)
    .find((offset) => isHdf5(readAtSync(file, offset, HDF5.length)));
}

function* superblockOffsets(size: number): Generator<number> {
  for (let offset = 0; offset < size; offset = Math.max(USER_BLOCK_BYTES, 2 * offset)) yield offset;
}

/** Whether a file that begins with `head` is a ZIP archive. An empty one has only an end record. */
export function isZip(head: Uint8Array): boolean {
  const text = latin1(head);
  return text.startsWith("PK\x03\x04") || text.startsWith("PK\x05\x06");
}

/** Describes the type of a file that begins with `head`, for a message. */
export function describeContent(head: Uint8Array): string {
  const text = latin1(head);
  const known = KINDS.find(({ at, text: wanted }) => text.startsWith(wanted, at));
  if (known !== undefined) return known.name;
  return /^[\t\n\r -~]*$/.test(text) ? "a text file" : "not an HDF5 file";
}

/**
 * Returns the file size that the superblock states ("end of file address"; HDF5 File Format
 * Specification, II.A), or `undefined` for an unknown superblock. A smaller file is truncated.
 */
export function hdf5Bytes(head: Uint8Array): number | undefined {
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength);
  if (head.byteLength < SIGNATURE_BYTES) return undefined;
  const version = view.getUint8(8);
  const offsetBytes = view.getUint8(version < 2 ? 13 : 9);
  const at = [40, 44, 28, 28][version];
  if (at === undefined || offsetBytes !== 8) return undefined;
  return Number(view.getBigUint64(at, true));
}

function latin1(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes.subarray(0, SIGNATURE_BYTES));
}

/** Whether the file at `path` may hold labels: it is HDF5, possibly after a user block. */
export async function isLabels(path: string): Promise<boolean> {
  // Check the type first: opening a FIFO blocks until it has a writer.
  const { isFile, size } = await Deno.stat(path);
  if (!isFile) return false;
  // No synchronous call, since a worker's main thread reads files on mounts with this.
  using file = await Deno.open(path);
  const start = new Uint8Array(Math.min(size, FIRST_READ_BYTES));
  await readFully(file, start);
  for (const offset of superblockOffsets(size)) {
    if (isHdf5(start.subarray(offset))) return true;
    if (offset < start.length) continue;
    const head = new Uint8Array(HDF5.length);
    await file.seek(offset, Deno.SeekMode.Start);
    await readFully(file, head);
    if (isHdf5(head)) return true;
  }
  return false;
}
