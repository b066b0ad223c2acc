/** Tests which models `track --after` expects from a training. */

import { deepEqual, throws } from "node:assert/strict";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import {
  expectedModels,
  modelFilesOf,
  trainingModelInputs,
} from "../../lib/planning/training_models.ts";

const JOB = jobIdSchema.parse("job-abcdefghijkl");
const TRAINING = { kind: "train", runner: "sleap-nn", run_name: "flies" };

Deno.test("each model of a training becomes one input folder, in order", async () => {
  for (
    const [runner, model_types, folders] of [
      ["demo", undefined, [""]],
      ["sleap-nn", ["bottomup"], ["flies/"]],
      ["sleap-nn", ["centroid", "centered_instance"], [
        "flies.1.centroid/",
        "flies.2.centered_instance/",
      ]],
    ] as const
  ) {
    const models = expectedModels(JOB, { ...TRAINING, runner, model_types }, runner);
    const { paths, files, after } = await trainingModelInputs(models, modelFilesOf(runner));
    deepEqual(paths, [`models/1-${JOB}`, `models/2-${JOB}`].slice(0, folders.length));
    const moves = folders.map((from, at) => ({ from, to: `${paths[at]}/` }));
    deepEqual([files, after], [[], [{ task: JOB, folders: moves }]]);
  }
});

Deno.test("a job whose models cannot predict is refused before it has made them", () => {
  for (
    const [change, message] of [
      [{ kind: "track" }, /is not a training/],
      [{ runner: "demo" }, /Add --runner demo/],
      [{ model_types: ["bottomup", "centroid"] }, /cannot be used together \(bottomup, centroid\)/],
    ] as const
  ) throws(() => expectedModels(JOB, { ...TRAINING, ...change }, "sleap-nn"), message);
});
