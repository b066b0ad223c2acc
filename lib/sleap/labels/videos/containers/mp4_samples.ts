/** Lists the samples of an MP4 or MOV track, from its index and its fragments (ISO 14496-12). */

import type { FileWindow, Span } from "./file_window.ts";
import {
  childBoxes,
  type Fields,
  findBoxes,
  findFields,
  firstBox,
  readFields,
  requireFields,
  SAMPLE_TABLE,
  type VideoTrack,
} from "./mp4_boxes.ts";
import { PACKETS_MAX, UnknownTimes } from "./packet_list.ts";

/** The flags of a track fragment's header, and of a run of samples. Most announce a field. */
const TFHD = {
  base: 1,
  description: 2,
  duration: 8,
  size: 0x10,
  flags: 0x20,
  isRelative: 0x20000,
} as const;
const TRUN = {
  start: 1,
  firstFlags: 4,
  duration: 0x100,
  size: 0x200,
  flags: 0x400,
  offset: 0x800,
} as const;
/** A sample's flags for "depends on others" and "no sync sample". */
const NO_KEY_FRAME = 0x1010000;
const HEAD_BYTES_MAX = 16;

/** Times are in the track's ticks. */
export interface Mp4Sample extends Span {
  /** `undefined` if it is decoded when the previous sample ends. */
  readonly decodedAt?: number | undefined;
  readonly duration: number;
  /** How long after decoding it is shown. */
  readonly offset: number;
  readonly isKey: boolean;
}

interface SampleDefaults {
  readonly duration: number;
  readonly size: number;
  readonly flags: number;
}

/** Calls `visit` for each sample of the track's index, in decoding order. */
export async function visitIndex(
  file: FileWindow,
  track: Span,
  visit: (sample: Mp4Sample) => void,
): Promise<void> {
  const optional = (type: string) => findFields(file, track, [...SAMPLE_TABLE, type]);
  const required = (type: string) => requireFields(file, track, [...SAMPLE_TABLE, type]);
  const sizes = await required("stsz");
  const commonSize = sizes.uint32();
  const count = sizes.uint32();
  if (count === 0) return;
  const durations = runValues(await required("stts"));
  const offsets = runValues(await optional("ctts"));
  const keyNumbers = listValues(await optional("stss"));
  const chunkLengths = samplesPerChunk(await required("stsc"));
  const wideStarts = await optional("co64");
  const chunkStarts = (wideStarts ?? await required("stco")).skip(4);
  let nextKey = keyNumbers.next().value;
  const hasOnlyKeys = nextKey === undefined;
  for (let number = 1; number <= count;) {
    let start = wideStarts ? chunkStarts.int64() : chunkStarts.uint32();
    const last = Math.min(count, number + chunkLengths.next().value - 1);
    for (; number <= last; number++) {
      const duration = durations.next().value;
      if (duration === undefined) throw new UnknownTimes("A sample has no duration");
      while (nextKey !== undefined && nextKey < number) nextKey = keyNumbers.next().value;
      const isKey = hasOnlyKeys || number === nextKey;
      const end = start + (commonSize || sizes.uint32());
      visit({ start, end, duration, offset: offsets.next().value ?? 0, isKey });
      start = end;
    }
  }
}

function* listValues(table: Fields | undefined): Generator<number, undefined> {
  if (table === undefined) return;
  for (let left = table.uint32(); left > 0; left--) yield table.uint32();
}

/** Yields each sample's value from a table of counts and values. */
function* runValues(table: Fields | undefined): Generator<number, undefined> {
  if (table === undefined) return;
  for (let runs = table.uint32(); runs > 0; runs--) {
    const count = table.uint32();
    const value = table.int32();
    for (let left = count; left > 0; left--) yield value;
  }
}

/** Each row of the table applies from its first chunk until the next row's. */
function* samplesPerChunk(table: Fields): Generator<number, never> {
  let chunk = 1;
  let samples = 0;
  for (let rows = table.uint32(); rows > 0; rows--) {
    for (const first = table.uint32(); chunk < first; chunk++) yield samples;
    samples = table.uint32();
    table.skip(4);
  }
  while (true) yield samples;
}

