/**
 * Reads the timeline of an AVI file from its index, in which a dropped frame is an empty chunk.
 * Above about 1 GB, a file has several parts, and an OpenDML index that points to an index of each.
 */

import type { Buffer } from "node:buffer";
import type { FileWindow, Span } from "./file_window.ts";
import { type FrameTimeline, PacketList, PACKETS_MAX, UnknownTimes } from "./packet_list.ts";

/** Chunks of one level, which allows 4 TB in parts. Higher: a damaged file takes longer. */
const CHUNKS_MAX = 4_096;
const INDEX_BYTES_MAX = 16 * PACKETS_MAX;
const OPEN_DML_HEAD_BYTES = 24;
/** AVI has times only for decoding, and H.264 reorders frames. */
const LAG_FRAMES = 2;
const H264 = /^([hx]264|avc1)$/i;
const MPEG4 = /^(xvid|divx|dx50|fmp4|mp4v)$/i;
const START_CODE = Uint8Array.of(0, 0, 1);
/** Where B-frames are looked for. Higher: a video with gaps takes longer. Lower: some are missed. */
const SEARCHED_BYTES = 16 * 1024 ** 2;
const KEY_FRAME = 0x10;
const OPEN_DML_NO_KEY_FRAME = 0x80000000;

/** The span is that of the content. A list is named by its type. */
interface Chunk extends Span {
  readonly name: string;
}

type Visit = (start: number, bytes: number, isKey: boolean) => void;

/** @throws {UnknownTimes} Also if the recorder crashed before it had written the last index. */
export async function aviTimeline(file: FileWindow): Promise<FrameTimeline> {
  const parts = await chunksIn(file, { start: 0, end: file.size });
  const chunks = await chunksIn(file, named(parts, "AVI "));
  const { number, header, description } = await findVideoStream(file, named(chunks, "hdrl"));
  const rate = header.readUInt32LE(24) / header.readUInt32LE(20);
  const isH264 = H264.test(header.toString("latin1", 4, 8));
  const packets = new PacketList(file, isH264 ? "h264" : "other");
  let lastStart = 0;
  const add: Visit = (start, bytes, isKey) => {
    const time = packets.count / rate;
    packets.add({ start, end: start + bytes, time, seekTime: isKey ? time : undefined });
    lastStart = Math.max(lastStart, start);
  };
  const lastPart = parts.findLast(({ name }) => name === "AVIX");
  if (lastPart === undefined && chunks.some(({ name }) => name === "idx1")) {
    visitOldIndex(await readIndex(file, named(chunks, "idx1")), number, add);
  } else {
    await visitOpenDmlIndex(file, named(description, "indx"), add);
    const { start, end } = lastPart ?? named(parts, "AVI ");
    const isFinished = start < lastStart && lastStart < end && end <= file.size;
    if (!isFinished) throw new UnknownTimes("The last part has no index");
  }
  const frames = await packets.frames();
  const hasLaggingTimes = frames.times.length < packets.count &&
    await hasBFrames(file, named(chunks, "movi"), header.toString("latin1", 4, 8));
  return { ...frames, rate, length: packets.count, lagFrames: LAG_FRAMES, hasLaggingTimes };
}

/** Looks for a picture that is stored after a later one, among the first. */
async function hasBFrames(file: FileWindow, { start }: Span, codec: string): Promise<boolean> {
  const isH264 = H264.test(codec);
  if (!isH264 && !MPEG4.test(codec)) return false;
  const bytes = await file.read(start, Math.min(file.size - start, SEARCHED_BYTES));
  for (let at = bytes.indexOf(START_CODE); at >= 0; at = bytes.indexOf(START_CODE, at + 1)) {
    const [unit = 0, head = 0] = bytes.subarray(at + START_CODE.length, at + START_CODE.length + 2);
    // A first slice begins with the bit 1, and then has the code 010 or 00111 if it is a B-slice.
    const isBSlice = (unit & 0x9f) === 1 && (head >> 4 === 0b1010 || head >> 2 === 0b100111);
    const isBPlane = unit === 0xb6 && head >> 6 === 2;
    if (isH264 ? isBSlice : isBPlane) return true;
  }
  return false;
}

