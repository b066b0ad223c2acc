/** Tests with the real sleap-nn that every process of a training starts from the same values. */

import { deepEqual, equal, notDeepEqual, notEqual, ok } from "node:assert/strict";
import { dirname, join } from "node:path";
import type { TrainingOptions } from "../../../lib/planning/training_inputs.ts";
import { prepareTraining } from "../../../lib/planning/training_request.ts";
import { inputFiles } from "../../../lib/remote/run/job_request.ts";
import { trainingArgs } from "../../../lib/sleap/runner/sleap_nn_command.ts";
import { trainingSchema } from "../../../lib/sleap/runner/sleap_nn_job.ts";
import { modelsOf } from "../../../lib/sleap/runner/sleap_nn_models.ts";
import { TRAINING } from "../../planning/request_scene.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import PROGRAM from "./training_start.py" with { type: "text" };

const confmaps = { sigma: 2.5, output_stride: 2 };
const HEADS = {
  single_instance: { confmaps },
  centroid: { confmaps },
  centered_instance: { confmaps },
  bottomup: { confmaps, pafs: { output_stride: 2 } },
  multi_class_topdown: { confmaps, class_vectors: { output_stride: 4 } },
  multi_class_bottomup: { confmaps, class_maps: { output_stride: 2 } },
  bbox_ssd: { ssd: {} },
};
type ModelType = keyof typeof HEADS;

/** A project folder, in which jobs are planned as on a laptop and started as on a worker. */
class Project {
  readonly #cleanup = new AsyncDisposableStack();
  #jobs = 0;

  constructor(readonly folder: string) {}

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cleanup.disposeAsync();
  }

  /** Python chooses a new hash seed for each process, on which the order of a set depends. */
  async python(...args: string[]) {
    const program = `import os; os.chdir(${JSON.stringify(this.folder)})\n${PROGRAM}`;
    return (await sleapPython(program, ...args)).split("\n").at(-1) ?? "";
  }

  async write(name: string, text: string): Promise<string> {
    const path = join(this.folder, name);
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, text);
    return path;
  }

  /** Leaves unset all that sleap-nn can derive. */
  config(type: ModelType, data: object = {}): string {
    const maxStride = type === "bbox_ssd" ? 32 : 4;
    return JSON.stringify({
      data_config: { validation_fraction: 0.25, use_augmentations_train: false, ...data },
      model_config: {
        backbone_config: { unet: { filters: 4, max_stride: maxStride, output_stride: 2 } },
        head_configs: { [type]: HEADS[type] },
      },
      trainer_config: {
        seed: null,
        max_epochs: 1,
        min_train_steps_per_epoch: 1,
        enable_progress_bar: false,
      },
    });
  }

  /** Returns the trainer's arguments. `edit` changes the configuration after the planning. */
  async args(
    [file = "", ...moreFiles]: readonly string[],
    config: string,
    { edit = (text) => text, ...flags }: Partial<TrainingOptions> & {
      edit?: (text: string) => string;
    } = {},
  ): Promise<string[]> {
    const name = `job${++this.#jobs}`;
    const labels = (one: string) => join(this.folder, `${one}.pkg.slp`);
    const job = await prepareTraining({
      ...TRAINING,
      file: labels(file),
      moreFiles: moreFiles.map(labels),
      configs: [await this.write(`${name}.yaml`, config)],
      runName: "model",
      ...flags,
    });
    this.#cleanup.use(job);
    const spec = trainingSchema.parse(job.spec);
    const [model] = modelsOf(spec);
    ok(model);
    const texts = dirname(
      await this.write(`${name}/${model.config.name}`, edit(model.config.text)),
    );
    const inputOf = (path: string) => inputFiles(job).find((one) => one.path === path)?.local ?? "";
    return trainingArgs(spec, { inputOf, texts, output: join(texts, "output"), names: "" }, model);
  }
}

Deno.test("sleap-nn: a training that continues is the same training", {
  ignore: lacks("sleap-nn", "sleap-io"),
}, (test) =>
  withFolder(async (folder) => {
    await using project = new Project(folder);
    await project.python("labels");
    const run = async (verb: string, jobs: unknown[]) =>
      JSON.parse(await project.python(verb, JSON.stringify(jobs)));

    await test.step("another process and a resume derive the same values", async () => {
      const types = Object.keys(HEADS) as ModelType[];
      const labelsOf = (type: ModelType) => type === "single_instance" ? "one" : "two";
      const jobs = [];
      for (const type of types) {
        jobs.push(await project.args([labelsOf(type)], project.config(type)));
      }
      // Without our planning, two processes differ. Otherwise this test would prove nothing.
      const unplanned = project.config("multi_class_topdown");
      jobs.push(await project.args(["two"], unplanned, { edit: () => unplanned }));
      const first = await run("derive", jobs);
      const resumed = [];
      for (const [at, type] of types.entries()) {
        await project.write(`${type}/training_config.yaml`, first[at].text);
        const resume = await project.write(`${type}/best.ckpt`, "weights");
        const larger = [`${labelsOf(type)}_larger`];
        resumed.push(await project.args(larger, project.config(type), { resume }));
      }
      const second = await run("derive", [...jobs, ...resumed]);
      for (const [at, type] of types.entries()) {
        deepEqual(second[at].values, first[at].values, type);
        deepEqual(second[jobs.length + at].values, first[at].values, `resumed ${type}`);
      }
      notDeepEqual(second[types.length].values, first[types.length].values);
    });

    await test.step("checkpoints, names and empty frames reach real trainings", async () => {
      const named = project.config("multi_class_topdown").replace("null", "1");
      const exchange = (text: string) => text.replace(/"red",(\s*)"green"/, '"green",$1"red"');
      const earlier = await project.args(["two"], named);
      const resumes = join(earlier[4] ?? "", "output");
      const empty = ["two", "empty"];
      const negative = { use_negative_frames: true };
      const [trained, moved, reordered, centroid, beside, centered] = await run("train", [
        [earlier],
        [await project.args(["two"], named), resumes],
        [await project.args(["two"], named, { edit: exchange }), resumes],
        [await project.args(["mixed"], project.config("centroid", negative))],
        [await project.args(empty, project.config("centroid", negative))],
        [await project.args(empty, project.config("centered_instance"))],
      ]);
      equal(moved.weights, trained.weights);
      notEqual(reordered.weights, trained.weights);
      deepEqual(trained.names, { compared: 24, right: 4 });
      deepEqual([centroid, beside, centered].map(({ negative }) => negative), [4, 4, 0]);
    });
  }));
