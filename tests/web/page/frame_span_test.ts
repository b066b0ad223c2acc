/** Tests how the player's timeline zooms, and what it draws. */

import { deepEqual, equal, ok } from "node:assert/strict";
import {
  barPath,
  movedSpan,
  rankHeight,
  spanShowing,
  spanTicks,
  trackStretches,
} from "../../../lib/web/page/frame_span.ts";

const SPAN = { start: 400, length: 200 };

Deno.test("the timeline zooms around the pointer, and stays within the video", () => {
  const table = [
    [0.25, 0.25, 2, 425, 100],
    [0, 0, 1e6, 400, 25],
    [0.5, 0.5, 1e-6, 0, 1_000],
    [0.5, 0.25, 1, 450, 200],
    [9, 0, 1, 800, 200],
  ] as const;
  for (const [from, to, factor, start, length] of table) {
    deepEqual(movedSpan(SPAN, { from, to, factor }, 1_000), { start, length });
  }
  const short = { start: 0, length: 3 };
  deepEqual(movedSpan(short, { from: 1, to: 1, factor: 2 }, 3), short);
});

Deno.test("the timeline moves only when the playhead leaves it", () => {
  const starts = [400, 599, 600, 0, 999].map((frame) => spanShowing(SPAN, frame, 1_000).start);
  deepEqual(starts, [400, 400, 500.5, 0, 800]);
});

Deno.test("the ruler has round, whole frame numbers", () => {
  deepEqual(spanTicks(SPAN, 5), [400, 450, 500, 550]);
  deepEqual(spanTicks({ start: 0, length: 107_160 }, 3), [0, 50_000, 100_000]);
  deepEqual(spanTicks({ start: 0.5, length: 3 }, 20), [1, 2, 3]);
});

Deno.test("bars are cut to the span, and the likeliest of 1,000 swaps stand out", () => {
  equal(barPath(SPAN, [0, 449], 0.5), "M0,1V0.5H0.25V1z");
  equal(barPath(SPAN, [0, 399]) + barPath(SPAN, [600, 700]), "");
  equal(rankHeight(1, 1), 1);
  ok(rankHeight(10, 1_000) > 2 * rankHeight(300, 1_000));
  ok(rankHeight(1_000, 1_000) > 0.1);
});

Deno.test("a track's bar has a gap only in saved frames that lack it", () => {
  const frames = [[0, 1], [0, 0], [0, 1], [1]].map((tracks, index) => ({
    frame: 10 * index,
    animals: tracks.map((track) => ({ track, skeleton: 0, points: [] })),
  }));
  deepEqual([...trackStretches(frames)], [[0, [[0, 20]]], [1, [[0, 0], [20, 30]]]]);
});