async function findVideoStream(
  file: FileWindow,
  headers: Span,
): Promise<{ number: number; header: Buffer; description: Chunk[] }> {
  const streams = (await chunksIn(file, headers)).filter(({ name }) => name === "strl");
  for (const [number, stream] of streams.entries()) {
    const description = await chunksIn(file, stream);
    const header = await file.read(named(description, "strh").start, 28);
    if (header.toString("latin1", 0, 4) === "vids") return { number, header, description };
  }
  throw new UnknownTimes("No video stream");
}

function visitOldIndex(index: Buffer, stream: number, visit: Visit): void {
  const prefix = `${String(stream).padStart(2, "0")}d`;
  for (let at = 0; at + 16 <= index.length; at += 16) {
    if (index.toString("latin1", at, at + 3) !== prefix) continue;
    const isKey = (index.readUInt32LE(at + 4) & KEY_FRAME) !== 0;
    visit(index.readUInt32LE(at + 8), index.readUInt32LE(at + 12), isKey);
  }
}

async function visitOpenDmlIndex(file: FileWindow, span: Span, visit: Visit): Promise<void> {
  const pointers = await readIndex(file, span);
  for (const pointer of entryOffsets(pointers, 16)) {
    const chunk = await chunkAt(file, Number(pointers.readBigUInt64LE(pointer)));
    const index = await readIndex(file, chunk);
    for (const at of entryOffsets(index, 8)) {
      const base = index.readUIntLE(12, 6);
      const size = index.readUInt32LE(at + 4);
      visit(
        base + index.readUInt32LE(at),
        size & ~OPEN_DML_NO_KEY_FRAME,
        size < OPEN_DML_NO_KEY_FRAME,
      );
    }
  }
}

/** Yields where each entry of an OpenDML index starts. */
function* entryOffsets(index: Buffer, entryBytes: number): Generator<number> {
  const isExpected = index.length >= OPEN_DML_HEAD_BYTES && 4 * index.readUInt16LE() === entryBytes;
  if (!isExpected) throw new UnknownTimes("Unknown kind of index");
  const end = OPEN_DML_HEAD_BYTES + index.readUInt32LE(4) * entryBytes;
  if (end > index.length) throw new UnknownTimes("An index is too short");
  for (let at = OPEN_DML_HEAD_BYTES; at < end; at += entryBytes) yield at;
}

async function readIndex(file: FileWindow, { start, end }: Span): Promise<Buffer> {
  const isWhole = start <= end && end <= Math.min(file.size, start + INDEX_BYTES_MAX);
  if (!isWhole) throw new UnknownTimes("An index is cut off");
  return await file.read(start, end - start);
}

function named(chunks: readonly Chunk[], name: string): Chunk {
  const chunk = chunks.find((one) => one.name === name);
  if (chunk === undefined) throw new UnknownTimes(`No ${name} chunk`);
  return chunk;
}

async function chunksIn(file: FileWindow, { start, end }: Span): Promise<Chunk[]> {
  const chunks: Chunk[] = [];
  for (let at = start; at + 8 <= Math.min(end, file.size) && chunks.length < CHUNKS_MAX;) {
    const chunk = await chunkAt(file, at);
    chunks.push(chunk);
    at = chunk.end + chunk.end % 2;
  }
  return chunks;
}

async function chunkAt(file: FileWindow, position: number): Promise<Chunk> {
  const head = await file.read(position, 12);
  const name = head.toString("latin1", 0, 4);
  const end = position + 8 + head.readUInt32LE(4);
  return name === "RIFF" || name === "LIST"
    ? { name: head.toString("latin1", 8), start: position + 12, end }
    : { name, start: position + 8, end };
}
