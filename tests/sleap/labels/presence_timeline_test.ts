/** Tests the bars of a video's tracks. */

import { deepEqual, equal } from "node:assert/strict";
import { PresenceTimeline } from "../../../lib/sleap/labels/presence_timeline.ts";

function timelineOf(frames: number, tracksIn: (frame: number) => number[]): PresenceTimeline {
  const timeline = new PresenceTimeline(0, frames - 1);
  for (let frame = 0; frame < frames; frame++) {
    timeline.addFrame(frame);
    for (const track of tracksIn(frame)) timeline.addAnimal(frame, track);
  }
  return timeline;
}

Deno.test("a short video's bars are exact, and ignore animals without a track", () => {
  const tracks = [[0, -1], [0, 0], [1], [0, 1], [1]];
  deepEqual(timelineOf(5, (frame) => tracks[frame] ?? []).longestTracks(9), [
    { id: 0, frames: 3, first: 0, whole: [[0, 1], [3, 3]], partial: [] },
    { id: 1, frames: 3, first: 2, whole: [[2, 4]], partial: [] },
  ]);
});

Deno.test("one missing frame and a track of one frame both show in a long video", () => {
  deepEqual(timelineOf(100_000, (frame) => [frame === 50_050 ? 1 : 0]).longestTracks(9), [
    {
      id: 0,
      frames: 99_999,
      first: 0,
      whole: [[0, 49_999], [50_100, 99_999]],
      partial: [[50_000, 50_099]],
    },
    { id: 1, frames: 1, first: 50_050, whole: [[50_050, 50_050]], partial: [] },
  ]);
});

Deno.test("of too many tracks, the longest are kept", () => {
  const timeline = timelineOf(500, (frame) => [frame, ...frame < 9 ? [700] : [600]]);
  deepEqual(timeline.longestTracks(2).map(({ id, frames }) => [id, frames]), [[600, 491], [
    700,
    9,
  ]]);
  equal(timeline.trackCount, 502);
});
