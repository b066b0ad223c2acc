/**
 * Tests that a frame number means the same frame in every container, wherever a prediction starts.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { isNotice } from "../../../lib/sleap/runner/stage_title.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";

const UNEVEN_VIDEOS = join(import.meta.dirname ?? ".", "uneven_videos.py");
const ALL = [...Array(120).keys()];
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
  // Each JPEG picture, or one, lacks its last bytes.
  ["short.avi", ALL, /^$/],
  ["short_once.avi", ALL, /^$/],
  ["short_marked.avi", ALL, /^$/],
  ["ffv1.mkv", ALL, /^$/],
  ["unheard plain.mp4", ALL, /^$/],
  ["unheard dropped.avi", ALL, /has 120 readable frames/],
  ["unheard open.slp --frames 57,79,101 --only_suggested_frames", [57, 79, 101], /^$/],
  ["labels.slp --video_index 0 --frames 80-82", [80, 81, 82], JUMP],
  // These are the pictures that SLEAP's window shows for frames 80 to 82.
  ["labels.slp --video_index 0 --frames 80-82 --gui", [70, 71, 72], /^$/],
  ["labels.slp --video_index 0 --frames 80-82 --only_suggested_frames", [70, 71, 72], /^$/],
  ["damaged.slp --frames 10,90 --only_suggested_frames", [10, 90], /^$/],
  ["open.slp --frames 57,79,101 --only_suggested_frames", [57, 79, 101], /^$/],
];

/** The input and options, the first and last frame that is predicted, and those without a pose. */
const DAMAGED: [line: string, wanted: [number, number], lost?: [number, number]][] = [
  ["key_simple.mp4", [0, 119], [40, 59]],
  ["key_simple.mov", [0, 119], [40, 59]],
  ["key_simple.avi", [0, 119], [40, 59]],
  ["key_fragments.mp4", [0, 119], [40, 59]],
  // The decoder drops the frame that it still holds back.
  ["key_reordered.mp4", [0, 119], [39, 59]],
  ["key_xvid.avi", [0, 119], [40, 59]],
  ["key_jpeg.avi", [0, 119], [40, 44]],
  ["start.mp4", [0, 119], [0, 19]],
  ["end.mp4", [0, 119], [117, 119]],
  // These frames decode, but from a picture that is missing or wrong.
  ["reference.mp4", [0, 119], [45, 59]],
  ["garbage.mp4", [0, 119], [45, 59]],
  ["hole.mp4", [0, 119], [40, 59]],
  ["patched_up.mp4", [0, 119], [40, 59]],
  ["unheard patched_up.mp4", [0, 119], [40, 59]],
  ["checksum_ffv1.avi", [0, 119], [40, 59]],
  ["checksum_ffv1.mkv --frames 50-70", [50, 70], [50, 59]],
  ["halved.avi", [0, 119], [40, 44]],
  ["overrun_once.avi", [0, 119], [40, 40]],
  ["ahead.mp4", [0, 119], [44, 59]],
  ["leading.mp4", [0, 119], [47, 59]],
  // Frame 46 is in the file, but not the two before it.
  ["cut_off.mp4", [0, 43]],
  ["reference.mp4 --frames 50-70", [50, 70], [50, 59]],
  ["garbage.mp4 --frames 50-70", [50, 70], [50, 59]],
  ["key_simple.avi --frames 90-99", [90, 99]],
  ["key_jpeg.avi --frames 90-99", [90, 99]],
  ["start.mp4 --frames 90-99", [90, 99]],
  ["key_simple.mkv --frames 0-23", [0, 23]],
  ["key_reordered.avi --frames 0-23", [0, 23]],
];
const UNKNOWN_PLACE = /is damaged near frame \d+, .* --frames 0-2\d, or encode it again/;
const REFUSED: [line: string, error: RegExp][] = [
  ["key_simple.mkv", UNKNOWN_PLACE],
  ["key_simple.mkv --frames 90-99", UNKNOWN_PLACE],
  ["key_reordered.avi", UNKNOWN_PLACE],
  ["two_fragments.mp4", UNKNOWN_PLACE],
  ["dropped.mkv --frames 130-140", /--frames starts at 130, but the last frame is 119/],
  // sleap-io would give the picture of frame 46.
  ["damaged.slp --frames 70 --only_suggested_frames", /reference.mp4 is damaged near frame 70/],
  ["unheard damaged.slp --frames 70 --only_suggested_frames", /is damaged near frame 70/],
  ["all.mp4 --frames 5-50", /All requested frames of all.mp4 are damaged/],
];

const findingsSchema = z.object({
  misread: z.record(z.string(), z.array(z.int())),
  decoded: z.object({ frames: z.int(), seeks: z.int() }),
  usable: z.array(z.boolean()),
  failing_disk: z.string(),
  unread: z.record(z.string(), z.unknown()),
  parallel: z.object({ differing: z.array(z.string()), used: z.int(), given_up: z.int() }),
  predictions: z.array(
    z.object({
      frames: z.array(z.int()),
      shown: z.array(z.int()),
      notes: z.string(),
      warning: z.string(),
    }),
  ),
});

Deno.test(
  "frames of uneven videos",
  { ignore: lacks("sleap-nn") },
  (test) =>
    withFolder(async (folder) => {
      const lines = [...CASES, ...DAMAGED, ...REFUSED].map(([line]) => line);
      const output = await pythonOutput(
        Deno.env.get("SLEAP_PYTHON") ?? "",
        "-B",
        UNEVEN_VIDEOS,
        folder,
        ...lines,
      );
      const findings = findingsSchema.parse(JSON.parse(output));
      const { misread, decoded, usable, unread, failing_disk, predictions, parallel } = findings;
      await test.step("several decoders give the same frames, pictures and warnings", () => {
        deepEqual(parallel.differing, []);
        ok(parallel.given_up > 0 && parallel.used > parallel.given_up, JSON.stringify(parallel));
      });
      await test.step("every frame is found after jumps in both directions", () => {
        deepEqual(Object.entries(misread).filter(([, frames]) => frames.length > 0), []);
      });
      await test.step("a regular video's end is not decoded, and a seek must pass a key frame", () => {
        deepEqual(decoded, { frames: 15, seeks: 1 });
      });
      await test.step("the quality check misses a damaged frame, but no hidden or dropped one", () => {
        deepEqual(unread, {
          "cut.mp4": [0],
          "hidden_end.mp4": [0],
          "reference.mp4": [15, [45, 59]],
          "dropped.avi": [0],
          "dropped.mkv": [0],
          "sound.mkv": [0],
          "cut_off.mkv": [60],
        });
      });
      await test.step("a JPEG picture may lack its last corner, but no longer strip", () => {
        deepEqual(usable, [true, true, false, false]);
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
          equal(predictions[index]?.warning, "");
        });
      }
      for (const [line, [first, last], lost] of DAMAGED) {
        await test.step(`each picture of ${line} keeps its number`, () => {
          const { frames, shown, warning } = predictions[lines.indexOf(line)] ?? {};
          const wanted = ALL.slice(first, last + 1)
            .filter((frame) => lost === undefined || frame < lost[0] || frame > lost[1]);
          deepEqual({ frames, shown }, { frames: wanted, shown: wanted });
          equal(
            warning?.match(/have no poses: ([^.]*)\./)?.[1],
            lost && [...new Set(lost)].join("-"),
          );
        });
      }
      for (const [line, error] of REFUSED) {
        await test.step(`${line} fails`, () => {
          match(predictions[lines.indexOf(line)]?.notes ?? "", error);
        });
      }
    }),
);
