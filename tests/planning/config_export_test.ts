/** Tests `train --type` and `--write-config`. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { basename } from "node:path";
import { writeDefaultConfigs } from "../../lib/planning/config_export.ts";
import { parseDescription } from "../../lib/planning/job_description.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { defaultConfigs } from "../../lib/sleap/config/default_config.ts";
import { PIPELINE_MODELS, PIPELINE_TYPES } from "../../lib/sleap/config/model_pipeline.ts";
import { readTrainingConfig } from "../../lib/sleap/config/training_config.ts";
import { readYaml } from "../../lib/sleap/config/yaml_text.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";

const file = fixture("flies.pkg.slp");

/** Returns the job of a training, with its configurations parsed. */
async function specOf(options: object): Promise<unknown> {
  const description = parseDescription({ kind: "train", file, ...options });
  if (description.kind !== "train") throw new Error("Not a training");
  await using job = await prepareTraining(description);
  return JSON.parse(JSON.stringify(job.spec), (_key, value: unknown) => {
    const parsed = typeof value === "string" && value.includes("\n") ? readYaml(value) : undefined;
    return parsed && "value" in parsed ? parsed.value : value;
  });
}

Deno.test("every pipeline has valid default configurations", () => {
  for (const type of PIPELINE_TYPES) {
    const read = defaultConfigs({ animals: 1, nodes: 3, hasNegativeFrames: false }, type).map((
      { text },
    ) => readTrainingConfig(text));
    deepEqual(
      read.map((one) => "message" in one ? one.message : one.modelType),
      PIPELINE_MODELS[type],
    );
  }
});

Deno.test("saved defaults train what --type trains, and are never overwritten", () =>
  withFolder(async (folder) => {
    const configs = await writeDefaultConfigs({ file, type: "topdown" }, folder);
    deepEqual(configs.map((path) => basename(path)), ["centroid.yaml", "centered_instance.yaml"]);
    deepEqual(await specOf({ configs }), await specOf({ type: "topdown" }));
    await rejects(writeDefaultConfigs({ file, type: "topdown" }, folder), /centroid.yaml exists/);
    await rejects(specOf({ configs, type: "bottomup" }), /Remove --type/);
  }));

Deno.test("saved defaults include the options that were given", () =>
  withFolder(async (folder) => {
    const options = { file, type: "bottomup", epochs: 7, learningRate: 1e-7 } as const;
    const [path = "", other] = await writeDefaultConfigs(options, folder);
    equal(other, undefined);
    match(await Deno.readTextFile(path), /max_epochs: 7\n.*lr: 1e-7/s);
  }));

Deno.test("a type that the labels do not suit is refused", async () => {
  await rejects(specOf({ type: "topdown-id" }), /no labelled animal in .* has a track/);
  await rejects(
    specOf({ type: "single", file: fixture("one_frame.pkg.slp") }),
    /needs one animal per frame/,
  );
  await rejects(specOf({ type: "single", runner: "demo" }), /takes no --type/);
});
