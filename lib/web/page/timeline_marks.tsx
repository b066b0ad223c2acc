/** Draws the strips of the player's timeline. Each is drawn again only if its span or data changes. */

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import { barPath, type FrameSpan, rankHeight, shareOfSpan, spanTicks } from "./frame_span.ts";
import type { PagePredictions, PageRange } from "./job_model.ts";
import type { PlaceToCheck } from "./places.ts";

const UNIT_SQUARE = {
  viewBox: "0 0 1 1",
  preserveAspectRatio: "none",
  "aria-hidden": true,
} as const;
/** The room that a frame number needs on the ruler, in CSS pixels. */
const TICK_PX = 56;

interface SpanProps {
  readonly span: FrameSpan;
}

/** Frame numbers, over a line that shows which part of the video they are. */
export function FrameRuler(
  { span, frames, widthPx }: SpanProps & { readonly frames: number; readonly widthPx: number },
): VNode {
  const leftPx = (frame: number) => widthPx * shareOfSpan(span, frame);
  return useMemo(() => (
    <>
      {spanTicks(span, widthPx / TICK_PX).filter((frame) => leftPx(frame) + 0.8 * TICK_PX < widthPx)
        .map((frame) => <small key={frame} style={{ left: `${leftPx(frame)}px` }}>{frame}</small>)}
      <svg {...UNIT_SQUARE}>
        <path
          class="whole"
          d={barPath({ start: 0, length: frames }, [span.start, span.start + span.length - 1])}
        />
      </svg>
    </>
  ), [span, frames, widthPx]);
}

interface CountProps extends SpanProps, Pick<PagePredictions, "timeline"> {
  /** Replaces the means of `timeline`. */
  readonly detail: PoseWindow["frames"] | undefined;
  readonly most: number;
  readonly places: readonly PlaceToCheck[];
}

/** The number of animals as an area, under the flagged stretches. */
export function CountMarks({ span, timeline, detail, most, places }: CountProps): VNode {
  return useMemo(() => {
    const step = (timeline[1]?.[0] ?? 1) - (timeline[1] ? timeline[0]?.[0] ?? 0 : 0);
    const bar = (range: PageRange, animals: number) => barPath(span, range, 0.85 * animals / most);
    const bars = detail?.map(({ frame, animals }) => bar([frame, frame], animals.length)) ??
      timeline.map(([from, animals]) => bar([from, from + step - 1], animals ?? 0));
    return (
      <svg {...UNIT_SQUARE}>
        <path class="counts" d={bars.join("")} />
        {places.filter(({ type }) => type === "flag").map(({ key, range }) => (
          <g key={key} class="flagged">
            <path class="partial" d={barPath(span, range)} />
            <path class="whole" d={barPath(span, range, 0.1)} />
          </g>
        ))}
      </svg>
    );
  }, [span, timeline, detail, most, places]);
}

interface SwapProps extends SpanProps {
  readonly swaps: readonly PlaceToCheck[];
  readonly open: PlaceToCheck | undefined;
}

/** A likelier swap is taller, and all but the likeliest third are pale. */
export function SwapMarks({ span, swaps, open }: SwapProps): VNode {
  return useMemo(() => {
    const bars = (some: readonly PlaceToCheck[] = []) =>
      some.map(({ range, rank = 1 }) => barPath(span, range, rankHeight(rank, swaps.length))).join(
        "",
      );
    const likely = Map.groupBy(swaps, ({ rank = 1 }) => rank <= Math.ceil(swaps.length / 3));
    return (
      <svg {...UNIT_SQUARE}>
        <path class="partial" d={bars(likely.get(false))} />
        <path class="whole" d={bars(likely.get(true))} />
        {open?.type === "swap" && <path class="whole open" d={bars([open])} />}
      </svg>
    );
  }, [span, swaps, open]);
}

interface PresenceProps extends SpanProps {
  readonly whole: readonly PageRange[] | undefined;
  readonly partial?: readonly PageRange[];
}

/** The frames that have a track. The outline keeps a single frame visible in a video of any length. */
export function PresenceMarks({ span, whole, partial }: PresenceProps): VNode {
  const bars = (ranges: readonly PageRange[] = []) =>
    ranges.map((range) => barPath(span, range)).join("");
  return useMemo(() => (
    <svg {...UNIT_SQUARE}>
      <path class="whole" d={bars(whole)} />
      <path class="partial" d={bars(partial)} />
    </svg>
  ), [span, whole, partial]);
}
