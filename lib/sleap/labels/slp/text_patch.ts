/** Overwrites strings in a file in place with strings of the same length. */

import { Buffer } from "node:buffer";
import { writeFully } from "../../../os/file_bytes.ts";

/** Size of one read. */
const CHUNK_BYTES = 4 * 1024 ** 2;

/** A string and its replacement. */
export interface TextPatch {
  readonly before: Uint8Array;
  readonly after: Uint8Array;
}

/**
 * Replaces every occurrence of each string in the file at `path`, in one pass. Returns the number
 * of occurrences of each.
 *
 * @param patches The strings must share a prefix, as JSON objects do.
 * @throws {Error} If a replacement has a different length, or the file cannot be read and written.
 */
export async function overwriteTexts(
  path: string,
  patches: readonly TextPatch[],
): Promise<readonly number[]> {
  for (const { before, after } of patches) {
    if (before.length === after.length && before.length > 0) continue;
    throw new Error(`The replacement text has ${after.length} bytes instead of ${before.length}`);
  }
  if (patches.length === 0) return [];
  using file = await Deno.open(path, { read: true, write: true });
  const found = new Map<number, TextPatch>();
  const start = commonStart(patches.map(({ before }) => before));
  if (start.length === 0) throw new Error("The texts to replace do not share a prefix");
  const longest = Math.max(...patches.map(({ before }) => before.length));
  const buffer = Buffer.alloc(Math.min(CHUNK_BYTES, file.statSync().size) + longest);
  let place = 0;
  let kept = 0;
  for (;;) {
    const count = await file.read(buffer.subarray(kept));
    if (count === null) break;
    const bytes = buffer.subarray(0, kept + count);
    for (let at = bytes.indexOf(start); at !== -1; at = bytes.indexOf(start, at + 1)) {
      const patch = patches.find(({ before }) => standsAt(bytes, at, before));
      if (patch !== undefined) found.set(place + at, patch);
    }
    // Keep the tail, since a match may span two reads.
    kept = Math.min(longest - 1, bytes.length);
    place += bytes.length - kept;
    buffer.copyWithin(0, bytes.length - kept, bytes.length);
  }
  for (const [at, { after }] of found) {
    await file.seek(at, Deno.SeekMode.Start);
    await writeFully(file, after);
  }
  const patched = [...found.values()];
  // Of several patches for one string, only the first is ever found.
  return patches.map(({ before }) =>
    patched.filter((each) => Buffer.compare(each.before, before) === 0).length
  );
}

function standsAt(bytes: Buffer, at: number, text: Uint8Array): boolean {
  const end = at + text.length;
  return end <= bytes.length && bytes.compare(text, 0, text.length, at, end) === 0;
}

/** Returns the common prefix of `texts`. */
function commonStart(texts: readonly Uint8Array[]): Uint8Array {
  const [first = new Uint8Array()] = texts;
  const end = first.findIndex((byte, index) => texts.some((text) => text[index] !== byte));
  return end === -1 ? first : first.subarray(0, end);
}
