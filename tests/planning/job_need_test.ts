/** Tests what a job states about the sleap-nn that its inputs need. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { basename, join } from "node:path";
import type { PreparedJob } from "../../lib/planning/input_option.ts";
import { withTrainerNeed } from "../../lib/planning/job_need.ts";
import { modelParts } from "../../lib/planning/model_parts.ts";
import { prepareTracking } from "../../lib/planning/tracking_request.ts";
import type { JobSpec } from "../../lib/protocol/job/job_spec.ts";
import { requestDigest } from "../../lib/remote/run/job_request.ts";
import { resultOptions } from "../../lib/remote/run/request_info.ts";
import { specFault } from "../../lib/sleap/runner/sleap_nn.ts";
import { type MadePoint, writeFormat3 } from "../sleap/labels/slp_formats.ts";
import { projectWith } from "../sleap/labels/state_project.ts";
import { withFolder } from "../support/condition.ts";
import { configOf, isUsageError, samplePackage, TRACKING } from "./request_scene.ts";

const JOB = { runner: "sleap-nn", package: "mice.slp", run_name: "mice" };
const TRAIN = { ...JOB, kind: "train", config_content: configOf("centroid") };
const TRACK = { ...JOB, kind: "track", models: ["models/1"] };
const NEW_HEAD = "sleap_nn_version: 0.4.0a7\n" +
  "model_config: { head_configs: { centered_instance: { confmaps: { probpose_head: false } } } }\n";

function jobOf(spec: JobSpec, packagePath: string, more: Partial<PreparedJob> = {}): PreparedJob {
  const dispose = () => Promise.resolve();
  return { spec, packagePath, others: [], notes: [], ...more, [Symbol.asyncDispose]: dispose };
}

const oldRefusal = ({ spec }: PreparedJob) => specFault(spec, "0.3.5") ?? "";

async function writeModel(folder: string, files: Record<string, string>): Promise<string> {
  const model = await Deno.makeTempDir({ dir: folder });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(join(model, name), text);
  }
  return model;
}

Deno.test("shared weights are a model that needs sleap-nn 0.4, unless it has its checkpoint", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const shared = { "backbone_config.json": "{}", "model.safetensors": "weights" };
    const track = async (files: Record<string, string>) => {
      const models = [await writeModel(folder, files)];
      await using job = await prepareTracking({ ...TRACKING, file, models });
      const stated = await withTrainerNeed(job);
      return { job, stated, names: job.others.map(({ path }) => basename(path)) };
    };
    const alone = await track(shared);
    deepEqual(alone.names, Object.keys(shared));
    match(oldRefusal(alone.stated), /needs sleap-nn 0\.4\.0 .* model\.safetensors/);
    equal(specFault(alone.stated.spec, "0.4.0a7"), undefined);
    const both = await track({ ...shared, "best.ckpt": "weights" });
    deepEqual(both.names, ["backbone_config.json", "best.ckpt"]);
    deepEqual(both.stated.spec, both.job.spec);
    const topDown = await track({ "best.ckpt": "weights", "training_config.yaml": NEW_HEAD });
    match(oldRefusal(topDown.stated), /"probpose_head"/);
  }));

Deno.test("a training needs the sleap-nn of the weights that it starts from", () =>
  withFolder(async (folder) => {
    const file = await samplePackage(folder);
    const model = await writeModel(folder, { "best.ckpt": "", "training_config.yaml": NEW_HEAD });
    const others = [{ path: "resume.ckpt", local: join(model, "best.ckpt") }];
    const resuming = jobOf({ ...TRAIN, resume_ckpt: "resume.ckpt" }, file, { others });
    match(oldRefusal(await withTrainerNeed(resuming)), /"probpose_head"/);
    const key = "model_config.pretrained_backbone_weights";
    const config_files = [{ model: 0, key, path: "config/1/1/model.safetensors" }];
    const pretrained = jobOf({ ...TRAIN, config_files }, file);
    match(oldRefusal(await withTrainerNeed(pretrained)), /\.safetensors file/);
  }));

const labelled: [what: string, spec: JobSpec, state: MadePoint["state"], isRefused: boolean][] = [
  ["a training", TRAIN, "occluded", false],
  ["a training", TRAIN, "unlabelled", true],
  ["a prediction", TRACK, "unlabelled", false],
  ["a measurement of accuracy", { ...TRACK, frame_filter: "user" }, "unlabelled", true],
  ["an export", { ...TRACK, models: [], export: ["nwb"], export_only: true }, "unlabelled", false],
  ["a tracker", { ...TRACK, models: [], options: { tracking: true } }, "absent", false],
  ["a tracker", { ...TRACK, models: [], options: { tracking: true } }, "occluded", true],
];
for (const [what, spec, state, isRefused] of labelled) {
  Deno.test(`${what} on an ${state} point ${isRefused ? "needs 0.4" : "runs on 0.3.5"}`, () =>
    withFolder(async (folder) => {
      const file = join(folder, JOB.package);
      await writeFormat3(file, projectWith(state));
      const job = await withTrainerNeed(jobOf(spec, file));
      equal(job.spec["labels_format"], 3);
      match(oldRefusal(job), isRefused ? /"tail" in frame index 7 of mice\.mp4/ : /^$/);
    }));
}

Deno.test("validation labels count too, and the demo runner refuses format 3", () =>
  withFolder(async (folder) => {
    const local = join(folder, "val.slp");
    await writeFormat3(local, projectWith("unlabelled"));
    const spec = { ...TRAIN, val_packages: ["val.slp"] };
    const job = jobOf(spec, await samplePackage(folder), { others: [{ path: "val.slp", local }] });
    match(oldRefusal(await withTrainerNeed(job)), /all of val\.slp/);
    const demo = jobOf({ ...JOB, kind: "train", runner: "demo" }, local);
    await rejects(withTrainerNeed(demo), isUsageError(3, /demo runner cannot read/));
  }));

const STATED = { trainer_need: { version: "0.4.0", reason: "it is new" }, labels_format: 3 };

Deno.test("each part of a split training states the need", () => {
  const pair = {
    ...TRAIN,
    ...STATED,
    next_config_contents: [configOf("centered_instance")],
    predict: true,
  };
  const parts = modelParts(pair) ?? [];
  equal(parts.length, 3);
  ok(parts.every(({ spec }) => spec["labels_format"] === 3 && specFault(spec, "0.3.5")));
});

Deno.test("a batch that is resumed does not take a stated need for another option", () => {
  const spec = { ...TRACK, ...STATED };
  equal(requestDigest({ spec }, { files: [] }), requestDigest({ spec: TRACK }, { files: [] }));
  deepEqual(resultOptions(spec), resultOptions(TRACK));
});
