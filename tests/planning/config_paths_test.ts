/** Tests that the files which a configuration names are uploaded, or named as left out. */

import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { basename } from "node:path";
import { withFolder } from "../support/condition.ts";
import { Scene } from "./labels_scene.ts";
import { configOf } from "./request_scene.ts";

function legacyConfig(labels: object, model: object = {}): string {
  const network = { backbone: { unet: {} }, heads: { centroid: {} }, ...model };
  return JSON.stringify({ data: { labels }, model: network });
}

Deno.test("a configuration of SLEAP 1.4 has its labels and its starting model uploaded", () =>
  withFolder(async (folder) => {
    const scene = new Scene(folder);
    const train = await scene.labels("train.slp");
    await scene.labels("val.slp", { frames: [4] });
    await scene.labels("test.slp", { frames: [5] });
    await scene.write("earlier/best_model.h5", "weights");
    const labels = { validation_labels: "val.slp", test_labels: "test.slp" };
    const config = await scene.write(
      "c.json",
      legacyConfig(labels, { base_checkpoint: "earlier" }),
    );
    const { job } = await scene.train([train], { configs: [config] });
    deepEqual(job.others.map(({ local }) => basename(local)), [
      "val.slp",
      "best_model.h5",
      "test.slp",
    ]);
    deepEqual(job.spec["config_files"], [
      {
        model: 0,
        key: "model_config.pretrained_backbone_weights",
        path: "config/1/1/best_model.h5",
      },
      { model: 0, key: "model_config.pretrained_head_weights", path: "config/1/1/best_model.h5" },
      { model: 0, key: "data_config.test_file_path", path: "config/1/2/test.slp" },
    ]);
  }));

Deno.test("training labels that a configuration lists are trained on, or named as left out", () =>
  withFolder(async (folder) => {
    const scene = new Scene(folder);
    const real = await scene.labels("real.slp");
    const drawn = await scene.labels("drawn.slp");
    const told = async (text: string, files: string[]) =>
      (await scene.train(files, { configs: [await scene.write("c", text)] })).told;
    const listing = (paths: string) =>
      configOf("centroid").replace("{}", `{ train_labels_path: [${paths}] }`);
    const both = listing("real.slp, drawn.slp");
    match(await told(both, [real]), /Leaving out drawn\.slp, which .* To train on it too/);
    doesNotMatch(await told(both, [real]), /Leaving out real/);
    doesNotMatch(await told(both, [real, drawn]), /Leaving out/);
    doesNotMatch(await told(listing("'D:\\lab\\real.pkg.slp'"), [real]), /Leaving out/);
    match(await told(listing("/lab/old.slp"), [real]), /old\.slp.* not on this computer/);
    match(await told(legacyConfig({ training_labels: "drawn.slp" }), [real]), /Leaving out drawn/);
  }));
