/** Reads the frames that MP4 and TIFF files list in their own indexes, which MediaInfo does not report. */

import { Buffer } from "node:buffer";
import { type FileHandle, open } from "node:fs/promises";

/** Boxes of one level. Higher: a damaged file takes longer; the index comes before the fragments. */
const BOXES_MAX = 64;
/** Higher: a damaged file takes longer; lower: longer stacks have no known length. */
const PAGES_MAX = 200_000;
/** Four days at 30 frames a second. Higher: a damaged index takes more memory. */
export const TIMED_FRAMES_MAX = 10_000_000;
const SAMPLE_TABLE = ["mdia", "minf", "stbl"];
const TIFF_TAGS = { width: 256, height: 257, samples: 277, format: 339, depth: 32_997 } as const;
const TIFF_UNSIGNED = 1;

/** The bytes from `start` up to `end`. */
interface Span {
  readonly start: number;
  readonly end: number;
}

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

/** When a video's frames are shown, and where a seek can land. */
export interface FrameTimeline {
  /** In seconds, in order. */
  readonly times: Float64Array<ArrayBuffer>;
  /** Maps the time of each key frame to the earliest time for which a seek lands on it. */
  readonly keys: ReadonlyMap<number, number>;
  /** The frames per second that decoders report. */
  readonly rate: number;
  /** The number of frames that decoders report. */
  readonly length: number;
  /** A decoder may give a frame the time of one that comes up to this many frames later. */
  readonly lagFrames?: number;
}

/**
 * Returns the frames in the index of an MP4 or MOV file, including those that an edit list hides. That is 0
 * for a fragmented file, and `undefined` for other formats.
 */
export async function indexedFrames(file: FileHandle): Promise<number | undefined> {
  const { track } = await videoTrack(file) ?? {};
  const [sizes] = track ? await boxesAt(file, track, [...SAMPLE_TABLE, "stsz"]) : [];
  return sizes && (await bytesAt(file, sizes.start + 8, 4)).readUInt32BE();
}

/**
 * Returns the second at which each frame of an MP4 or MOV file is shown, in order. If a camera drops
 * frames, these are not evenly spaced. Frames that an edit list hides at the start are left out, as
 * decoders do. Returns `undefined` for other formats, fragmented files and damaged indexes.
 */
export async function readFrameTimes(path: string): Promise<Float64Array<ArrayBuffer> | undefined> {
  await using file = await open(path);
  return (await mp4Frames(file))?.times;
}

/** Like {@linkcode readFrameTimes}, with the key frames. */
export async function mp4Timeline(file: FileHandle): Promise<FrameTimeline | undefined> {
  const keys = new Map<number, number>();
  const frames = await mp4Frames(file, keys);
  return frames && { ...frames, keys };
}

/** @param keys Receives the key frames, which take far more memory than the times. */
async function mp4Frames(
  file: FileHandle,
  keys?: Map<number, number>,
): Promise<Omit<FrameTimeline, "keys"> | undefined> {
  const found = await videoTrack(file);
  const frames = await indexedFrames(file);
  // Each frame takes at least one byte.
  const framesMax = Math.min(TIMED_FRAMES_MAX, (await file.stat()).size);
  if (found === undefined || !frames || frames > framesMax) return undefined;
  const read = async (span: Span, ...types: string[]) => {
    const [box] = await boxesAt(file, span, types);
    const bytes = box ? Math.min(box.end - box.start, 8 + 8 * TIMED_FRAMES_MAX) : 0;
    // The padding makes a missing or short box read as zeros.
    return Buffer.concat([await bytesAt(file, box?.start ?? 0, bytes), Buffer.alloc(48)]);
  };
  const ticksPerS = (header: Buffer) => header.readUInt32BE(header[0] === 1 ? 20 : 12);
  const scale = ticksPerS(await read(found.track, "mdia", "mdhd"));
  const durations = runValues(await read(found.track, ...SAMPLE_TABLE, "stts"));
  const offsets = runValues(await read(found.track, ...SAMPLE_TABLE, "ctts"));
  const { delay, skipped } = firstEdit(await read(found.track, "edts", "elst"));
  const delayS = delay && delay / ticksPerS(await read(found.movie, "mvhd"));
  const list = await read(found.track, ...SAMPLE_TABLE, "stss");
  const keyNumbers = new Set(Array.from(
    { length: keys ? Math.min(list.readUInt32BE(4), (list.length - 8) >> 2) : 0 },
    (_, at) => list.readUInt32BE(8 + 4 * at),
  ));
  const secondsAt = (tick: number) => delayS + tick / scale;
  const ticks = new Float64Array(frames);
  let decodedAt = 0;
  for (let frame = 0; frame < frames; frame++) {
    const duration = durations.next().value;
    if (duration === undefined) return undefined;
    const tick = ticks[frame] = decodedAt + (offsets.next().value ?? 0) - skipped;
    // Without a list, every frame is a key frame. A seek goes by the time of decoding.
    if (keyNumbers.size === 0 || keyNumbers.has(frame + 1)) {
      keys?.set(secondsAt(tick), secondsAt(decodedAt + (ticks[0] ?? 0)));
    }
    decodedAt += duration;
  }
  const hidden = ticks.sort().findLastIndex((tick) => tick < 0) + 1;
  const times = ticks.subarray(hidden).map(secondsAt);
  if (!Number.isFinite(times.at(-1))) return undefined;
  return { times, rate: frames * scale / decodedAt, length: frames };
}

