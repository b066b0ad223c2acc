/**
 * Tests that a frame number means the same frame in every container, wherever a prediction starts.
 */

import { deepEqual, match } from "node:assert/strict";
import { z } from "zod";
import { isNotice } from "../../../lib/sleap/runner/stage_title.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import UNEVEN_VIDEOS from "./uneven_videos.py" with { type: "text" };

const ALL = [...Array(120).keys()];
const WITHOUT_67 = ALL.filter((frame) => frame !== 67);
const JUMP = /^[^\n]*Frame 80 is counted from the start[^\n]*\n$/;

/** The input and options, the numbers on the frames that are predicted, and the notes. */
const CASES: [line: string, shown: number[], notes: RegExp][] = [
  ["plain.mp4", ALL, /^$/],
  ["plain.mp4 --frames 80-82", [80, 81, 82], /^$/],
  ["plain.mp4 --frames 118-400", [118, 119], /^$/],
  ["dropped.mp4 --frames 80-82", [80, 81, 82], JUMP],
  ["av1.mp4 --frames 3,80,119", [3, 80, 119], JUMP],
  ["dropped.mkv", ALL, /has 120 readable frames, but its header says 150/],
  ["dropped.mkv --frames 118-400", [118, 119], /has 120 readable frames/],
  ["dropped.mkv --frames 2,119,125", [2, 119], /has 120 readable frames/],
  ["dropped.mkv --frames 130-140", [], /--frames starts at 130, but the last frame is 119/],
  ["dropped.avi", ALL, /has 120 readable frames/],
  ["sound.mkv", ALL, /has 120 readable frames/],
  ["trimmed.mp4", ALL, /has 120 readable frames, but its header says 127/],
  // FFmpeg's edit list hides the first two packets. That is no damage.
  ["wrapped.mp4", [1, 2, ...ALL.slice(4)], /^[^\n]*has 118 readable frames[^\n]*\n$/],
  ["hidden_end.mp4", ALL.slice(0, 114), /^[^\n]*has 114 readable frames[^\n]*\n$/],
  ["fast.mkv", ALL, /continues after the 101 frames/],
  ["av1.mkv", ALL, /header does not give its length/],
  ["live.mkv", ALL, /header does not give its length/],
  ["cut.mp4", ALL, /^[^\n]*has 120 readable frames[^\n]*\n$/],
  ["bad_packet.mp4", WITHOUT_67, /has 119 readable frames/],
  ["bad_frame.mp4", WITHOUT_67, /damaged.*\n.*has 119 readable frames/],
  ["labels.slp --video_index 0 --frames 80-82", [80, 81, 82], JUMP],
  // These are the pictures that SLEAP's window shows for frames 80 to 82.
  ["labels.slp --video_index 0 --frames 80-82 --gui", [70, 71, 72], /^$/],
  ["labels.slp --video_index 0 --frames 80-82 --only_suggested_frames", [70, 71, 72], /^$/],
];

const findingsSchema = z.object({
  misread: z.record(z.string(), z.array(z.int())),
  decoded: z.object({ frames: z.int(), seeks: z.int() }),
  unreadable: z.string(),
  failing_disk: z.string(),
  unread: z.array(z.int()),
  predictions: z.array(z.object({ shown: z.array(z.int()), notes: z.string() })),
});

Deno.test(
  "frames of uneven videos",
  { ignore: lacks("sleap-io") },
  (test) =>
    withFolder(async (folder) => {
      const lines = CASES.map(([line]) => line);
      const output = await sleapPython(UNEVEN_VIDEOS, folder, ...lines);
      const { misread, decoded, unread, unreadable, failing_disk, predictions } = findingsSchema
        .parse(
          JSON.parse(output),
        );
      await test.step("every frame is found after jumps in both directions", () => {
        deepEqual(Object.entries(misread).filter(([, frames]) => frames.length > 0), []);
      });
      await test.step("a regular video's end is not decoded, and a seek must pass a key frame", () => {
        deepEqual(decoded, { frames: 15, seeks: 1 });
      });
      await test.step("the quality check misses a damaged frame, but no hidden one", () => {
        deepEqual(unread, [0, 0, 1]);
      });
      await test.step("an unreadable video fails, although sleap-nn 0.3.3 would find it empty", () => {
        match(unreadable, /Cannot read any frame of unreadable.mp4/);
      });
      await test.step("a disk's error is not taken for a video without hidden packets", () => {
        deepEqual(failing_disk, "EIO");
      });
      for (const [index, [line, shown, notes]] of CASES.entries()) {
        await test.step(line, () => {
          deepEqual(predictions[index]?.shown, shown);
          const printed = predictions[index]?.notes ?? "";
          match(printed, notes);
          deepEqual(isNotice({ text: printed }), printed !== "");
        });
      }
    }),
);
