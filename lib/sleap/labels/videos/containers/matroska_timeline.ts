/** Reads the timeline of a Matroska file from the header of each block. */

import type { Buffer } from "node:buffer";
import type { FileWindow, Span } from "./file_window.ts";
import {
  type Codec,
  type FrameTimeline,
  type Packet,
  PacketList,
  UnknownTimes,
} from "./packet_list.ts";

const ID = {
  segment: 0x18538067,
  timestampScale: 0x2ad7b1,
  trackEntry: 0xae,
  trackNumber: 0xd7,
  trackType: 0x83,
  codec: 0x86,
  defaultDuration: 0x23e383,
  cluster: 0x1f43b675,
  timestamp: 0xe7,
  simpleBlock: 0xa3,
  blockGroup: 0xa0,
  block: 0xa1,
  referenceBlock: 0xfb,
  info: 0x1549a966,
  tracks: 0x1654ae6b,
} as const;
/** The elements that are entered. */
const PARENTS: readonly number[] = [
  ID.segment,
  ID.info,
  ID.tracks,
  ID.trackEntry,
  ID.cluster,
  ID.blockGroup,
];
const CODECS: ReadonlyMap<string, Codec> = new Map([["V_MPEG4/ISO/AVC", "h264"], [
  "V_MPEGH/ISO/HEVC",
  "hevc",
]]);
const VIDEO_TRACK = 1;
/** An element's ID and size, and a number, a codec's name or the start of a block. */
const HEAD_BYTES = 32;
/** A block starts with its track, its time and these flags. */
const BLOCK_HEAD_BYTES = 4;
const BLOCK_FLAGS = { key: 0x80, lacing: 0x06 } as const;

/** The span is that of the content, which begins with `head`. */
interface Element extends Span {
  readonly id: number;
  readonly head: Buffer;
}

interface Track {
  number?: number;
  frameNs?: number;
  codec: Codec;
}

/** @throws {UnknownTimes} */
export async function matroskaTimeline(file: FileWindow): Promise<FrameTimeline> {
  const { video, tickNs, firstCluster } = await readHeader(file);
  const packets = new PacketList(file, video.codec);
  let clusterTicks = 0;
  let clusterEnd = 0;
  // A later element of a block's group may say that it is no key frame.
  let pending: Packet | undefined;
  for (let at = firstCluster; at + BLOCK_HEAD_BYTES < file.size;) {
    const { id, head, start, end } = parseElement(await file.read(at, HEAD_BYTES), at);
    if (id === ID.cluster) clusterEnd = end;
    else if (at < clusterEnd && end > clusterEnd) throw new UnknownTimes("A cluster is damaged");
    // FFmpeg discards a block that a crash has cut off.
    else if (end > file.size) break;
    at = PARENTS.includes(id) ? start : end;
    if (id === ID.timestamp) clusterTicks = unsigned(head);
    if (id === ID.referenceBlock && pending) pending = { ...pending, seekTime: undefined };
    if (id !== ID.simpleBlock && id !== ID.block) continue;
    if (pending) packets.add(pending);
    pending = undefined;
    if (head.length < BLOCK_HEAD_BYTES || head.readUInt8() - 0x80 !== video.number) continue;
    const flags = head.readUInt8(3);
    if (flags & BLOCK_FLAGS.lacing) throw new UnknownTimes("Several frames share one time");
    const time = (clusterTicks + head.readInt16BE(1)) * tickNs / 1e9;
    const isKey = id === ID.block || (flags & BLOCK_FLAGS.key) !== 0;
    pending = { start: start + BLOCK_HEAD_BYTES, end, time, seekTime: isKey ? time : undefined };
  }
  if (pending) packets.add(pending);
  const { times, seekTimes, hasErraticSeeks } = await packets.frames();
  const rate = 1e9 / (video.frameNs ?? 0);
  const length = Math.round(((times.at(-1) ?? 0) - (times[0] ?? 0)) * rate) + 1;
  return { times, seekTimes, hasErraticSeeks, rate, length };
}

async function readHeader(
  file: FileWindow,
): Promise<{ video: Track; tickNs: number; firstCluster: number }> {
  let tickNs = 1e6;
  let track: Track = { codec: "other" };
  let video: Track | undefined;
  for (let at = 0; at < file.size;) {
    const { id, head, start, end } = parseElement(await file.read(at, HEAD_BYTES), at);
    if (id === ID.cluster && video) return { video, tickNs, firstCluster: at };
    if (id === ID.timestampScale) tickNs = unsigned(head);
    if (id === ID.trackEntry) track = { codec: "other" };
    if (id === ID.trackType && unsigned(head) === VIDEO_TRACK) video ??= track;
    if (id === ID.trackNumber) track.number = unsigned(head);
    if (id === ID.defaultDuration) track.frameNs = unsigned(head);
    if (id === ID.codec) track.codec = CODECS.get(head.toString().replaceAll("\0", "")) ?? "other";
    at = PARENTS.includes(id) ? start : end;
  }
  throw new UnknownTimes("No video");
}

function parseElement(bytes: Buffer, position: number): Element {
  // The leading zeros of a number's first byte give its length.
  const idBytes = Math.clz32(bytes.readUInt8()) - 23;
  const sizeBytes = Math.clz32(bytes.readUInt8(idBytes)) - 23;
  // A decoder would continue at the next intact cluster, so the frames up to here are not all.
  if (idBytes > 4 || sizeBytes > 8) throw new UnknownTimes("An element is damaged");
  const offset = idBytes + sizeBytes;
  let size = bytes.readUInt8(idBytes) & 0xff >> sizeBytes;
  for (let at = idBytes + 1; at < offset; at++) size = size * 256 + bytes.readUInt8(at);
  // A live recording marks a size as unknown by setting all its bits.
  if (size >= 2 ** (7 * sizeBytes) - 1) size = Infinity;
  const start = position + offset;
  return {
    id: bytes.readUIntBE(0, idBytes),
    head: bytes.subarray(offset, offset + size),
    start,
    end: start + size,
  };
}

function unsigned(bytes: Buffer): number {
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}
