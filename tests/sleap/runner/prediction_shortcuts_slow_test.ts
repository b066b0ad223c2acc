/** Compares the network's inputs and the saved files of the shortcuts with those of the real sleap-nn. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sized } from "../../support/test_size.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";

const COMPARISON = join(import.meta.dirname ?? ".", "compared_shortcuts.py");

/** The short form takes one in five of the 36 combinations of a model and a video. */
const STEP = sized(5, 1);

const casesSchema = z.record(
  z.string(),
  z.object({
    differences: z.array(z.string()),
    is_fed: z.boolean(),
    is_streamed: z.boolean(),
    notices: z.array(z.string()),
  }),
);
const answerSchema = z.object({
  short: casesSchema,
  streamed: casesSchema,
  faults: casesSchema,
  colour: z.array(z.string()),
  steps: z.array(z.string()),
  threads: z.array(z.int()),
});

function assertSame(cases: z.infer<typeof casesSchema>, count: number, isStreamed: boolean): void {
  equal(Object.keys(cases).length, count);
  for (const [name, result] of Object.entries(cases)) {
    const expected = { differences: [], is_fed: false, is_streamed: isStreamed, notices: [] };
    deepEqual({ name, ...result }, { name, ...expected });
  }
}

Deno.test("sleap-nn: the shortcuts change no bit on a CPU", {
  ignore: lacks("sleap-nn"),
}, (test) =>
  withFolder(async (folder) => {
    const printed = await pythonOutput(
      Deno.env.get("SLEAP_PYTHON") ?? "",
      "-B",
      COMPARISON,
      folder,
      String(STEP),
    );
    const answer = answerSchema.parse(JSON.parse(printed));

    await test.step("the network gets the same bytes, on the same thread", () => {
      assertSame(answer.short, sized(12, 40), false);
      deepEqual(answer.steps, []);
    });

    await test.step("a long prediction is saved with no frame in memory", () => {
      assertSame(answer.streamed, 7, true);
    });

    await test.step("a job finds a planted fault, and still gives sleap-nn's results", () => {
      equal(Object.keys(answer.faults).length, 2);
      for (const { differences, notices } of Object.values(answer.faults)) {
        deepEqual(differences, []);
        match(notices[0] ?? "", /^\[shortcut_off\] fast_grouping: /);
      }
    });

    await test.step("a colour model gets colour, whatever the first frame looks like", () => {
      deepEqual(answer.colour, [
        "black start",
        "long black start",
        "later frames",
        "labels",
        "pictures",
        "pair",
        "training",
      ]);
    });

    await test.step("a lack of GPU memory is raised, and leaves no thread running", () => {
      deepEqual(answer.threads, [0, 0]);
    });
  }));
