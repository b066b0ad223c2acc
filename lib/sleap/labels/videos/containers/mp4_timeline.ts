/** Reads the timeline of an MP4 or MOV file, and applies its edit list as FFmpeg does. */

import type { FileWindow, Span } from "./file_window.ts";
import {
  findBoxes,
  findFields,
  findVideoTrack,
  requireFields,
  SAMPLE_TABLE,
  type VideoTrack,
} from "./mp4_boxes.ts";
import { type Mp4Sample, visitFragments, visitIndex } from "./mp4_samples.ts";
import { type Codec, type FrameTimeline, PacketList, UnknownTimes } from "./packet_list.ts";

const CODECS: Readonly<Record<string, Codec>> = {
  avc1: "h264",
  avc3: "h264",
  hvc1: "hevc",
  hev1: "hevc",
};
/** The start of an edit that shows nothing. */
const PAUSE = -1;

/** The part of a track that is shown, in its ticks, after a pause of `delayS`. */
interface Edit {
  readonly delayS: number;
  readonly from: number;
  readonly until: number;
}

/** @throws {UnknownTimes} Also for other formats. */
export async function mp4Timeline(file: FileWindow): Promise<FrameTimeline> {
  const video = await findVideoTrack(file);
  if (video === undefined) throw new UnknownTimes("No video track");
  const ticksPerS = (await requireFields(file, video.track, ["mdia", "mdhd"])).skipDates().uint32();
  const edit = await readEdit(file, video, ticksPerS);
  const secondsAt = (tick: number) => (edit?.delayS ?? 0) + (tick - (edit?.from ?? 0)) / ticksPerS;
  const packets = new PacketList(file, await readCodec(file, video.track));
  let clock = 0;
  let totalTicks = 0;
  let firstOffset: number | undefined;
  const add = (
    { start, end, decodedAt = clock, duration, offset, isKey }: Mp4Sample,
    shown?: Edit,
  ) => {
    const tick = decodedAt + offset;
    firstOffset ??= offset;
    packets.add({
      start,
      end,
      time: secondsAt(tick),
      // A seek goes by the time of decoding.
      seekTime: isKey ? secondsAt(decodedAt + firstOffset) : undefined,
      isHidden: shown !== undefined && (tick < shown.from || tick >= shown.until),
    });
    clock = decodedAt + duration;
    totalTicks += duration;
  };
  await visitIndex(file, video.track, (sample) => add(sample, edit));
  const indexed = packets.count;
  // An edit list shifts the frames of fragments, but hides none.
  await visitFragments(file, video, add);
  const rate = packets.count * ticksPerS / totalTicks;
  const frames = await packets.frames();
  // With a segment index, FFmpeg may take the rate from the first fragment alone.
  const segmentIndexes = await findBoxes(file, { start: 0, end: file.size }, ["sidx"]);
  const hasErraticSeeks = frames.hasErraticSeeks || segmentIndexes.length > 0;
  return { ...frames, hasErraticSeeks, rate, length: indexed || packets.count };
}

async function readCodec(file: FileWindow, track: Span): Promise<Codec> {
  const [descriptions] = await findBoxes(file, track, [...SAMPLE_TABLE, "stsd"]);
  if (descriptions === undefined) throw new UnknownTimes("No codec");
  return CODECS[(await file.read(descriptions.start + 12, 4)).toString("latin1")] ?? "other";
}

async function readEdit(
  file: FileWindow,
  { movie, track }: VideoTrack,
  ticksPerS: number,
): Promise<Edit | undefined> {
  const list = await findFields(file, track, ["edts", "elst"]);
  if (list === undefined) return undefined;
  const movieTicksPerS = (await requireFields(file, movie, ["mvhd"])).skipDates().uint32();
  let delayS = 0;
  let edit: Edit | undefined;
  for (let left = list.uint32(); left > 0; left--) {
    const durationS = list.ticks() / movieTicksPerS;
    const from = list.version === 1 ? list.int64() : list.int32();
    list.skip(4);
    if (from === PAUSE) delayS += durationS;
    else if (edit !== undefined) throw new UnknownTimes("Spliced from several parts");
    else edit = { delayS, from, until: from + (Math.round(durationS * ticksPerS) || Infinity) };
  }
  return edit;
}
