/** Tests how trainings and predictions are split, and where the results of their parts go. */

import { deepEqual, equal, match, throws } from "node:assert/strict";
import { resolve } from "node:path";
import { partTarget } from "../../lib/client/follow/part_results.ts";
import { placeOfResult } from "../../lib/results/result_layout.ts";
import { modelParts, sweepParts, sweptRuns } from "../../lib/planning/model_parts.ts";
import { projectLayout } from "../../lib/planning/result_place.ts";
import { shardCount } from "../../lib/planning/video_shards.ts";
import { configFor } from "../suites/system/harness/models.ts";

const config = (head: string) => configFor(head, { epochs: 1, steps: 1 });
const ONE = {
  kind: "train",
  runner: "sleap-nn",
  package: "a.pkg.slp",
  run_name: "run",
  config_content: config("centroid"),
  model_types: ["centroid"],
};
const PAIR = {
  ...ONE,
  next_config_contents: [config("centered_instance")],
  model_types: ["centroid", "centered_instance"],
};

Deno.test("shards: only long videos are split, and each GPU gets equally many", () => {
  const table = [
    [1_000_000, 1, 1],
    [0, 8, 1],
    [9_999, 8, 1],
    [10_000, 8, 2],
    [25_000, 2, 4],
    [1_000_000, 2, 8],
    [1_000_000, 8, 32],
    [1_000_000, 12, 24],
    [1_000_000, 40, 32],
  ] as const;
  for (const [frames, gpus, count] of table) {
    equal(shardCount(frames, gpus), count, `${frames} frames, ${gpus} GPUs`);
  }
});

Deno.test("models: each gets its own files, and the prediction needs all", () => {
  const key = "model_config.pretrained_backbone_weights";
  const parts = modelParts({
    ...PAIR,
    predict: true,
    batch_size: 2,
    resume_ckpt: "best.ckpt",
    config_files: [{ model: 1, key, path: "weights.ckpt" }],
    prediction: { frame_filter: "suggested", models: ["given"] },
  }) ?? [];
  deepEqual(
    parts.map(({ spec }) => [spec.run_name, spec["resume_ckpt"], spec["config_files"]]),
    [
      ["run.1.centroid", "best.ckpt", undefined],
      ["run.2.centered_instance", undefined, [{ model: 0, key, path: "weights.ckpt" }]],
      ["run", undefined, undefined],
    ],
  );
  deepEqual(parts[2]?.spec, {
    kind: "track",
    runner: "sleap-nn",
    package: "a.pkg.slp",
    run_name: "run",
    batch_size: 2,
    frame_filter: "suggested",
    models: ["trained/1", "trained/2", "given"],
  });
  deepEqual(parts[2]?.after?.map(({ part }) => part), [0, 1]);
  equal(modelParts(ONE), undefined);
  equal(modelParts({ ...PAIR, run_name: "x".repeat(60) }), undefined);
});

Deno.test("models: a part's results go where those of one run would", () => {
  const models = { types: PAIR.model_types, labelledFrames: 7 };
  const layout = projectLayout({ spec: PAIR, models, runName: "day", nowMs: 0 });
  const placeOf = (kind: string, path: string, given: typeof layout | undefined) => {
    const info = { kind, run_name: "run.2.centered_instance" };
    const target = partTarget(info, { outputFolder: "out", layout: given }, 3);
    return resolve(target.outputFolder, placeOfResult(path, target.layout ?? []));
  };
  const results = [["train", "run.2.centered_instance/best.ckpt"], ["track", "predictions.slp"]];
  for (const [kind = "", path = ""] of results) {
    equal(placeOf(kind, path, layout), resolve("out", placeOfResult(path, layout)));
    equal(placeOf(kind, path, undefined), resolve("out", path));
  }
});

Deno.test("sweep: every model trains with every combination", () => {
  const key = "data_config.preprocessing.crop_hw";
  const parts = sweepParts(PAIR, ["learning_rate = 1e-3, 0.01", `${key}=[8,8],[16,16]`]);
  equal(parts.length, 8);
  const { name, spec } = parts[5] ?? {};
  deepEqual([name, spec?.run_name, spec?.["learning_rate"], spec?.["model_types"]], [
    `learning-rate=1e-3 ${key}=[16,16]`,
    "run.6",
    0.001,
    ["centered_instance"],
  ]);
  match(String(spec?.["config_content"]), /crop_hw: \[ 16, 16 \]/);
});

Deno.test("sweep: duplicate or empty combinations are refused", () => {
  const table: [string[], RegExp, object?][] = [
    [["lr=1,2"], /Write KEY=A,B/],
    [["epochs"], /Write KEY=A,B/],
    [["epochs=5"], /two or more different values/],
    [["epochs=5,5"], /two or more different values/],
    [["epochs=5,,6"], /two or more different values/],
    [["epochs=5,many"], /many is not a number/],
    [["epochs=5,0"], /--sweep epochs=0: .*max_epochs/],
    [["epochs=1,2", "epochs=3,4"], /names epochs twice/],
    [["epochs=1,2,3,4,5", "batch-size=1,2,3,4,5"], /24 runs, not 25/],
    [["epochs=1,2"], /--epochs sets that too/, { max_epochs: 3 }],
    [["trainer_config.optimizer.lr=0.1,0.2"], /Another option/, { learning_rate: 0.3 }],
    [["trainer_config.optimizer.lr=0.1,0.2", "learning-rate=0.3,0.4"], /Another option/],
    [["trainer_config.ckpt_dir=a,b"], /the worker sets that key/],
    [["epochs=1,2"], /cannot be combined/, { predict: true }],
    [["epochs=1,2"], /shorter --run-name/, { run_name: "x".repeat(64) }],
  ];
  for (const [sweeps, message, fields] of table) {
    throws(() => sweepParts({ ...ONE, ...fields }, sweeps), { name: "UsageError", message });
  }
});

Deno.test("sweep: a key applies to the model of a pair that has it", () => {
  const sigma = "model_config.head_configs.centered_instance.confmaps.sigma";
  const runsOf = (...sweeps: string[]) =>
    sweepParts(PAIR, sweeps).map(({ name, spec }) => `${spec["model_types"]} ${name}`);
  for (const key of [sigma, "data_config.preprocessing.crop_size"]) {
    deepEqual(runsOf(`${key}=16,32`), [
      "centroid as configured",
      `centered_instance ${key}=16`,
      `centered_instance ${key}=32`,
    ]);
  }
  deepEqual(runsOf(`${sigma}=1,2`, "epochs=1,2").slice(0, 3), [
    "centroid epochs=1",
    "centroid epochs=2",
    `centered_instance epochs=1 ${sigma}=1`,
  ]);
  throws(() => runsOf("model_config.head_configs.bottomup.confmaps.sigma=1,2"), /filled in/);
  const runs = sweptRuns(PAIR, [`${sigma}=1,2`]);
  const models = { types: PAIR.model_types, labelledFrames: 7, sweptRuns: runs };
  const layout = projectLayout({ spec: PAIR, models, runName: "day", nowMs: 0 });
  deepEqual(runs.map(({ name }) => placeOfResult(`${name}/`, layout)), [
    "models/day.1.centroid.n=7/",
    "models/day.2.centered_instance.n=7/",
    "models/day.3.centered_instance.n=7/",
  ]);
});
