/** Compares the timelines of many kinds of recording with the frames that OpenCV decodes. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { frameTimesOf } from "../../../../lib/client/study/saved_times.ts";
import { readVideoClock } from "../../../../lib/client/tables/video_clock.ts";
import { seekNumbers } from "../../../../lib/sleap/labels/review/seek_numbers.ts";
import { readTimeline } from "../../../../lib/sleap/labels/videos/frame_timeline.ts";
import { lacks } from "../../../requirements.ts";
import { withFolder } from "../../../support/condition.ts";
import { sleapPython } from "../../../support/sleap_python.ts";
import DECODED_TIMES from "./decoded_times.py" with { type: "text" };

const WITHOUT_TIMES = ["crashed_mpeg4.avi", "joined_mpeg4.mkv"];
const ERRATIC_SEEKS = /^(joined|dash|trimmed_fragments|split_closed)/;
/** Frames 70 to 99 of the camera were dropped. With B-frames, the gap is stored a little later. */
const UNTIMED_FRAMES: Record<string, number[]> = {
  "h264.avi": [],
  "mpeg4.avi": [],
  "libx264_reordered.avi": [70, 71, 178, 179],
  "mpeg4_reordered.avi": [69, 70, 178, 179],
};

const decodedSchema = z.object({
  times: z.record(z.string(), z.array(z.number())),
  sought: z.record(z.string(), z.array(z.int().nullable())),
});

function elapsedMs(times: readonly number[]): number[] {
  const [first = 0] = times;
  return times.map((time) => Math.round(1000 * (time - first)));
}

Deno.test(
  "timelines agree with OpenCV",
  { ignore: lacks("sleap-io") },
  (test) =>
    withFolder(async (folder) => {
      const decoded = decodedSchema.parse(JSON.parse(await sleapPython(DECODED_TIMES, folder)));
      for (const [name, times] of Object.entries(decoded.times)) {
        await test.step(`times of ${name}`, async () => {
          const timeline = await readTimeline(join(folder, name));
          if (WITHOUT_TIMES.includes(name)) return equal(timeline, undefined);
          ok(timeline);
          deepEqual(elapsedMs([...timeline.times]), elapsedMs(times));
          equal(timeline.hasErraticSeeks, ERRATIC_SEEKS.test(name));
        });
      }
      for (const [name, untimed] of Object.entries(UNTIMED_FRAMES)) {
        await test.step(`a frame of ${name} has its own time or none`, async () => {
          const clock = await readVideoClock(join(folder, name), folder);
          ok(clock.state === "present" && clock.value);
          const timeOf = await frameTimesOf(clock.value, folder);
          const frames = [...Array(180).keys()];
          deepEqual(
            frames.map((frame) => Math.round(30 * timeOf(frame))),
            frames.map((frame) => untimed.includes(frame) ? NaN : frame < 70 ? frame : frame + 30),
          );
        });
      }
      for (const [name, sought] of Object.entries(decoded.sought)) {
        await test.step(`seeks in ${name}`, async () => {
          const timeline = await readTimeline(join(folder, name));
          const numberOf = timeline && seekNumbers(timeline);
          ok(numberOf);
          const reached = [...timeline.times.keys()].filter((frame) =>
            numberOf(frame) !== undefined
          );
          ok(reached.length > sought.length / 3);
          deepEqual(reached.map((frame) => sought[numberOf(frame) ?? -1]), reached);
        });
      }
    }),
);
