/**
 * Translates a frame that was counted from a video's start into the number at which SLEAP shows it.
 *
 * SLEAP and sleap-nn read labelled frames with OpenCV. To reach frame N, it seeks to the last key frame
 * before the time of frame N - 16, derives that key frame's number from its time, and counts on from
 * there. If frames were dropped, the numbers are therefore shifted, by another amount after each key frame.
 */

import type { FrameTimeline } from "../videos/frame_timeline.ts";

/** How far before the wanted frame OpenCV seeks. */
const LEAD_FRAMES = 16;
/**
 * Numbers this close to a change of the shift are not used, because containers differ slightly in the
 * key frame that they choose. Higher: fewer frames can be reviewed.
 */
const MARGIN_FRAMES = 2;
/** Key frames before a frame from which a seek may reach it. */
const KEYS_TRIED = 2 * LEAD_FRAMES;

/**
 * Returns the translation, or `undefined` if the numbers agree. It gives `undefined` for a frame that
 * no seek reaches reliably.
 */
export function seekNumbers(
  { times, seekTimes, rate, length, lagFrames = 0 }: FrameTimeline,
): ((counted: number) => number | undefined) | undefined {
  const [start = 0] = times;
  const shifts = times.map((time, counted) => Math.round((time - start) * rate) - counted);
  const keys: { counted: number; position: number; shift: number }[] = [];
  seekTimes.forEach((time, counted) => {
    const seekTime = counted === 0 ? start : time;
    if (Number.isNaN(seekTime)) return;
    const shift = shifts[counted] ?? 0;
    // NaN equals no shift, so the frames after this key frame are not reached reliably.
    const isKnown = counted === 0 || shift === (shifts[counted + lagFrames] ?? shift);
    keys.push({ counted, position: (seekTime - start) * rate, shift: isKnown ? shift : NaN });
  });
  if (keys.every(({ shift }) => shift === 0)) return undefined;
  const shiftAt = (number: number, lead = LEAD_FRAMES): number => {
    const key = keys[lastIndexUpTo(keys, ({ position }) => position, number - lead)];
    if (key === undefined) return 0;
    // OpenCV seeks further back if it has landed on the frame or beyond.
    return key.counted + key.shift >= number ? shiftAt(number, Math.floor(1.5 * lead)) : key.shift;
  };
  const isReliable = (number: number, shift: number) =>
    number < length &&
    Array.from({ length: 2 * MARGIN_FRAMES + 1 }, (_, at) => number - MARGIN_FRAMES + at)
      .every((near) => shiftAt(near) === shift);
  return (counted) => {
    const end = lastIndexUpTo(keys, (key) => key.counted, counted) + 1;
    const key = keys.slice(Math.max(0, end - KEYS_TRIED), end)
      .findLast(({ shift }) => isReliable(counted + shift, shift));
    return key && counted + key.shift;
  };
}

/** Returns whether a seek to the frame may stop at damaged frames, and then show another picture. */
export function isNearDamage(
  frame: number,
  damaged: readonly (readonly [first: number, last: number])[],
): boolean {
  return damaged.some(([first, last]) =>
    frame >= first - MARGIN_FRAMES && frame <= last + LEAD_FRAMES + MARGIN_FRAMES
  );
}

/** Returns the index of the last item whose ascending value is at most `limit`, or -1. */
function lastIndexUpTo<T>(
  items: readonly T[],
  valueOf: (item: T) => number,
  limit: number,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const item = items[middle];
    if (item !== undefined && valueOf(item) <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
