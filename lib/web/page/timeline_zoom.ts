/** Holds the zoom of the player's timeline, and keeps the playhead on it. */

import { useLayoutEffect, useState } from "preact/hooks";
import {
  type FrameSpan,
  movedSpan,
  shareOfSpan,
  type SpanMovement,
  spanRange,
  spanShowing,
} from "./frame_span.ts";
import type { PagePredictions, PageRange } from "./job_model.ts";

/** The factor of one step of zooming. Eight steps lead from an hour to a second. */
const STEP = 3;
/** The windows of poses that are loaded to draw each frame. Higher: panning loads more. */
const DETAILED_WINDOWS = 4;

/** The state and controls of the timeline. */
export interface TimelineZoom {
  readonly span: FrameSpan;
  readonly isZoomed: boolean;
  /** The frames on a zoomed timeline, if they are few enough to draw from their poses. */
  readonly detailed: PageRange | undefined;
  move(movement: SpanMovement): void;
  /** Zooms in by a number of steps, or out: around the playhead, if that is in view. */
  zoomBy(steps: number): void;
  reset(): void;
}

export function useTimelineZoom(
  { frames, windowFrames }: PagePredictions,
  position: number,
): TimelineZoom {
  const whole = { start: 0, length: frames };
  const [span, setSpan] = useState<FrameSpan>(whole);
  useLayoutEffect(() => setSpan(whole), [frames]);
  useLayoutEffect(() => setSpan((old) => spanShowing(old, position, frames)), [position]);
  const move = (movement: SpanMovement) => setSpan((old) => movedSpan(old, movement, frames));
  const isZoomed = Math.round(span.length) < frames;
  const isDetailed = isZoomed && span.length <= DETAILED_WINDOWS * windowFrames;
  return {
    span,
    isZoomed,
    move,
    detailed: isDetailed ? spanRange(span) : undefined,
    zoomBy(steps) {
      const playhead = shareOfSpan(span, position + 0.5);
      move({
        from: playhead >= 0 && playhead <= 1 ? playhead : 0.5,
        to: 0.5,
        factor: STEP ** steps,
      });
    },
    reset: () => setSpan(whole),
  };
}
