/** Compares the timelines of many kinds of recording with the frames that OpenCV decodes. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { seekNumbers } from "../../../../lib/sleap/labels/review/seek_numbers.ts";
import { readTimeline } from "../../../../lib/sleap/labels/videos/frame_timeline.ts";
import { lacks } from "../../../requirements.ts";
import { withFolder } from "../../../support/condition.ts";
import { sleapPython } from "../../../support/sleap_python.ts";
import DECODED_TIMES from "./decoded_times.py" with { type: "text" };

const WITHOUT_TIMES = ["crashed_mpeg4.avi", "joined_mpeg4.mkv"];
const ERRATIC_SEEKS = /^(joined|dash|trimmed_fragments|split_closed)/;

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