/** Yields each sample's value from a table of counts and values. */
function* runValues(table: Buffer): Generator<number, undefined> {
  const end = Math.min(8 + 8 * table.readUInt32BE(4), table.length - 8);
  for (let at = 8; at < end; at += 8) {
    for (let left = table.readUInt32BE(at); left > 0; left--) yield table.readInt32BE(at + 4);
  }
}

/** Returns the pause before a track starts, in the movie's ticks, and how many of its own it skips. */
function firstEdit(list: Buffer): { delay: number; skipped: number } {
  const size = list[0] === 1 ? 8 : 4;
  const numberAt = (at: number) =>
    size === 8 ? Number(list.readBigInt64BE(at)) : list.readInt32BE(at);
  const start = numberAt(8 + size);
  // An edit that starts at -1 is a pause.
  if (start !== -1) return { delay: 0, skipped: start };
  return { delay: numberAt(8), skipped: numberAt(12 + 3 * size) };
}

async function videoTrack(file: FileHandle): Promise<{ movie: Span; track: Span } | undefined> {
  const [movie] = await boxesAt(file, { start: 0, end: (await file.stat()).size }, ["moov"]);
  if (movie === undefined) return undefined;
  for (const track of await boxesAt(file, movie, ["trak"])) {
    const [handler] = await boxesAt(file, track, ["mdia", "hdlr"]);
    const type = handler && (await bytesAt(file, handler.start + 8, 4)).toString();
    if (type === "vide") return { movie, track };
  }
  return undefined;
}

/** Returns the content of each box at `path` within `span`. */
async function boxesAt(
  file: FileHandle,
  span: Span,
  [type, ...inner]: readonly string[],
): Promise<Span[]> {
  if (type === undefined) return [span];
  const found: Span[] = [];
  for (let at = span.start, seen = 0; at + 8 <= span.end && seen < BOXES_MAX; seen++) {
    const head = await bytesAt(file, at, 16);
    const isLarge = head.readUInt32BE() === 1;
    const size = isLarge ? Number(head.readBigUInt64BE(8)) : head.readUInt32BE() || span.end - at;
    if (size < 8) break;
    const content = { start: at + (isLarge ? 16 : 8), end: Math.min(at + size, span.end) };
    if (head.toString("latin1", 4, 8) === type) found.push(...await boxesAt(file, content, inner));
    at += size;
  }
  return found;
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
    const [tag, place] = [numberIn(table, at, 2), at + 4 + offsetBytes];
    // The format has a value for each channel. If they do not fit into the entry, it points to them.
    const isElsewhere = tag === TIFF_TAGS.format &&
      numberIn(table, at + 4, offsetBytes) * valueBytes > offsetBytes;
    const value = isElsewhere
      ? await numberAt(numberIn(table, place, offsetBytes), valueBytes)
      : numberIn(table, place, valueBytes);
    tags.set(tag, value);
  }
  const [height, width] = [tags.get(TIFF_TAGS.height), tags.get(TIFF_TAGS.width)];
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

/** Bytes beyond the end of the file are zero. */
export async function bytesAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  if (length > 0) await file.read(bytes, 0, length, position);
  return bytes;
}
