/** Tests the timelines of AVI files in parts, and of damaged and unreadable videos. */

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import fc from "fast-check";
import {
  type FrameTimeline,
  readTimeline,
} from "../../../../lib/sleap/labels/videos/frame_timeline.ts";
import { fixture } from "../../../fixtures/fixture.ts";
import { withFolder } from "../../../support/condition.ts";

/** Entries of an OpenDML index. */
const KEY = 2;
const DELTA = 0x80000002;
const DROPPED = 0x80000000;
const PARTS = [[KEY, DELTA, DROPPED], [DROPPED, KEY, DELTA]];

function timelineOf(bytes: Buffer): Promise<FrameTimeline | undefined> {
  return withFolder(async (folder) => {
    await writeFile(join(folder, "video"), bytes);
    return await readTimeline(join(folder, "video"));
  });
}

function words(...values: number[]): Buffer {
  return Buffer.from(Uint32Array.from(values).buffer);
}

function chunk(name: string, ...content: (Buffer | string)[]): Buffer {
  const bytes = Buffer.concat(content.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from(name), words(bytes.length), bytes]);
}

/** Returns a video of ten frames a second, whose main index lists the first `listed` parts. */
function aviInParts(listed: number): Buffer {
  const build = (starts: readonly number[]) => {
    const pointers = starts.flatMap((start) => [start, 0, 0, 0]);
    const header = chunk("strh", "vidsFMP4", words(0, 0, 0, 1, 10));
    const stream = chunk(
      "LIST",
      "strl",
      header,
      chunk("indx", words(4, listed, 0, 0, 0, 0, ...pointers)),
    );
    return Buffer.concat(PARTS.map((sizes, part) => {
      const entries = sizes.flatMap((size) => [0, size]);
      const index = chunk("ix00", words(2, sizes.length, 0, starts[part] ?? 0, 0, 0, ...entries));
      const head = part === 0 ? ["AVI ", chunk("LIST", "hdrl", stream)] : ["AVIX"];
      return chunk("RIFF", ...head, chunk("LIST", "movi", index));
    }));
  };
  const draft = build([0, 0]);
  return build([draft.indexOf("ix00"), draft.lastIndexOf("ix00")]);
}

Deno.test("an AVI file in parts has the times and key frames of every part", async () => {
  const timeline = await timelineOf(aviInParts(2));
  deepEqual(timeline?.times, Float64Array.of(0, 0.1, 0.4, 0.5));
  deepEqual(timeline.seekTimes, Float64Array.of(0, NaN, 0.4, NaN));
});

Deno.test("an AVI file whose last part has no whole index gives no times", async () => {
  equal(await timelineOf(aviInParts(1)), undefined);
  equal(await timelineOf(aviInParts(2).subarray(0, -4)), undefined);
});

Deno.test("a fragmented file keeps its times if a crash cuts off the next fragment", async () => {
  const whole = await readFile(fixture("videos/fragments.mp4"));
  const fragment = whole.subarray(whole.indexOf("moof") - 4);
  for (const bytes of [0, 5, 40]) {
    const timeline = await timelineOf(Buffer.concat([whole, fragment.subarray(0, bytes)]));
    equal(timeline?.times.length, 20);
  }
});

Deno.test("a Matroska file with a hole gives no times, not those before the hole", async () => {
  const bytes = await readFile(fixture("videos/sound.mkv"));
  equal((await timelineOf(bytes))?.times.length, 20);
  equal(await timelineOf(bytes.fill(0, bytes.length - 400, bytes.length - 300)), undefined);
});

Deno.test("a video that cannot be read is an error", () =>
  withFolder((folder) => rejects(readTimeline(join(folder, "absent.mp4")), { code: "ENOENT" })));

Deno.test("damage to a video is no error, and gives no invalid time", async () => {
  const names = ["fragments.mp4", "trimmed.mp4", "sound.mkv"];
  const videos = await Promise.all(names.map((name) => readFile(fixture(`videos/${name}`))));
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)));
  await fc.assert(
    fc.property(fc.constantFrom(aviInParts(2), ...videos), changes, async (video, changed) => {
      const bytes = Buffer.from(video);
      for (const [at, value] of changed) bytes[at % bytes.length] = value;
      const timeline = await timelineOf(bytes);
      ok(timeline === undefined || timeline.times.every(Number.isFinite));
    }),
    { numRuns: 200 },
  );
});