/** Calls `visit` for each sample of the track's fragments, in decoding order. */
export async function visitFragments(
  file: FileWindow,
  { movie, track }: VideoTrack,
  visit: (sample: Mp4Sample) => void,
): Promise<void> {
  const defaultsByTrack = await readTrackDefaults(file, movie);
  if (defaultsByTrack.size === 0) return;
  const videoId = (await requireFields(file, track, ["tkhd"])).skipDates().uint32();
  for await (const { position, content } of fragments(file, movie.end)) {
    // Other tracks are read too, because a track's data may start where the previous one's ends.
    let dataEnd = position;
    for (const part of await findBoxes(file, content, ["traf"])) {
      const boxes = await childBoxes(file, part, PACKETS_MAX);
      const { tfhd: [tfhd] = [], tfdt: [tfdt] = [], trun: runs = [] } = Object.groupBy(
        boxes,
        ({ type }) => type,
      );
      if (tfhd === undefined) throw new UnknownTimes("A fragment has no header");
      const header = await readFields(file, tfhd);
      const id = header.uint32();
      if (header.has(TFHD.base)) dataEnd = header.int64();
      else if (header.has(TFHD.isRelative)) dataEnd = position;
      const base = dataEnd;
      const defaults = fragmentDefaults(header, defaultsByTrack.get(id));
      let decodedAt = tfdt && (await readFields(file, tfdt)).ticks();
      for (const box of runs) {
        const run = await readFields(file, box);
        const count = run.uint32();
        if (count > PACKETS_MAX) throw new UnknownTimes("Too many samples");
        if (run.has(TRUN.start)) dataEnd = base + run.int32();
        let flags = run.has(TRUN.firstFlags) ? run.uint32() : defaults.flags;
        for (let left = count; left > 0; left--) {
          const start = dataEnd;
          const duration = run.has(TRUN.duration) ? run.uint32() : defaults.duration;
          dataEnd += run.has(TRUN.size) ? run.uint32() : defaults.size;
          if (run.has(TRUN.flags)) flags = run.uint32();
          const offset = run.has(TRUN.offset) ? run.int32() : 0;
          const isKey = (flags & NO_KEY_FRAME) === 0;
          if (id === videoId) visit({ start, end: dataEnd, decodedAt, duration, offset, isKey });
          flags = defaults.flags;
          decodedAt = undefined;
        }
      }
    }
  }
}

/** The map is empty unless the file may have fragments. */
async function readTrackDefaults(
  file: FileWindow,
  movie: Span,
): Promise<Map<number, SampleDefaults>> {
  const defaults = new Map<number, SampleDefaults>();
  for (const box of await findBoxes(file, movie, ["mvex", "trex"])) {
    const fields = await readFields(file, box);
    const id = fields.uint32();
    fields.skip(4);
    defaults.set(id, { duration: fields.uint32(), size: fields.uint32(), flags: fields.uint32() });
  }
  return defaults;
}

function fragmentDefaults(header: Fields, track: SampleDefaults | undefined): SampleDefaults {
  if (track === undefined) throw new UnknownTimes("A fragment has an unknown track");
  if (header.has(TFHD.description)) header.skip(4);
  return {
    duration: header.has(TFHD.duration) ? header.uint32() : track.duration,
    size: header.has(TFHD.size) ? header.uint32() : track.size,
    flags: header.has(TFHD.flags) ? header.uint32() : track.flags,
  };
}

/** Yields each whole `moof` box. A crash may have cut off the last box of the file. */
async function* fragments(
  file: FileWindow,
  from: number,
): AsyncGenerator<{ position: number; content: Span }> {
  for (let position = from; position + HEAD_BYTES_MAX <= file.size;) {
    const box = await firstBox(file, { start: position, end: file.size });
    if (!box || !/^[\w ]{4}$/.test(box.type)) throw new UnknownTimes("A fragment is damaged");
    if (box.type === "moof" && box.end <= file.size) yield { position, content: box };
    position = box.end;
  }
}
