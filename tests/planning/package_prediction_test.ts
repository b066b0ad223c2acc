/** Tests that each command in a job package's inference script runs as written, or is reported. */

import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { join } from "node:path";
import { modelParts } from "../../lib/planning/model_parts.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { runnerJobOf } from "../../lib/sleap/runner/registry.ts";
import { trainingSchema } from "../../lib/sleap/runner/sleap_nn_job.ts";
import { withFolder } from "../support/condition.ts";
import { Scene } from "./labels_scene.ts";
import { configOf, notesOf, samplePackage, TRAINING } from "./request_scene.ts";

const PREDICT = "sleap predict --gui --model_paths models/a --data_path";
const SCRIPTS: [what: string, script: string, prediction: object | undefined, skipped?: RegExp][] =
  [
    ["no command", "# sleap predict -i x", undefined],
    ["all frames", `${PREDICT} '/my data/fly.pkg.slp' -o y --device cuda`, {}],
    ["a clip", `${PREDICT} fly.pkg.slp \\\r\n --video_index 0 --frames 1,-2\r\n`, {
      video_index: 0,
      frames: "1-2",
    }],
    [
      "short and rare options",
      "uv run sleap-nn track -i fly.slp -m a --only_suggested_frames --exclude_user_labeled -t -n 2 --crop_size=96",
      {
        frame_filter: "suggested",
        exclude_user_labeled: true,
        options: { tracking: true, max_instances: 2, crop_size: "96" },
      },
    ],
    ["other models", `${PREDICT} fly.pkg.slp --frames 1\n${PREDICT} fly.pkg.slp -m b`, {
      frames: "1",
    }, /Not running command 2 of 2/],
    ["another input", `${PREDICT} day1.mp4`, undefined, /Not running .* It reads day1\.mp4/],
    [
      "frames that were not exported",
      `${PREDICT} fly.slp --frames 0,-99`,
      undefined,
      /It reads fly\.slp/,
    ],
    ["an unknown option", `${PREDICT} fly.pkg.slp --newer 1`, undefined, /Not running .*--newer/],
    [
      "a tracker that would fail after the training",
      `${PREDICT} fly.pkg.slp --tracking --scoring_method iou`,
      undefined,
      /Not running .*--scoring_method iou cannot compare keypoints/,
    ],
    ["SLEAP 1.4", "sleap-track labels.slp -m models/x", undefined, /Not running .*SLEAP 1\.4/],
  ];
for (const [what, script, prediction, skipped] of SCRIPTS) {
  Deno.test(`inference script: ${what}`, () =>
    withFolder(async (folder) => {
      await samplePackage(folder);
      await Deno.writeTextFile(join(folder, "centroid.yaml"), configOf("centroid"));
      await Deno.writeTextFile(join(folder, "inference-script.sh"), `#!/bin/bash\n${script}`);
      await using job = await prepareTraining({ ...TRAINING, file: folder });
      deepEqual(job.spec["prediction"], prediction);
      if (skipped === undefined) doesNotMatch(notesOf(job), /Not running/);
      else match(notesOf(job), skipped);
    }));
}

Deno.test("inference script: only `track` keeps the identities of an ID model", () =>
  withFolder(async (folder) => {
    await samplePackage(folder);
    await Deno.writeTextFile(join(folder, "centroid.yaml"), configOf("centroid"));
    const model = new Scene(await Deno.makeTempDir());
    await model.write("best.ckpt", "weights");
    await model.write("training_config.yaml", configOf("multi_class_topdown"));
    const lines = ["sleap predict", "sleap track", "sleap-nn-track"].map((command) =>
      `${command} -i fly.pkg.slp -m models/a -m '${model.folder}' -t -n 2`
    );
    await Deno.writeTextFile(join(folder, "inference-script.sh"), lines.join("\n"));
    await using job = await prepareTraining({ ...TRAINING, file: folder });
    const { prediction, next_predictions = [] } = trainingSchema.parse(job.spec);
    deepEqual([prediction, ...next_predictions].map((one) => one?.options), [
      { tracking: true, max_instances: 2 },
      { max_instances: 2 },
      { max_instances: 2 },
    ]);
    match(notesOf(job), /--tracking has no effect on a model that predicts identities/);
  }));

Deno.test("inference script: each line runs and writes its own file, also in a split job", () =>
  withFolder(async (folder) => {
    await samplePackage(folder);
    for (const type of ["centroid", "centered_instance"]) {
      await Deno.writeTextFile(join(folder, `${type}.yaml`), configOf(type));
    }
    const lines = ["0,-1", "2"].map((frames) =>
      `${PREDICT} fly.pkg.slp --video_index 0 --frames ${frames}`
    );
    await Deno.writeTextFile(join(folder, "inference-script.sh"), lines.join("\n"));
    await using job = await prepareTraining({ ...TRAINING, file: folder });
    doesNotMatch(notesOf(job), /Not running/);
    const paths = {
      inputOf: (path: string) => path,
      output: "out",
      texts: "texts",
      names: "names",
    };
    const programs = { "sleap-nn": { path: "sleap-nn", version: "0.3.5" } };
    for (
      const spec of [
        job.spec,
        ...modelParts(job.spec)?.slice(-1).map((part) => part.spec) ?? [],
      ]
    ) {
      const commands = runnerJobOf(spec).stages(paths, {
        self: { executable: "self", leading: [] },
        programs,
      })
        .flatMap(({ command: { args } }) =>
          args[0] === "predict" ? [args.slice(args.indexOf("-o")).join(" ")] : []
        );
      deepEqual(commands, [
        "-o out/predictions.slp --video_index 0 --frames 0-1",
        "-o out/predictions.2.slp --video_index 0 --frames 2",
      ]);
    }
  }));
