/** Collects the packets of a video, and decides which of them FFmpeg turns into frames. */

import type { FileWindow, Span } from "./file_window.ts";

/** Four days at 30 frames a second. Higher: a damaged index takes more memory. */
export const PACKETS_MAX = 10_000_000;
/** Parameter sets and notes that may precede the picture in a packet. */
const NAL_UNITS_MAX = 32;

/** The container is damaged, or does not tell which frames a decoder will show. */
export class UnknownTimes extends Error {}

/** Only the decoders of the named codecs are known to discard incomplete pictures. */
export type Codec = "h264" | "hevc" | "other";

/** One encoded picture, and its place in the file. */
export interface Packet extends Span {
  /** When it is shown, in seconds. */
  readonly time: number;
  /** The earliest time for which a seek lands on it, if it is a key frame. */
  readonly seekTime: number | undefined;
  /** Whether an edit list hides it. */
  readonly isHidden?: boolean;
}

/** When a video's frames are shown, and where a seek can land. */
export interface FrameTimeline {
  /** In seconds, for each frame, in order. The first need not be zero. */
  readonly times: Float64Array<ArrayBuffer>;
  /** For each key frame, the earliest time for which a seek lands on it. NaN for other frames. */
  readonly seekTimes: Float64Array;
  /** Whether OpenCV's seeks do not follow from `seekTimes` and `rate`. The times still hold. */
  readonly hasErraticSeeks: boolean;
  /** The frames per second that decoders report. */
  readonly rate: number;
  /** The number of frames that decoders report, which may include gaps and hidden frames. */
  readonly length: number;
  /** A decoder may give a frame the time of one that comes up to this many frames later. */
  readonly lagFrames?: number;
  /** Set if the frames are uneven, and each one's own time is in fact one of those later ones. */
  readonly hasLaggingTimes?: boolean;
}

/** Takes packets in decoding order. Its methods throw {@linkcode UnknownTimes}. */
export class PacketList {
  readonly #file: FileWindow;
  readonly #codec: Codec;
  readonly #times: number[] = [];
  readonly #keyTimes: number[] = [];
  readonly #seekTimes: number[] = [];
  #firstKey: Packet | undefined;
  #shownBeforeKey = 0;
  #count = 0;

  constructor(file: FileWindow, codec: Codec) {
    this.#file = file;
    this.#codec = codec;
  }

  /** The number of packets, including those that give no frame. */
  get count(): number {
    return this.#count;
  }

  add(packet: Packet): void {
    const { time, seekTime, start, end, isHidden } = packet;
    const { size } = this.#file;
    if (++this.#count > Math.min(PACKETS_MAX, size)) throw new UnknownTimes("Too many packets");
    if (!Number.isFinite(time)) throw new UnknownTimes("No time scale");
    const isLost = this.#codec === "other" ? start >= size : end > size;
    if (isLost || start === end) return;
    if (seekTime !== undefined) {
      if (time < (this.#keyTimes.at(-1) ?? time)) throw new UnknownTimes("The clock was reset");
      this.#firstKey ??= packet;
      this.#keyTimes.push(time);
      this.#seekTimes.push(seekTime);
    }
    if (isHidden) return;
    this.#times.push(time);
    if (this.#firstKey === undefined) this.#shownBeforeKey++;
  }

  async frames(): Promise<Pick<FrameTimeline, "times" | "seekTimes" | "hasErraticSeeks">> {
    const sorted = new Float64Array(this.#times).sort();
    const times = sorted.subarray(await this.#undecodable(sorted));
    let key = 0;
    const seekTimes = times.map((time) => {
      while ((this.#keyTimes[key] ?? Infinity) < time) key++;
      return this.#keyTimes[key] === time ? this.#seekTimes[key] ?? NaN : NaN;
    });
    // OpenCV seeks relative to the stream's start, which is then not the time of the first frame.
    const [first = 0] = times;
    const hasErraticSeeks = this.#shownBeforeKey > 0 ||
      first < Math.max(0, this.#firstKey?.time ?? 0);
    return { times, seekTimes, hasErraticSeeks };
  }

  /** Counts the first frames, if they refer to pictures from before the file's start. */
  async #undecodable(times: Float64Array): Promise<number> {
    const key = this.#firstKey;
    // Some recorders mark no key frames at all.
    if (key === undefined) return 0;
    const early = times.findLastIndex((time) => time < key.time) + 1;
    if (early === 0) return 0;
    if (this.#codec === "other") throw new UnknownTimes("Starts between key frames");
    // Frames that are stored after a key frame but shown before it decode only in a closed group.
    const hasLeadingFrames = early > this.#shownBeforeKey;
    return hasLeadingFrames && await this.#isIdr(key) ? this.#shownBeforeKey : early;
  }

  /** Returns whether a key frame is an IDR picture, which starts a closed group of pictures. */
  async #isIdr({ start, end }: Span): Promise<boolean> {
    for (let at = start, seen = 0; at < end && seen < NAL_UNITS_MAX; seen++) {
      const head = await this.#file.read(at, 5);
      at += 4 + head.readUInt32BE();
      if (at > end) break;
      if (this.#codec === "h264") {
        const type = head.readUInt8(4) & 0x1f;
        if (type <= 5) return type === 5;
      } else {
        const type = head.readUInt8(4) >> 1;
        if (type < 32) return type === 19 || type === 20;
      }
    }
    throw new UnknownTimes("The first key frame holds no picture");
  }
}
