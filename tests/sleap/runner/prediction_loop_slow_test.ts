/** Compares the worker's loop with the real `sleap-nn predict`, and its parts with one run. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";

const COMPARISON = join(import.meta.dirname ?? ".", "compared_loop.py");

const casesSchema = z.record(z.string(), z.array(z.unknown()));
const answerSchema = z.object({ same: casesSchema, resumed: casesSchema, merged: casesSchema });

const UNUSED = "Note on frames: 20 saved frames are not used, because another version of " +
  "sleap-nn or sleap-rtc has predicted them.";

Deno.test(
  "sleap-nn: the prediction loop",
  { ignore: lacks("sleap-nn") },
  (test) =>
    withFolder(async (folder) => {
      const python = Deno.env.get("SLEAP_PYTHON") ?? "";
      const printed = await pythonOutput(python, "-B", COMPARISON, folder);
      const { same, resumed, merged } = answerSchema.parse(JSON.parse(printed));

      await test.step("gives the same file, and predicts no recorded frame again", () => {
        equal(Object.keys(same).length, 26);
        deepEqual(Object.entries(same).filter(([, differences]) => differences.length > 0), []);
      });

      await test.step("says which frames of another release it keeps", () => {
        deepEqual(resumed, {
          "video of 0.8.0": [
            5,
            "Note on frames: 20 frames were predicted by sleap-rtc 0.8.0, and are kept.",
          ],
          "labels of 0.8.0": [0, UNUSED],
          "other trainer": [0, UNUSED],
        });
      });

      await test.step("a merge predicts only doubtful frames, and none after a stop", () => {
        deepEqual(merged, {
          whole: [true, 0, 150],
          doubt: [true, 22, 150],
          "stopped with doubt": [false, 0, 128],
        });
      });
    }),
);
