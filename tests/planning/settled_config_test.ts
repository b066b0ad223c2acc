/** Tests that a training's identities, seed and other derived values are fixed before the upload. */

import { deepEqual, equal, notEqual, ok, rejects } from "node:assert/strict";
import { dirname } from "node:path";
import { parse } from "yaml";
import { sweepParts } from "../../lib/planning/model_parts.ts";
import type { TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { withFolder } from "../support/condition.ts";
import { type Contents, Scene } from "./labels_scene.ts";
import { isUsageError } from "./request_scene.ts";

const ID_MODELS = { multi_class_topdown: "class_vectors", multi_class_bottomup: "class_maps" };

class Lab extends Scene {
  config(name: string, heads: object, { data = {}, model = {}, trainer = {} } = {}) {
    const model_config = { backbone_config: { unet: {} }, head_configs: heads, ...model };
    const sections = { data_config: data, model_config, trainer_config: trainer };
    return this.write(name, JSON.stringify(sections));
  }

  /** Writes a trained model, and returns its checkpoint. */
  async model(heads: object, sections: Parameters<Lab["config"]>[2] = {}): Promise<string> {
    await this.config("first/training_config.yaml", heads, sections);
    return await this.write("first/best.ckpt", "weights");
  }

  /** Returns the configuration of the last model, as a worker gets it. */
  async sent(labels: Contents | readonly Contents[], flags: Partial<TrainingOptions>) {
    const files = [];
    for (const one of [labels].flat()) files.push(await this.labels(`${files.length}.slp`, one));
    const { spec } = (await this.train(files, flags)).job;
    return parse(
      String([spec["config_content"], spec["next_config_contents"] ?? []].flat().at(-1)),
    );
  }
}

function test(what: string, body: (lab: Lab) => Promise<void>): void {
  Deno.test(`settled configuration: ${what}`, () =>
    withFolder(async (folder) => {
      const lab = new Lab(folder);
      await lab.write("cage.mp4", "cage");
      await body(lab);
    }));
}

for (const [type, layer] of Object.entries(ID_MODELS)) {
  const heads = (classes?: unknown) => ({ [type]: { confmaps: {}, [layer]: { classes } } });
  const classesOf = async (lab: Lab, ...args: Parameters<Lab["sent"]>) =>
    (await lab.sent(...args)).model_config.head_configs[type][layer].classes;

  test(`${type} gets the names of the labelled animals in all files`, async (lab) => {
    const first = { tracks: ["no", "010", "a, b"], predictedTracks: ["track_0"] };
    const second = { tracks: ["pup", "no"], frames: [8, 9] };
    const valLabels = [await lab.labels("val.slp", { tracks: ["guest"], frames: [12] })];
    const pipeline = type === "multi_class_topdown" ? "topdown-id" : "bottomup-id";
    const own = await lab.config("own.yaml", heads(null));
    for (const flags of [{ type: pipeline }, { configs: [own] }] as const) {
      deepEqual(
        await classesOf(lab, [first, second], { ...flags, valLabels }),
        ["no", "010", "a, b", "pup", "guest"],
      );
    }
  });

  test(`${type} keeps the names that its configuration lists`, async (lab) => {
    const configs = [await lab.config("own.yaml", heads(["b", "c", "a"]))];
    deepEqual(await classesOf(lab, { tracks: ["a", "b"] }, { configs }), ["b", "c", "a"]);
    await rejects(
      lab.sent({ tracks: ["a", "d"] }, { configs }),
      isUsageError(3, /animals called d, but .*own\.yaml knows only b, c, a/),
    );
  });

  test(`${type} continues with the earlier model's order`, async (lab) => {
    const checkpoint = await lab.model(heads(["c", "a", "b"]));
    const starts = [
      async (classes?: string[]) => ({
        resume: dirname(checkpoint),
        configs: [await lab.config("new.yaml", heads(classes))],
      }),
      async (classes?: string[]) => {
        const model = { pretrained_head_weights: checkpoint };
        return { configs: [await lab.config("new.yaml", heads(classes), { model })] };
      },
    ];
    const tracks = ["a", "b", "c"];
    for (const start of starts) {
      deepEqual(await classesOf(lab, { tracks }, await start()), ["c", "a", "b"]);
      deepEqual(await classesOf(lab, { tracks: ["b"] }, await start()), ["c", "a", "b"]);
      // SLEAP's window lists the tracks in the labels' order.
      deepEqual(await classesOf(lab, { tracks }, await start(tracks)), ["c", "a", "b"]);
      const renamed = ["c", "male", "b"];
      deepEqual(await classesOf(lab, { tracks: renamed }, await start(renamed)), renamed);
      const unknown = isUsageError(3, /animals called d, but the model in .* knows only c, a, b/);
      await rejects(lab.sent({ tracks: ["a", "d"] }, await start()), unknown);
      const more = [...tracks, "d"];
      await rejects(lab.sent({ tracks: more }, await start(more)), /has learnt c, a, b/);
    }
    await rejects(lab.sent({ tracks: ["d"] }, { resume: checkpoint }), /without --resume/);
  });

  test(`${type} refuses a checkpoint whose order is unknown`, async (lab) => {
    const resume = await lab.write("bare/best.ckpt", "weights");
    const start = async (classes?: string[]) => ({
      resume,
      configs: [await lab.config("new.yaml", heads(classes))],
    });
    const labels = { tracks: ["a", "b"] };
    await rejects(lab.sent(labels, await start()), isUsageError(3, /order .* is unknown/));
    deepEqual(await classesOf(lab, labels, await start(["b", "a"])), ["b", "a"]);
  });
}

test("a configuration of SLEAP 1.4 gets its identities under its own keys", async (lab) => {
  const heads = { multi_class_bottomup: { confmaps: {}, class_maps: { classes: null } } };
  const text = JSON.stringify({ model: { backbone: { unet: {} }, heads } });
  const sent = await lab.sent({ tracks: ["b", "a"] }, {
    configs: [await lab.write("a.json", text)],
  });
  deepEqual(sent.model.heads.multi_class_bottomup.class_maps.classes, ["b", "a"]);
});

test("a resumed model keeps its sizes and seed, unless the configuration sets them", async (lab) => {
  const heads = { centered_instance: { confmaps: {} } };
  const preprocessing = { max_height: 400, max_width: 600, crop_size: 96 };
  const checkpoint = await lab.model(heads, { data: { preprocessing }, trainer: { seed: 7 } });
  const sections = { data: { preprocessing: { max_width: 800 } }, trainer: { seed: null } };
  const configs = [await lab.config("new.yaml", heads, sections)];
  const sent = await lab.sent({}, { resume: checkpoint, configs });
  deepEqual(sent.data_config.preprocessing, { ...preprocessing, max_width: 800 });
  equal(sent.trainer_config.seed, 7);
  const model = { pretrained_head_weights: checkpoint };
  const fresh = await lab.sent({}, { configs: [await lab.config("new.yaml", heads, { model })] });
  deepEqual([fresh.data_config, fresh.trainer_config], [{}, {}]);
});

test("a box model keeps the categories and anchors of its output layers", async (lab) => {
  const ssd = { categories: ["pup", "adult"], anchor_sizes: [[8, 12], [16, 24]] };
  const model = { pretrained_head_weights: await lab.model({ bbox_ssd: { ssd } }) };
  const configs = [await lab.config("new.yaml", { bbox_ssd: { ssd: {} } }, { model })];
  deepEqual((await lab.sent({}, { configs })).model_config.head_configs.bbox_ssd, { ssd });
});

test("a random seed is drawn once for a job, and for all runs of its sweep", async (lab) => {
  const trainer = { seed: null };
  const configs = [await lab.config("own.yaml", { centroid: { confmaps: {} } }, { trainer })];
  const seedOf = async () => (await lab.sent({}, { configs })).trainer_config.seed;
  const seed = await seedOf();
  ok(Number.isInteger(seed));
  notEqual(await seedOf(), seed);
  const { job } = await lab.train([await lab.labels("a.slp")], { configs });
  const [one, other] = sweepParts(job.spec, ["epochs=1,2"])
    .map(({ spec }) => parse(String(spec["config_content"])).trainer_config.seed);
  deepEqual([Number.isInteger(one), other], [true, one]);
});

test("a bottom-up model predicts with the edges that it is trained on", async (lab) => {
  const edges: [string, string][] = [["head", "left"], ["head", "right"]];
  const listing = async (edges: string[][]) => ({
    configs: [await lab.config("own.yaml", { bottomup: { confmaps: {}, pafs: { edges } } })],
  });
  const sent = await lab.sent({ edges }, await listing(edges.toReversed()));
  deepEqual(sent.model_config.head_configs.bottomup.pafs.edges, edges);
  await rejects(
    lab.sent({ edges }, await listing([["head", "left"], ["left", "right"]])),
    isUsageError(3, /lists the edges head-left, left-right, but the skeleton/),
  );
});
