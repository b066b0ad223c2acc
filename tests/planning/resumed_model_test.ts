/** Tests that a resumed training keeps its configuration and must have epochs left. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import type { PreparedJob } from "../../lib/planning/input_option.ts";
import { modelParts } from "../../lib/planning/model_parts.ts";
import { requireEpochsLeft } from "../../lib/planning/resumed_model.ts";
import { type TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { modelsOf } from "../../lib/sleap/runner/sleap_nn_models.ts";
import { trainingSchema } from "../../lib/sleap/runner/sleap_nn_job.ts";
import { withFolder } from "../support/condition.ts";
import { configOf, isUsageError, samplePackage, TRAINING } from "./request_scene.ts";

const HAD_TWO = "epoch,train/loss,val/loss\n0,,0.5\n1,0.4,0.3\n";
const OLDER = "epoch,train_loss,val_loss\n0,,0.5\n0,0.4,0.3\n1,0.3,0.2\n";
const cases: [string, string | undefined, number | undefined, RegExp | undefined][] = [
  [
    "has had them all",
    HAD_TWO,
    2,
    /best.ckpt was already trained for 2 epochs, and the limit is 2 /,
  ],
  ["has had them all, by an older log", OLDER, 2, /--epochs 4 to train it for 2 more/],
  ["has had more", HAD_TWO, 1, /--epochs 3 to train it for 1 more/],
  ["has one left", HAD_TWO, 3, undefined],
  ["has no log", undefined, 2, undefined],
  ["has no limit", HAD_TWO, undefined, undefined],
];
for (const [what, log, epochsMax, message] of cases) {
  Deno.test(`resuming a model that ${what}`, () =>
    withFolder(async (folder) => {
      await Deno.writeTextFile(join(folder, "best.ckpt"), "weights");
      if (log !== undefined) await Deno.writeTextFile(join(folder, "training_log.csv"), log);
      const model = join(folder, "best.ckpt");
      if (message === undefined) await requireEpochsLeft(model, epochsMax);
      else await rejects(requireEpochsLeft(model, epochsMax), isUsageError(3, message));
    }));
}

/** Writes labels, the trained pair `models/a` and `models/b`, and configurations with the same types. */
async function pairScene(folder: string) {
  const at = (path: string) => join(folder, path);
  const file = await samplePackage(folder);
  for (const [name, type] of [["a", "centered_instance"], ["b", "centroid"]] as const) {
    await Deno.mkdir(at(`models/${name}`), { recursive: true });
    await Deno.writeTextFile(at(`models/${name}/best.ckpt`), name);
    await Deno.writeTextFile(at(`models/${name}/training_config.yaml`), `# own\n${configOf(type)}`);
    await Deno.writeTextFile(at(`${type}.yaml`), `# new\n${configOf(type)}`);
  }
  const prepare = (flags: Partial<TrainingOptions>) =>
    prepareTraining({ ...TRAINING, file, ...flags });
  return { at, prepare };
}

/** Returns each model's type, the origin of its configuration, and the folder that it resumes. */
function described(job: Pick<PreparedJob, "spec" | "others">): string[] {
  const spec = trainingSchema.parse(job.spec);
  return modelsOf(spec).map(({ index, config, checkpoint }) => {
    const local = job.others.find(({ path }) => path === checkpoint)?.local;
    const origin = /own|new/.exec(config.text)?.[0];
    return `${spec.model_types?.[index]} ${origin} ${local ? basename(dirname(local)) : "-"}`;
  });
}

Deno.test("each checkpoint resumes with its own configuration, or with the named one of its type", () =>
  withFolder(async (folder) => {
    const { at, prepare } = await pairScene(folder);
    const a = at("models/a");
    const b = at("models/b");
    const both = ["centroid own b", "centered_instance own a"];
    const configs = [at("centroid.yaml"), at("centered_instance.yaml")];
    const cases: [Partial<TrainingOptions>, string[]][] = [
      [{ resume: a }, ["centered_instance own a"]],
      [{ resume: join(b, "best.ckpt") }, ["centroid own b"]],
      [{ resume: at("models") }, both],
      [{ resume: [a, b] }, both],
      [{ resume: a, moreFiles: [b] }, both],
      [{ resume: at("models"), onlyModels: [1] }, ["centered_instance own a"]],
      [{ resume: a, file: folder }, ["centroid new -", "centered_instance own a"]],
      [{ resume: a, configs }, ["centroid new -", "centered_instance new a"]],
    ];
    for (const [flags, expected] of cases) {
      await using job = await prepare(flags);
      deepEqual(described(job), expected, JSON.stringify(flags));
      const parts = modelParts(job.spec) ?? [job];
      deepEqual(parts.flatMap(({ spec }) => described({ spec, others: job.others })), expected);
    }
  }));

Deno.test("a checkpoint without a configuration that fits is refused before the upload", () =>
  withFolder(async (folder) => {
    const { at, prepare } = await pairScene(folder);
    const resume = at("models/a");
    await rejects(
      prepare({ resume, configs: [at("centroid.yaml")] }),
      isUsageError(3, /No configuration fits the centered_instance model/),
    );
    await Deno.remove(join(resume, "training_config.yaml"));
    await rejects(prepare({ resume }), isUsageError(3, /no training_config\.yaml .* Add --config/));
  }));

Deno.test("a resumed model keeps its validation labels, and needs no earlier weights", () =>
  withFolder(async (folder) => {
    const { at, prepare } = await pairScene(folder);
    const validation = await samplePackage(at("held"), 2);
    const config = configOf("centroid")
      .replace("{}", `{val_labels_path: [${JSON.stringify(validation)}]}`)
      .replace("  head_configs", "  pretrained_head_weights: /gone/best.ckpt\n  head_configs");
    await Deno.writeTextFile(at("models/b/training_config.yaml"), config);
    await using job = await prepare({ resume: at("models/b") });
    match(String(job.spec["config_content"]), /pretrained_head_weights: null/);
    equal(String(job.spec["val_packages"]), "validation/1/fly.pkg.slp");
  }));
