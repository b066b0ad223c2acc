/** Tests that a training from a checkpoint has its skeleton, and is not validated on frames it has learnt. */

import { deepEqual, doesNotMatch, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import type { RequestInfo } from "../../lib/results/provenance.ts";
import { describeRequest } from "../../lib/remote/run/request_info.ts";
import { withFolder } from "../support/condition.ts";
import { type Contents, Scene } from "./labels_scene.ts";
import { isUsageError } from "./request_scene.ts";

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);

/** An earlier training. By default it has learnt frames 0 to 7, and was validated on 8 and 9. */
interface Earlier {
  readonly type?: string;
  readonly train?: readonly number[];
  readonly val?: readonly number[];
  readonly data?: object;
  readonly trainer?: object;
  readonly head?: object;
  readonly request?: RequestInfo;
}

function configText(
  { type = "single_instance", data, trainer, head }: Earlier,
  model = {},
): string {
  const confmaps = type === "centroid" ? {} : { part_names: ["head", "left", "right"] };
  return JSON.stringify(
    {
      data_config: { train_labels_path: ["/lab/a.slp"], validation_fraction: 0.2, ...data },
      model_config: {
        backbone_config: "unet",
        head_configs: { [type]: { confmaps, ...head } },
        ...model,
      },
      trainer_config: { seed: 1, ...trainer },
      sleap_nn_version: "0.3.5",
    },
    null,
    2,
  );
}

class Lab extends Scene {
  /** Writes a model's folder, and returns its path. */
  async model(name: string, earlier: Earlier = {}): Promise<string> {
    const { train = range(0, 8), val = [8, 9], request } = earlier;
    await this.write(`${name}/best.ckpt`, name);
    await this.write(`${name}/training_config.yaml`, configText(earlier));
    await this.labels(`${name}/labels_gt.train.0.slp`, { frames: train });
    await this.labels(`${name}/labels_gt.val.0.slp`, { frames: val });
    const record = {
      format: 1,
      job_id: "job-aaaaaaaaaaaa",
      request,
      worker: { id: "w" },
      results: [],
    };
    if (request) await this.write(`${name}/provenance.json`, JSON.stringify(record));
    return join(this.folder, name);
  }

  /** Returns the record of a first training on `file`. */
  async request(file: string): Promise<RequestInfo> {
    const { job } = await this.train([file]);
    return await describeRequest({ ...job, outputFolder: "", reattachMs: 0 }, { files: [] });
  }

