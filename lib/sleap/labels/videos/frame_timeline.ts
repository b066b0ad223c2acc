/** Reads the times and key frames of an MP4, MOV, Matroska or AVI video, without decoding it. */

import type { Buffer } from "node:buffer";
import { type FileHandle, open } from "node:fs/promises";
import { bytesAt, type FrameTimeline, mp4Timeline, TIMED_FRAMES_MAX } from "./frame_index.ts";

/** Matroska's element IDs. */
const ID = {
  header: 0x1a45dfa3,
  timestampScale: 0x2ad7b1,
  trackEntry: 0xae,
  trackNumber: 0xd7,
  trackType: 0x83,
  defaultDuration: 0x23e383,
  timestamp: 0xe7,
  simpleBlock: 0xa3,
  block: 0xa1,
  referenceBlock: 0xfb,
} as const;
/** The elements that are entered: segment, info, tracks, track entry, cluster and block group. */
const CONTAINERS: readonly number[] = [0x18538067, 0x1549a966, 0x1654ae6b, 0xae, 0x1f43b675, 0xa0];
const VIDEO_TRACK = 1;
/** Bytes per read. Higher: more of the pictures is read; lower: more reads of small frames. */
const WINDOW_BYTES = 4_096;
/** An element's ID and size, and a number or the start of a block. */
const HEAD_BYTES = 24;
/** Chunks at the top of an AVI file, and the bytes in which it describes its streams. */
const AVI_CHUNKS_MAX = 64;
const AVI_HEADER_BYTES = 65_536;
/** AVI has times only for decoding, and H.264 reorders frames. */
const AVI_LAG_FRAMES = 2;
const AVI_KEY_FRAME = 0x10;

/** Returns `undefined` for other formats, for files without an index, and for AVI files in parts. */
export async function readTimeline(path: string): Promise<FrameTimeline | undefined> {
  await using file = await open(path);
  const head = await bytesAt(file, 0, 12);
  const timeline = head.readUInt32BE() === ID.header
    ? await matroskaTimeline(file)
    : head.toString("latin1", 8) === "AVI "
    ? await aviTimeline(file, 8 + head.readUInt32LE(4))
    : await mp4Timeline(file);
  return timeline?.times.length && timeline.rate > 0 && timeline.rate < Infinity
    ? timeline
    : undefined;
}

async function matroskaTimeline(file: FileHandle): Promise<FrameTimeline | undefined> {
  const tracks: Map<number, number>[] = [];
  const frames: { time: number; isKey: boolean }[] = [];
  let [tickNs, clusterTicks, isVideoBlock] = [1e6, 0, false];
  const video = () => tracks.find((track) => track.get(ID.trackType) === VIDEO_TRACK);
  for await (const { id, content } of elementsOf(file)) {
    const value = () => content.reduce((sum, byte) => sum * 256 + byte, 0);
    if (id === ID.trackEntry) tracks.push(new Map());
    if (id === ID.trackNumber || id === ID.trackType || id === ID.defaultDuration) {
      tracks.at(-1)?.set(id, value());
    }
    if (id === ID.timestampScale) tickNs = value();
    if (id === ID.timestamp) clusterTicks = value();
    const last = frames.at(-1);
    if (id === ID.referenceBlock && isVideoBlock && last) last.isKey = false;
    if (id !== ID.simpleBlock && id !== ID.block || content.length < 4) continue;
    isVideoBlock = content.readUInt8() - 0x80 === video()?.get(ID.trackNumber);
    if (!isVideoBlock) continue;
    const time = (clusterTicks + content.readInt16BE(1)) * tickNs / 1e9;
    const isKey = id === ID.block || content.readUInt8(3) >= 0x80;
    if (frames.push({ time, isKey }) > TIMED_FRAMES_MAX) return undefined;
  }
  const times = Float64Array.from(frames, ({ time }) => time).sort();
  const rate = 1e9 / (video()?.get(ID.defaultDuration) ?? 0);
  const keys = new Map(frames.filter(({ isKey }) => isKey).map(({ time }) => [time, time]));
  const length = Math.round(((times.at(-1) ?? 0) - (times[0] ?? 0)) * rate) + 1;
  return { times, keys, rate, length };
}

/** Yields each element with the start of its content, and then those within it. */
async function* elementsOf(file: FileHandle): AsyncGenerator<{ id: number; content: Buffer }> {
  const { size } = await file.stat();
  let window = { start: 0, bytes: await bytesAt(file, 0, WINDOW_BYTES) };
  for (let at = 0; at < size;) {
    if (at + HEAD_BYTES > window.start + WINDOW_BYTES) {
      window = { start: at, bytes: await bytesAt(file, at, WINDOW_BYTES) };
    }
    const head = window.bytes.subarray(at - window.start, at - window.start + HEAD_BYTES);
    // The leading zeros of a number's first byte give its length.
    const lengthAt = (offset: number) => Math.clz32(head.readUInt8(offset)) - 23;
    const idBytes = lengthAt(0);
    if (idBytes > 4 || lengthAt(idBytes) > 8) return;
    const [id, start] = [head.readUIntBE(0, idBytes), idBytes + lengthAt(idBytes)];
    const bytes = head.subarray(idBytes + 1, start)
      .reduce((sum, byte) => sum * 256 + byte, head.readUInt8(idBytes) & 0xff >> lengthAt(idBytes));
    yield { id, content: head.subarray(start, start + bytes) };
    at += start + (CONTAINERS.includes(id) ? 0 : bytes);
  }
}

/** An AVI file has an empty chunk for each dropped frame. */
async function aviTimeline(file: FileHandle, end: number): Promise<FrameTimeline | undefined> {
  // The index at the end of the first part does not list the frames of further parts.
  if ((await bytesAt(file, end, 4)).toString("latin1") === "RIFF") return undefined;
  const header = await bytesAt(file, 0, AVI_HEADER_BYTES);
  const streams = [...header.toString("latin1").matchAll(/strh.{4}(.{4}).{24}/gs)];
  const number = streams.findIndex(([, type]) => type === "vids");
  const described = streams[number]?.index;
  if (described === undefined) return undefined;
  const rate = header.readUInt32LE(described + 32) / header.readUInt32LE(described + 28);
  for (let at = 12, seen = 0; at < end && seen < AVI_CHUNKS_MAX; seen++) {
    const chunk = await bytesAt(file, at, 8);
    const bytes = chunk.readUInt32LE(4);
    at += 8 + bytes + bytes % 2;
    if (chunk.toString("latin1", 0, 4) !== "idx1" || bytes > 16 * TIMED_FRAMES_MAX) continue;
    const index = await bytesAt(file, at - bytes, Math.min(bytes, (await file.stat()).size));
    const times: number[] = [];
    const keys = new Map<number, number>();
    const prefix = `${String(number).padStart(2, "0")}d`;
    let length = 0;
    for (let entry = 0; entry + 16 <= index.length; entry += 16) {
      if (index.toString("latin1", entry, entry + 3) !== prefix) continue;
      const time = length++ / rate;
      if (index.readUInt32LE(entry + 12) === 0) continue;
      times.push(time);
      if (index.readUInt32LE(entry + 4) & AVI_KEY_FRAME) keys.set(time, time);
    }
    return { times: Float64Array.from(times), keys, rate, length, lagFrames: AVI_LAG_FRAMES };
  }
  return undefined;
}
