/** Finds the boxes of an MP4 or MOV file, and its video track. */

import type { Buffer } from "node:buffer";
import type { FileHandle } from "node:fs/promises";
import { FileWindow, type Span } from "./file_window.ts";
import { PACKETS_MAX, UnknownTimes } from "./packet_list.ts";

/** Boxes that are searched on one level. Higher: a damaged file takes longer. */
const BOXES_MAX = 64;
/** A table has at most 16 bytes for each packet. */
const TABLE_BYTES_MAX = 16 * PACKETS_MAX;
export const SAMPLE_TABLE: readonly string[] = ["mdia", "minf", "stbl"];

/** The span is that of the content, and may pass the end of a file that was cut short. */
export interface Mp4Box extends Span {
  readonly type: string;
}

/** The boxes that describe the whole file, and its first video. */
export interface VideoTrack {
  readonly movie: Span;
  readonly track: Span;
}

/** Reads the big-endian fields of a box in order. Throws {@linkcode UnknownTimes} at its end. */
export class Fields {
  readonly version: number;
  readonly #flags: number;
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#flags = this.uint32();
    this.version = this.#flags >>> 24;
  }

  has(flag: number): boolean {
    return (this.#flags & flag) !== 0;
  }

  skip(bytes: number): this {
    this.#at += bytes;
    if (this.#at > this.#bytes.length) throw new UnknownTimes("A box is too short");
    return this;
  }

  int32(): number {
    this.skip(4);
    return this.#bytes.readInt32BE(this.#at - 4);
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  int64(): number {
    return this.int32() * 2 ** 32 + this.uint32();
  }

  /** Reads a time or duration, whose size depends on the box's version. */
  ticks(): number {
    return this.version === 1 ? this.int64() : this.uint32();
  }

  /** Skips the dates of creation and modification with which a header begins. */
  skipDates(): this {
    return this.skip(this.version === 1 ? 16 : 8);
  }
}

/**
 * Returns the frames in the index of an MP4 or MOV file, including those that an edit list hides,
 * but not those in fragments. Returns `undefined` for other formats.
 */
export async function indexedFrames(handle: FileHandle): Promise<number | undefined> {
  const file = new FileWindow(handle, (await handle.stat()).size);
  const { track } = await findVideoTrack(file) ?? {};
  const [sizes] = track ? await findBoxes(file, track, [...SAMPLE_TABLE, "stsz"]) : [];
  return sizes && (await file.read(sizes.start + 8, 4)).readUInt32BE();
}

/** Returns `undefined` for other formats. */
export async function findVideoTrack(file: FileWindow): Promise<VideoTrack | undefined> {
  const [movie] = await findBoxes(file, { start: 0, end: file.size }, ["moov"]);
  if (movie === undefined) return undefined;
  for (const track of await findBoxes(file, movie, ["trak"])) {
    const [handler] = await findBoxes(file, track, ["mdia", "hdlr"]);
    const type = handler && (await file.read(handler.start + 8, 4)).toString();
    if (type === "vide") return { movie, track };
  }
  return undefined;
}

/** Returns the box with which `span` begins, or `undefined` if its size is invalid. */
export async function firstBox(
  file: FileWindow,
  { start, end }: Span,
): Promise<Mp4Box | undefined> {
  const head = await file.read(start, 16);
  const isLarge = head.readUInt32BE() === 1;
  const headBytes = isLarge ? 16 : 8;
  const size = isLarge ? Number(head.readBigUInt64BE(8)) : head.readUInt32BE() || end - start;
  if (size < headBytes) return undefined;
  return { type: head.toString("latin1", 4, 8), start: start + headBytes, end: start + size };
}

/** Returns the boxes directly within `span`, cut off at its end. */
export async function childBoxes(
  file: FileWindow,
  { start, end }: Span,
  countMax: number,
): Promise<Mp4Box[]> {
  const boxes: Mp4Box[] = [];
  for (let at = start; at + 8 <= end && boxes.length < countMax;) {
    const box = await firstBox(file, { start: at, end });
    if (box === undefined || box.start > end) break;
    boxes.push(box.end > end ? { ...box, end } : box);
    at = box.end;
  }
  return boxes;
}

/** Returns the content of each box at a path within `span`. */
export async function findBoxes(
  file: FileWindow,
  span: Span,
  [type, ...inner]: readonly string[],
): Promise<Span[]> {
  if (type === undefined) return [span];
  const found: Span[] = [];
  for (const box of await childBoxes(file, span, BOXES_MAX)) {
    if (box.type === type) found.push(...await findBoxes(file, box, inner));
  }
  return found;
}

/** Loads the content of a box. */
export async function readFields(file: FileWindow, { start, end }: Span): Promise<Fields> {
  return new Fields(await file.read(start, Math.min(end - start, TABLE_BYTES_MAX)));
}

/** Loads the first box at `path`, if there is one. */
export async function findFields(
  file: FileWindow,
  span: Span,
  path: readonly string[],
): Promise<Fields | undefined> {
  const [box] = await findBoxes(file, span, path);
  return box && await readFields(file, box);
}

/** @throws {UnknownTimes} If there is no box at `path`. */
export async function requireFields(
  file: FileWindow,
  span: Span,
  path: readonly string[],
): Promise<Fields> {
  const fields = await findFields(file, span, path);
  if (fields === undefined) throw new UnknownTimes(`No ${path.join("/")} box`);
  return fields;
}
