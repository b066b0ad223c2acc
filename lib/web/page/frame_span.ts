/** Computes which frames the player's timeline shows, and what it draws for them. Pure. */

import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import type { PageRange } from "./job_model.ts";
import { clamp } from "./zoom.ts";

/** The frames on the timeline at its highest zoom. */
const SPAN_FRAMES_MIN = 25;

/** A part of a video, in frames. Both numbers may have fractions. */
export interface FrameSpan {
  readonly start: number;
  readonly length: number;
}

/** The frame at `from` moves to `to`, and grows by `factor`. Both are shares of the timeline's width. */
export interface SpanMovement {
  readonly from: number;
  readonly to: number;
  readonly factor: number;
}

export function movedSpan(
  span: FrameSpan,
  { from, to, factor }: SpanMovement,
  frames: number,
): FrameSpan {
  const length = Math.min(Math.max(span.length / factor, SPAN_FRAMES_MIN), frames);
  return {
    start: clamp(span.start + from * span.length - to * length, 0, frames - length),
    length,
  };
}

/** Returns the span itself if it shows a frame, and otherwise one that has it in the middle. */
export function spanShowing(span: FrameSpan, frame: number, frames: number): FrameSpan {
  const [first, last] = spanRange(span);
  if (first <= frame && frame <= last) return span;
  return movedSpan(span, { from: shareOfSpan(span, frame + 0.5), to: 0.5, factor: 1 }, frames);
}

/** Returns the frames that are at least partly in a span. */
export function spanRange({ start, length }: FrameSpan): PageRange {
  return [Math.floor(start), Math.ceil(start + length) - 1];
}

/** Returns where a frame begins, from 0 at the span's left edge to 1 at its right edge. */
export function shareOfSpan({ start, length }: FrameSpan, frame: number): number {
  return (frame - start) / length;
}

/** Returns at most `most` round frame numbers to label a span with. */
export function spanTicks({ start, length }: FrameSpan, most: number): number[] {
  const least = Math.max(1, length / most);
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((digit) => digit * power >= least) ?? 10);
  const from = Math.ceil(start / step);
  const to = Math.ceil((start + length) / step);
  return Array.from({ length: to - from }, (_, index) => (from + index) * step);
}

/** Returns the SVG path of a bar that stands in the unit square. Empty if it is outside the span. */
export function barPath(span: FrameSpan, [first, last]: PageRange, height = 1): string {
  const [left, right] = [first, last + 1].map((frame) => clamp(shareOfSpan(span, frame), 0, 1));
  return left === right ? "" : `M${left},1V${1 - height}H${right}V1z`;
}

/** Returns the height of a possible swap's bar. The scale is logarithmic, so a few stand out of 1,000. */
export function rankHeight(rank: number, places: number): number {
  return 1 - 0.85 * Math.min(1, Math.log(rank) / Math.log(places + 1));
}

/** Returns for each track the stretches in which every saved frame has it. */
export function trackStretches(frames: PoseWindow["frames"]): Map<number | null, PageRange[]> {
  const stretches = new Map<number | null, [number, number][]>();
  for (const [index, { frame, animals }] of frames.entries()) {
    for (const track of new Set(animals.map(({ track }) => track))) {
      const own = stretches.get(track) ?? [];
      const latest = own.at(-1);
      if (latest !== undefined && latest[1] === frames[index - 1]?.frame) latest[1] = frame;
      else own.push([frame, frame]);
      stretches.set(track, own);
    }
  }
  return stretches;
}
