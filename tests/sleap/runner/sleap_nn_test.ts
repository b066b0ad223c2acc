/** Tests the overrides and options that sleap-nn gets in addition to a job's configuration. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { runnerCalled, runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { stagesOf } from "../../../lib/sleap/runner/stage_command.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { commandOf, EXECUTABLES, PATHS, SLEAP_NN } from "./runner_scene.ts";
import { SAMPLE_CONFIG } from "../config/sample_config.ts";

// In Hydra's override grammar, a string that could be read as something else must be quoted.
const quoted: [string, string][] = [
  ["/jobs/1/a b,c.slp", "'/jobs/1/a b,c.slp'"],
  ["/jobs/[1]/it's.slp", "'/jobs/[1]/it\\'s.slp'"],
  ["/jobs/a\\'b.slp", "'/jobs/a\\\\\\'b.slp'"],
  ["C:\\jobs\\fly.slp", "'C:\\jobs\\fly.slp'"],
  ["C:\\jobs\\", "'C:\\jobs\\\\'"],
  ["/jobs/x=1.slp", "'/jobs/x=1.slp'"],
];
for (const [path, value] of quoted) {
  Deno.test(`a path in an override: ${path}`, () => {
    const { args } = commandOf(SLEAP_NN, { ...PATHS, inputOf: () => path }, EXECUTABLES);
    deepEqual(args[5], `++data_config.train_labels_path=[${value}]`);
  });
}

for (const name of ["2024", "1e5", "null", "True", "3.14"]) {
  Deno.test(`a run name stays a string: ${name}`, () => {
    const { args } = commandOf({ ...SLEAP_NN, run_name: name }, PATHS, EXECUTABLES);
    equal(args[6], `++trainer_config.run_name='${name}'`);
  });
}

const kept: [string, string, string | undefined][] = [
  ["none", "{ save_top_k: 0 }", "++trainer_config.model_ckpt.save_top_k=1"],
  ["the best three", "{ save_top_k: 3 }", undefined],
  ["what it leaves open", "null", undefined],
];
for (const [what, modelCkpt, override] of kept) {
  Deno.test(`a configuration that keeps of its models ${what}`, () => {
    const config_content = `data_config: {}
model_config: { backbone_config: unet, head_configs: single_instance }
trainer_config: { model_ckpt: ${modelCkpt} }`;
    const { args } = commandOf({ ...SLEAP_NN, config_content }, PATHS, EXECUTABLES);
    equal(args.find((word) => word.includes("save_top_k")), override);
  });
}

const TRACK: JobSpec = {
  kind: "track",
  runner: "sleap-nn",
  package: "fly.slp",
  run_name: "fly",
  models: ["models/1", "models/2"],
};
const TRACK_HEAD = [
  "predict",
  "--data_path",
  "/jobs/1/inputs/fly.slp",
  "--model_paths",
  "/jobs/1/inputs/models/1",
  "--model_paths",
  "/jobs/1/inputs/models/2",
  "-o",
  "/jobs/1/output/predictions.slp",
];

const trackings: [string, JobSpec, string[]][] = [
  ["as its models say", TRACK, TRACK_HEAD],
  [
    "with every option in the original's order",
    {
      ...TRACK,
      batch_size: 4,
      peak_threshold: 0.25,
      frame_filter: "user",
      exclude_user_labeled: true,
      video_index: 0,
      frames: "0-2,7",
      options: { max_instances: 2, tracking: true },
    },
    [
      ...TRACK_HEAD,
      "--batch_size",
      "4",
      "--peak_threshold",
      "0.25",
      "--only_labeled_frames",
      "--exclude_user_labeled",
      "--video_index",
      "0",
      "--frames",
      "0,1,2,7",
      "--tracking",
      "--max_instances",
      "2",
    ],
  ],
];
for (const [what, spec, args] of trackings) {
  Deno.test(`a tracker's arguments: ${what}`, () => {
    deepEqual(commandOf(spec, PATHS, EXECUTABLES).args, args);
  });
}

const identities: [string, Record<string, unknown>, boolean][] = [
  ["no model, and no identities", { models: [] }, false],
  ["identities on predictions that there are", { models: [], options: { tracking: true } }, true],
  ["an option that nobody knows", { options: { output_path: "/etc" } }, false],
  ["a word that is not among the option's", { options: { features: "smell" } }, false],
];
for (const [what, change, isTaken] of identities) {
  Deno.test(`predictions with ${what} are ${isTaken ? "taken" : "refused"}`, () => {
    equal(runnerCalled("sleap-nn")?.faultOf({ ...TRACK, ...change }) === undefined, isTaken);
  });
}

Deno.test("files that a configuration names are taken from the inputs, each for its model", () => {
  const key = "model_config.pretrained_backbone_weights";
  const config = SAMPLE_CONFIG.replace(
    "head_configs",
    "pretrained_backbone_weights: a.ckpt\n  head_configs",
  );
  const spec: JobSpec = {
    ...SLEAP_NN,
    config_content: SAMPLE_CONFIG,
    next_config_contents: [config],
    config_files: [{ model: 1, key, path: "config/2/a.ckpt" }],
  };
  const [first, second] = stagesOf(runnerJobOf(spec), PATHS, EXECUTABLES);
  const override = `++${key}=/jobs/1/inputs/config/2/a.ckpt`;
  equal(first?.command.args.includes(override), false);
  equal(second?.command.args.includes(override), true);
  equal(runnerJobOf(spec).refusal(EXECUTABLES), undefined);
  match(runnerJobOf({ ...spec, config_files: [] }).refusal(EXECUTABLES) ?? "", /is "a\.ckpt"/);
});

Deno.test("a configuration of SLEAP 1.4 is converted by the worker's own sleap-nn first", () => {
  const config_content = '{"model": {"backbone": {"unet": {}}, "heads": {"centroid": {}}}}';
  const spec = { ...SLEAP_NN, config_content };
  match(runnerJobOf(spec).refusal(EXECUTABLES) ?? "", /SLEAP 1\.4 or older/);
  const program = { path: "/opt/sleap/bin/sleap-nn", python: "/opt/sleap/bin/python" };
  const able = { ...EXECUTABLES, programs: { "sleap-nn": program } };
  equal(runnerJobOf(spec).refusal(able), undefined);
  const stages = stagesOf(runnerJobOf(spec), PATHS, able);
  deepEqual(stages.map(({ command }) => command.executable), [program.python, program.python]);
  const converted = `${PATHS.output}/.converted-config.yaml`;
  deepEqual(JSON.parse(stages[0]?.command.args[2] ?? ""), {
    config: "/jobs/1/config.yaml",
    converted,
  });
  deepEqual(stages[1]?.command.args.slice(3, 7), [
    ...["--config-name", ".converted-config.yaml", "--config-dir", PATHS.output],
  ]);
  ok(runnerJobOf(spec).isWorkFile?.(".converted-config.yaml"));
});

Deno.test("what a killed save has left is no result of a training or a prediction", () => {
  const names = [".tmp-35e5d553.slp", ".unfinished.slp", "predictions.slp", "tmp-35e5d553.slp"];
  for (const spec of [SLEAP_NN, TRACK]) {
    const job = runnerJobOf(spec);
    deepEqual(names.filter((name) => job.isWorkFile?.(name)), names.slice(0, 2));
  }
});

Deno.test("a training predicts with the requested options", () => {
  const prediction = { frame_filter: "suggested", options: { tracking: true } };
  const stages = stagesOf(
    runnerJobOf({ ...SLEAP_NN, predict: true, prediction }),
    PATHS,
    EXECUTABLES,
  );
  deepEqual(stages.at(-1)?.command.args.slice(-2), ["--only_suggested_frames", "--tracking"]);
});

Deno.test("results on a package made for the job get their video paths back, using sleap-nn's Python", () => {
  const sleapNn = { path: "/opt/sleap/bin/sleap-nn", python: "/opt/sleap/bin/python" };
  const executables = { ...EXECUTABLES, programs: { "sleap-nn": sleapNn } };
  const wish = { restore_source_videos: true };
  const jobs: [spec: JobSpec, titles: RegExp][] = [
    [{ ...SLEAP_NN, ...wish }, /^Training [^,]+,Restoring the video paths$/],
    [
      { ...SLEAP_NN, ...wish, predict: true },
      /^Training [^,]+,Predicting[^,]*,Restoring the video paths$/,
    ],
    [
      { ...TRACK, ...wish, export: ["csv"] },
      /^Predicting,Restoring the video paths,Writing csv,Measuring the quality$/,
    ],
  ];
  for (const [spec, titles] of jobs) {
    const stages = stagesOf(runnerJobOf(spec), PATHS, executables);
    match(stages.map(({ title }) => title).join(), titles);
    const restoring = stages.find(({ title }) => title === "Restoring the video paths");
    equal(restoring?.isCleanup, true, "A stop must not skip it");
    equal(restoring.optional === undefined, titles.source.includes("Predicting"));
  }
  equal(runnerJobOf({ ...TRACK, ...wish }).refusal(executables), undefined);
  match(
    runnerJobOf({ ...TRACK, ...wish }).refusal(EXECUTABLES) ?? "",
    /plain command, so it cannot predict on extracted frames/,
  );
  // With `if_possible`, a worker that cannot restore the source videos still takes the job.
  const other = { ...TRACK, restore_source_videos: "if_possible" };
  equal(runnerJobOf(other).refusal(EXECUTABLES), undefined);
  equal(stagesOf(runnerJobOf(other), PATHS, EXECUTABLES).length, 1);
  equal(
    stagesOf(runnerJobOf(other), PATHS, executables).at(1)?.title,
    "Restoring the video paths",
  );
});

Deno.test("this program writes the tables, and sleap-nn's Python the other exports", () => {
  const spec: JobSpec = { ...TRACK, export: ["csv", "nwb"] };
  const sleapNn = { path: "/opt/sleap/bin/sleap-nn", python: "/opt/sleap/bin/python" };
  const executables = { ...EXECUTABLES, programs: { "sleap-nn": sleapNn } };
  const exports = stagesOf(runnerJobOf(spec), PATHS, executables).slice(1, -1);
  deepEqual(
    exports.map(({ command }) => {
      const { predictions, names, format, file_format } = JSON.parse(command.args.at(-1) ?? "");
      return [command.executable, predictions, names, format ?? file_format];
    }),
    [
      [EXECUTABLES.self.executable, "/jobs/1/output/predictions.slp", "/jobs/1/names.json", "csv"],
      [sleapNn.python, "/jobs/1/output/predictions.slp", "/jobs/1/names.json", "nwb"],
    ],
  );
  equal(exports.every(({ optional }) => optional !== undefined), true);
  equal(runnerJobOf(spec).refusal(executables), undefined);
  match(runnerJobOf(spec).refusal(EXECUTABLES) ?? "", /--export/);
});

Deno.test("a training says that it may start over only if it also predicts", () => {
  equal(runnerJobOf(SLEAP_NN).restartNotice?.(EXECUTABLES), undefined);
  const notice = runnerJobOf({ ...SLEAP_NN, predict: true }).restartNotice?.(EXECUTABLES);
  match(notice ?? "", /^The prediction of this job starts over .* track --after/);
});

Deno.test("a long prediction says which slow steps a move would repeat", () => {
  const noticeOf = (changes: object, frames: number) =>
    runnerJobOf({ ...TRACK, ...changes }).repetitionNotice?.(frames);
  const tracked = { options: { tracking: true }, export: ["csv", "mp4"] };
  equal(noticeOf(tracked, 20_000), undefined);
  match(noticeOf(tracked, 50_000) ?? "", /frames, but renders its video again, which may/);
  match(noticeOf(tracked, 108_000) ?? "", /but tracks them again and renders/);
  equal(noticeOf({ ...tracked, shards: 2, shard: 1 }, 108_000), undefined);
  equal(noticeOf({ export: ["csv"] }, 108_000), undefined);
  match(noticeOf({}, 1_000_000) ?? "", /but reads them again/);
});
