/** Tests the times of a video's frames, and how the player finds a frame among them. */

import { deepEqual, equal } from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isNearDamage } from "../../../../lib/sleap/labels/review/seek_numbers.ts";
import { readFrameTimes } from "../../../../lib/sleap/labels/videos/frame_timeline.ts";
import { frameStartingAt, seekTime } from "../../../../lib/web/page/frame_times.ts";
import { fixture } from "../../../fixtures/fixture.ts";
import { withFolder } from "../../../support/condition.ts";

async function slotsOf(name: string, fps: number): Promise<number[] | undefined> {
  const times = await readFrameTimes(fixture(name));
  return times && [...times].map((seconds) => Math.round(seconds * fps * 100) / 100);
}

Deno.test("frame times have gaps where a camera dropped frames", async () => {
  const slots = Array.from({ length: 100 }, (_, at) => at + (at < 30 ? 0 : at < 70 ? 20 : 27));
  for (const name of ["dropped.mp4", "dropped.webm"]) deepEqual(await slotsOf(name, 25), slots);
});

Deno.test("frame times leave out what an edit list hides, and need a container that has them", async () => {
  deepEqual(await slotsOf("videos/trimmed.mp4", 10), Array.from({ length: 13 }, (_, at) => at));
  equal(await slotsOf("videos/stack.tif", 10), undefined);
});

Deno.test("a rounded time finds its frame, and a seek lands inside the frame", () => {
  const times = Float64Array.of(0, 1, 5, 6);
  deepEqual([-1, 0.999, 1.001, 4.999, 6, 9].map((at) => frameStartingAt(times, at)), [
    0,
    1,
    1,
    2,
    3,
    3,
  ]);
  deepEqual([0, 1, 3].map((frame) => seekTime(times, frame)), [0.5, 3, 6.5]);
});

Deno.test("an index cannot claim more frames than its file has bytes", () =>
  withFolder(async (folder) => {
    const path = join(folder, "a.mp4");
    const bytes = await readFile(fixture("dropped.mp4"));
    // Gives every frame one byte, and puts them all into one chunk.
    bytes.writeUInt32BE(1, bytes.indexOf("stsz") + 8);
    bytes.writeUInt32BE(2 * bytes.length, bytes.indexOf("stsc") + 16);
    for (const frames of [bytes.length, bytes.length + 1]) {
      for (const box of ["stsz", "stts"]) bytes.writeUInt32BE(frames, bytes.indexOf(box) + 12);
      await Deno.writeFile(path, bytes);
      equal(await readFrameTimes(path) === undefined, frames > bytes.length);
    }
  }));

// With packet 45 zeroed and a key frame at 60, OpenCV shows the picture of frame 46 up to frame 75.
Deno.test("a seek cannot reach the frames just after damaged ones", () => {
  deepEqual([40, 44, 60, 75, 80].filter((frame) => isNearDamage(frame, [[45, 59]])), [44, 60, 75]);
});
