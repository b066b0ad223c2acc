/** Reads the pages of a TIFF file, which MediaInfo does not report. */

import type { Buffer } from "node:buffer";
import { open } from "node:fs/promises";
import { bytesAt } from "./containers/file_window.ts";

/** Higher: a damaged file takes longer; lower: longer stacks have no known length. */
const PAGES_MAX = 200_000;
const TIFF_TAGS = { width: 256, height: 257, samples: 277, format: 339, depth: 32_997 } as const;
const TIFF_UNSIGNED = 1;

/** What a TIFF file holds. */
export interface TiffLayout {
  /** `undefined` if there are too many to count. */
  readonly pages: number | undefined;
  readonly height: number;
  readonly width: number;
  /** The channels or slices within one page. */
  readonly planes: number;
  /** Whether the pixels are floats or signed integers. */
  readonly isSigned: boolean;
}

/**
 * Returns the layout of a TIFF or BigTIFF file, or `undefined` for other formats.
 *
 * @param pagesMax Where counting stops.
 */
export async function readTiffLayout(
  path: string,
  pagesMax = PAGES_MAX,
): Promise<TiffLayout | undefined> {
  await using file = await open(path);
  const { size } = await file.stat();
  const head = await bytesAt(file, 0, 16);
  const order = head.toString("latin1", 0, 2);
  const numberIn = (bytes: Buffer, at: number, length: number) => {
    const digits = [...bytes.subarray(at, at + length)];
    return (order === "II" ? digits.toReversed() : digits).reduce((sum, one) => sum * 256 + one, 0);
  };
  const version = numberIn(head, 2, 2);
  if (!["II", "MM"].includes(order) || ![42, 43].includes(version)) return undefined;
  const [countBytes, offsetBytes] = version === 42 ? [2, 4] : [8, 8];
  const entryBytes = 4 + 2 * offsetBytes;
  const numberAt = async (at: number, length: number) =>
    at < size ? numberIn(await bytesAt(file, at, length), 0, length) : 0;

  const first = numberIn(head, offsetBytes, offsetBytes);
  const tags = new Map<number, number>();
  const entries = Math.min(await numberAt(first, countBytes), 0xffff);
  const table = await bytesAt(file, Math.min(first + countBytes, size), entries * entryBytes);
  for (let at = 0; at < table.length; at += entryBytes) {
    const valueBytes = { 3: 2, 16: 8 }[numberIn(table, at + 2, 2)] ?? 4;
    const tag = numberIn(table, at, 2);
    const place = at + 4 + offsetBytes;
    // The format has a value for each channel. If they do not fit into the entry, it points to them.
    const isElsewhere = tag === TIFF_TAGS.format &&
      numberIn(table, at + 4, offsetBytes) * valueBytes > offsetBytes;
    const value = isElsewhere
      ? await numberAt(numberIn(table, place, offsetBytes), valueBytes)
      : numberIn(table, place, valueBytes);
    tags.set(tag, value);
  }
  const height = tags.get(TIFF_TAGS.height);
  const width = tags.get(TIFF_TAGS.width);
  if (height === undefined || width === undefined) return undefined;

  let pages = 0;
  for (let page = first; page > 0 && page < size && pages <= pagesMax; pages++) {
    const end = page + countBytes + await numberAt(page, countBytes) * entryBytes;
    page = await numberAt(end, offsetBytes);
  }
  const planes = tags.get(TIFF_TAGS.depth) ?? tags.get(TIFF_TAGS.samples) ?? 1;
  const isSigned = (tags.get(TIFF_TAGS.format) ?? TIFF_UNSIGNED) !== TIFF_UNSIGNED;
  return { pages: pages > pagesMax ? undefined : pages, height, width, planes, isSigned };
}
