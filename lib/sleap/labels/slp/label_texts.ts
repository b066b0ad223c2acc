/**
 * Reads strings from an `.slp` file. Sizes are checked first, because a few compressed bytes can
 * expand to more memory than any machine has.
 */

import { Dataset, type Group, type Metadata, Module } from "h5wasm/node";
import { LabelsRefused } from "./refusal.ts";

/** Maximum attribute size. SLEAP's have up to 64 kB. Higher: untrusted labels use more memory. */
const ATTRIBUTE_BYTES_MAX = 16 * 1024 ** 2;
/**
 * Maximum uncompressed size of a string list or of its chunks. Higher: untrusted labels use more
 * memory; lower: a thousand image-sequence videos fail.
 */
const LIST_BYTES_MAX = 256 * 1024 ** 2;
/** The least that one value of an attribute counts for, which limits their number. */
const VALUE_BYTES = 256 * 1024;
/** Maximum strings in a list, such as the list of videos. */
export const TEXTS_MAX = 5_000;
/** Variable-length strings per read. Higher: more memory. */
const TEXTS_AT_ONCE = 16;
/** HDF5's number for this character set. */
const UTF8 = 1;

/** h5py declares all bytes as ASCII, which the library decodes as Latin-1. SLEAP's JSON is UTF-8. */
class Utf8Dataset extends Dataset {
  override get metadata(): Metadata {
    return { ...super.metadata, cset: UTF8 };
  }
}

/**
 * Returns the string attribute `name` of `object`, if it has one.
 *
 * @throws {LabelsRefused} If it is too large.
 */
export function stringAttribute(object: Group | Dataset, name: string): string | undefined {
  const attribute = object.attrs[name];
  if (attribute === undefined || attribute.shape?.length !== 0) return undefined;
  requireAtMost(ATTRIBUTE_BYTES_MAX, attribute.metadata.size, `${object.path} ${name}`);
  const { value } = attribute;
  return typeof value === "string" ? value : undefined;
}

/**
 * Returns the values of an attribute that is a list or one value, as strings.
 *
 * @throws {LabelsRefused} If it is too large.
 */
export function stringsAttribute(object: Group, name: string): string[] {
  const attribute = object.attrs[name];
  if (attribute === undefined) return [];
  const { size, total_size: count } = attribute.metadata;
  if (count === 0) return [];
  // Every value of variable length may refer to one long string that is stored once.
  requireAtMost(ATTRIBUTE_BYTES_MAX, count * Math.max(size, VALUE_BYTES), `${object.path} ${name}`);
  return [attribute.json_value].flat().map(String);
}

/**
 * Returns the strings of a scalar or one-dimensional dataset.
 *
 * @throws {LabelsRefused} If it has another type or shape, or is too large.
 */
export function textsIn(stored: Dataset, rowsMax = TEXTS_MAX): string[] {
  const list = new Utf8Dataset(stored.file_id, stored.path);
  const { type, shape, size, vlen, chunks } = list.metadata;
  const rows = shape?.[0] ?? 1;
  // An empty list can have any type: h5py and h5wasm make it numeric.
  if (rows === 0) return [];
  const isList = type === Module.H5T_class_t.H5T_STRING.value && shape !== null &&
    shape.length <= 1 && rows <= rowsMax;
  if (!isList) {
    throw new LabelsRefused(
      `${list.path} in the labels must be a list of at most ${rowsMax} strings`,
    );
  }
  requireAtMost(LIST_BYTES_MAX, Math.max(rows, chunks?.[0] ?? 1) * size, list.path);
  if (!vlen || shape.length === 0) return [list.value].flat().map(String);
  const texts: string[] = [];
  let length = 0;
  for (let from = 0; from < rows; from += TEXTS_AT_ONCE) {
    // Check the total as we go: every row may refer to one long string that is stored once.
    for (const text of [list.slice([[from, from + TEXTS_AT_ONCE]])].flat().map(String)) {
      length += text.length;
      texts.push(text);
    }
    requireAtMost(LIST_BYTES_MAX, length, list.path);
  }
  return texts;
}

function requireAtMost(bytesMax: number, bytes: number, what: string): void {
  if (bytes <= bytesMax) return;
  throw new LabelsRefused(
    `The text in ${what} is too large: ${bytes} bytes (maximum ${bytesMax}); save the labels ` +
      "again in SLEAP",
  );
}
