/**
 * Tests the choice of a training's configuration: bundled with the labels, given explicitly, or the
 * default.
 */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { join, relative } from "node:path";
import { type TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { SAMPLE_CONFIG } from "../sleap/config/sample_config.ts";
import { withFolder } from "../support/condition.ts";
import { configOf, isUsageError, notesOf, samplePackage, TRAINING } from "./request_scene.ts";

Deno.test("labels without a configuration use SLEAP's defaults, with a note", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    await using job = await prepareTraining({ ...TRAINING, file, runner: "sleap-nn", epochs: 3 });
    deepEqual(job.spec["model_types"], ["single_instance"]);
    match(notesOf(job), /\(no --config was given\): single_instance/);
  }));

Deno.test("only a trained model's weights hide a configuration", async () => {
  const cases: [config: string, neighbour: string, isUsed: boolean][] = [
    ["mine.yaml", "trial1.analysis.h5", true],
    ["configs/mine.yaml", "video.h5", true],
    ["mine.yaml", "pretrained.ckpt", true],
    ["training_config.yaml", "best.ckpt", false],
    ["run/mine.yaml", "best.ckpt", false],
    ["run/training_config.json", "best_model.h5", false],
    ["run/exported/training_config.yaml", "model.onnx", false],
  ];
  for (const [config, neighbour, isUsed] of cases) {
    await withFolder(async (folder) => {
      await samplePackage(folder);
      await Deno.mkdir(join(folder, config, ".."), { recursive: true });
      await Deno.writeTextFile(join(folder, config), configOf("centroid"));
      await Deno.writeTextFile(join(folder, config, "..", neighbour), "");
      await using job = await prepareTraining({ ...TRAINING, file: folder });
      deepEqual(job.spec["model_types"], [isUsed ? "centroid" : "single_instance"], neighbour);
    });
  }
});

Deno.test("a job package of SLEAP 1.6 is trained and predicted as its script says", () =>
  withFolder(async (folder) => {
    await samplePackage(folder);
    await Deno.writeTextFile(join(folder, "centroid.yaml"), SAMPLE_CONFIG);
    const earlier = join(folder, "earlier");
    await Deno.mkdir(earlier);
    await Deno.writeTextFile(join(earlier, "best.ckpt"), "weights");
    const script = join(folder, "inference-script.sh");
    const predict = (model: string) =>
      `#!/bin/bash\nsleap predict --only_suggested_frames --model_paths models/x --model_paths ${model}`;
    await Deno.writeTextFile(script, predict(earlier));
    {
      await using job = await prepareTraining({ ...TRAINING, file: folder, runner: "sleap-nn" });
      deepEqual([job.spec["predict"], job.spec["prediction"]], [
        true,
        { frame_filter: "suggested", models: ["models/1-earlier"] },
      ]);
      match(job.others.map(({ path }) => path).join(), /models\/1-earlier\/best\.ckpt/);
    }
    await Deno.writeTextFile(script, predict("/home/ann/elsewhere"));
    await using job = await prepareTraining({ ...TRAINING, file: folder, runner: "sleap-nn" });
    equal(job.spec["predict"], undefined);
    match(notesOf(job), /\/home\/ann\/elsewhere is not on this computer/);
  }));

Deno.test("weights that a configuration names are uploaded", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const config = join(folder, "resume.yaml");
    const weights = "pretrained_backbone_weights: best.ckpt\n  pretrained_head_weights: best.ckpt";
    await Deno.writeTextFile(
      config,
      SAMPLE_CONFIG.replace("head_configs", `${weights}\n  head_configs`),
    );
    const flags: TrainingOptions = { ...TRAINING, file, runner: "sleap-nn", configs: [config] };
    await rejects(prepareTraining(flags), isUsageError(3, /The file is not on this computer/));
    await Deno.writeTextFile(join(folder, "best.ckpt"), "weights");
    await using job = await prepareTraining(flags);
    const path = "config/1/1/best.ckpt";
    deepEqual(job.spec["config_files"], [
      { model: 0, key: "model_config.pretrained_backbone_weights", path },
      { model: 0, key: "model_config.pretrained_head_weights", path },
    ]);
    deepEqual(job.others, [{ path, local: join(folder, "best.ckpt") }]);
  }));

Deno.test("same-named files in a configuration stay distinct, as do several files for one key", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    for (const name of ["a", "b"]) {
      await Deno.mkdir(join(folder, name));
      await Deno.writeTextFile(join(folder, name, "best.ckpt"), name);
      await samplePackage(join(folder, name), 2);
    }
    const config = join(folder, "resume.yaml");
    const text = SAMPLE_CONFIG
      .replace(
        "head_configs",
        "pretrained_backbone_weights: a/best.ckpt\n  pretrained_head_weights: b/best.ckpt\n  head_configs",
      )
      .replace(
        "data_config: {}",
        "data_config:\n  test_file_path:\n  - a/fly.pkg.slp\n  - b/fly.pkg.slp",
      );
    await Deno.writeTextFile(config, text);
    const flags: TrainingOptions = { ...TRAINING, file, runner: "sleap-nn", configs: [config] };
    await using job = await prepareTraining(flags);
    const files = job.others.map(({ path, local }) => [path, relative(folder, local)]);
    deepEqual(files, [
      ["config/1/1/best.ckpt", join("a/best.ckpt")],
      ["config/1/2/best.ckpt", join("b/best.ckpt")],
      ["config/1/3/fly.pkg.slp", join("a/fly.pkg.slp")],
      ["config/1/4/fly.pkg.slp", join("b/fly.pkg.slp")],
    ]);
  }));