  /** Returns the frames of each validation file, each model's overlap, and what the user is told. */
  async outcome(...args: Parameters<Scene["train"]>) {
    const { sent, told, job } = await this.train(...args);
    const held = Object.entries(sent).filter(([path]) => /^(validation|held_out)\//.test(path));
    const overlaps = Object.values(job.models?.split?.validation_overlap ?? {});
    return { split: [held.map(([, frames]) => frames), overlaps.join()], sent, told };
  }
}

function test(what: string, body: (lab: Lab) => Promise<void>): void {
  Deno.test(`from a checkpoint: ${what}`, () =>
    withFolder(async (folder) => {
      const lab = new Lab(folder);
      await lab.write("cage.mp4", "cage");
      await body(lab);
    }));
}

test("its validation frames stay, and a share of the new frames joins them", async (lab) => {
  const resume = await lab.model("first");
  const more = await lab.labels("a.slp", { frames: range(0, 15) });
  const { split, sent, told } = await lab.outcome([more], { resume });
  deepEqual(split, [[[8, 9, 12]], "none"]);
  deepEqual(sent["a.slp"], [...range(0, 8), 10, 11, 13, 14]);
  match(told, /Validating on 3 frames of a\.slp, which the single_instance checkpoint was not/);
  doesNotMatch(told, /Warning/);
  const weights = { pretrained_backbone_weights: join(resume, "best.ckpt") };
  const configs = [await lab.write("new.yaml", configText({}, weights))];
  deepEqual((await lab.outcome([more], { configs })).split, split);
});

test("deleted, corrected and unrelated frames", async (lab) => {
  const resume = await lab.model("first");
  const cases: [Contents, unknown[]][] = [
    [{ frames: range(3, 10) }, [[[8, 9]], "none"]],
    [{ frames: range(0, 10), x: 5 }, [[[8, 9]], "none"]],
    [{ frames: range(20, 30) }, [[], "none"]],
    [{ frames: range(0, 8) }, [[], "some"]],
    [{ frames: range(0, 8), x: 5 }, [[], "unknown"]],
  ];
  for (const [contents, expected] of cases) {
    const { split } = await lab.outcome([await lab.labels("a.slp", contents)], { resume });
    deepEqual(split, expected, JSON.stringify(contents));
  }
});

test("each file has a validation set, unless one has only learnt frames", async (lab) => {
  const resume = await lab.model("first");
  const a = await lab.labels("a.slp", { frames: range(0, 10) });
  const fixes = await lab.labels("fixes.slp", { frames: [3, 15, 16, 17], x: 5 });
  deepEqual((await lab.outcome([a, fixes], { resume })).split, [[[8, 9], [16]], "none"]);
  const learnt = await lab.labels("learnt.slp", { frames: [3, 4], x: 5 });
  deepEqual((await lab.outcome([a, learnt], { resume })).split, [[[8, 9]], "none"]);
});

test("sleap-nn draws the split only if it would be the same again", async (lab) => {
  const a = await lab.labels("a.slp", { frames: range(0, 10) });
  const request = await lab.request(a);
  const { frame_order: _, ...ofEarlierRelease } = request;
  const moved = await lab.labels("moved.slp", { frames: range(0, 10), x: 5 });
  const reversed = await lab.labels("reversed.slp", { frames: range(0, 10).toReversed() });
  const cases: [string, Earlier, number[][]][] = [
    [a, { request }, []],
    [moved, { request }, []],
    [a, { request: ofEarlierRelease }, []],
    [moved, { request: ofEarlierRelease }, [[8, 9]]],
    [reversed, { request }, [[9, 8]]],
    [a, { request, trainer: { seed: null } }, [[8, 9]]],
  ];
  for (const [at, [file, earlier, held]] of cases.entries()) {
    const { split } = await lab.outcome([file], { resume: await lab.model(`m${at}`, earlier) });
    deepEqual(split, [held, "none"], `case ${at}`);
  }
});

test("the trainings before it count too, and its held-out file is no validation file", async (lab) => {
  const first = await lab.model("first");
  const a = await lab.labels("a.slp", { frames: range(0, 20) });
  const second = {
    train: range(10, 18),
    val: [18, 19],
    data: { train_labels_path: [a], val_labels_path: [a] },
    trainer: { resume_ckpt_path: join(first, "best.ckpt") },
  };
  const resume = await lab.model("second", second);
  const b = await lab.labels("b.slp", { frames: range(0, 20) });
  deepEqual((await lab.outcome([b], { resume })).split, [[[18, 19]], "none"]);
  const leaky = await lab.model("leaky", { ...second, val: [0, 19] });
  deepEqual((await lab.outcome([b], { resume: leaky })).split, [[[9, 19]], "none"]);
  await Deno.remove(first, { recursive: true });
  deepEqual((await lab.outcome([b], { resume })).split, [[[18, 19]], "unknown"]);
  const request = {
    ...await lab.request(a),
    validation_overlap: { single_instance: "none" },
  } as const;
  await lab.model("second", { ...second, request });
  deepEqual((await lab.outcome([b], { resume })).split, [[[18, 19]], "none"]);
});

test("a pair keeps the validation frames of its second model", async (lab) => {
  const resume = [
    await lab.model("b", { type: "centered_instance" }),
    await lab.model("c", { type: "centroid", train: range(2, 10), val: [0, 1] }),
  ];
  const a = await lab.labels("a.slp", { frames: range(0, 15) });
  const { split, told } = await lab.outcome([a], { resume });
  deepEqual(split, [[[8, 9, 12]], "some,none"]);
  match(told, /Warning: the centroid checkpoint was trained on some of the validation frames/);
});

test("given validation labels and unknown training frames get a warning", async (lab) => {
  const resume = await lab.model("first");
  const a = await lab.labels("a.slp", { frames: range(0, 15) });
  for (const [frames, overlap] of [[[8, 14], "none"], [[7, 14], "some"]] as const) {
    const valLabels = [await lab.labels("val.slp", { frames })];
    deepEqual((await lab.outcome([a], { resume, valLabels })).split, [[frames], overlap]);
  }
  await Deno.remove(join(resume, "labels_gt.train.0.slp"));
  const { split, told } = await lab.outcome([a], { resume });
  deepEqual(split, [[], "unknown"]);
  match(told, /Warning: .* may have been trained .* no validation figures/);
});

test("a training that predicts on its labels keeps them whole, with a warning", async (lab) => {
  const a = await lab.labels("a.slp", { frames: range(0, 15) });
  const { split, sent } = await lab.outcome([a], { resume: await lab.model("m"), predict: true });
  deepEqual([split, sent["a.slp"]], [[[], "unknown"], range(0, 15)]);
});

test("a changed skeleton is refused", async (lab) => {
  const resume = await lab.model("first");
  const head = { confmaps: {} };
  const configs = [await lab.write("new.yaml", configText({ head }))];
  const weights = { pretrained_head_weights: join(resume, "best.ckpt") };
  const pretrained = [await lab.write("pretrained.yaml", configText({ head }, weights))];
  const changes: [string[], RegExp][] = [
    [["head", "left", "right", "wing"], /has gained wing\./],
    [["head", "left"], /has lost right\./],
    [["head", "right", "left"], /in another order than the model \(head, left, right\)/],
  ];
  for (const [nodes, message] of changes) {
    const file = await lab.labels("a.slp", { nodes });
    for (const flags of [{ resume }, { resume, configs }, { configs: pretrained }]) {
      await rejects(lab.train([file], flags), isUsageError(3, message));
    }
  }
  const renamed = await lab.labels("a.slp", { nodes: ["nose", "left", "right"] });
  await rejects(lab.train([renamed], { resume }), isUsageError(3, /gained nose and has lost head/));
  for (
    const flags of [{ resume, configs }, { resume: await lab.model("c", { type: "centroid" }) }]
  ) {
    equal((await lab.train([renamed], flags)).job.spec["resume_ckpt"], "resume/checkpoint.ckpt");
  }
});

test("a bottom-up model needs its edges, in their order", async (lab) => {
  const edges: [string, string][] = [["head", "left"], ["head", "right"]];
  const resume = await lab.model("first", { type: "bottomup", head: { pafs: { edges } } });
  const train = async (edges: [string, string][]) =>
    await lab.train([await lab.labels("a.slp", { edges })], { resume });
  match((await train(edges)).told, /Resuming from/);
  await rejects(
    train([["head", "left"], ["left", "right"]]),
    isUsageError(3, /has gained the edge left-right and has lost the edge head-right/),
  );
  await rejects(train(edges.toReversed()), isUsageError(3, /its edges in another order/));
});
