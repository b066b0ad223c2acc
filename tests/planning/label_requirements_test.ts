/** Tests that labels from which a model cannot learn are refused before the upload. */

import { deepEqual, doesNotMatch, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import {
  LabeledFrame,
  Labels,
  saveSlp,
  UserBoundingBox,
  UserCentroid,
  Video,
} from "@talmolab/sleap-io.js";
import { modelsOf } from "../../lib/sleap/runner/sleap_nn_models.ts";
import { trainingSchema } from "../../lib/sleap/runner/sleap_nn_job.ts";
import { configRefusal } from "../../lib/sleap/runner/sleap_nn_refusal.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";
import { Scene } from "./labels_scene.ts";
import { configOf, isUsageError } from "./request_scene.ts";

function test(what: string, body: (scene: Scene) => Promise<void>): void {
  Deno.test(`label requirements: ${what}`, () =>
    withFolder(async (folder) => {
      const scene = new Scene(folder);
      await scene.write("cage.mp4", "cage");
      await body(scene);
    }));
}

/** Reads edges such as `ab cb`. */
function edgesOf(text: string): [string, string][] {
  return text.split(" ").filter(Boolean).map(([from = "", to = ""]) => [from, to]);
}

test("a bottom-up skeleton must be a tree with one root, with any configuration", async (scene) => {
  const configs = [await scene.write("own.yaml", configOf("bottomup", "a"))];
  const skeletons: [string, RegExp | undefined][] = [
    ["ab bc cd", undefined],
    ["cd ca ab", undefined],
    ["", /has no edges/],
    ["ab cb dc", /several edges that lead to b/],
    ["ab ac bd cd", /several edges that lead to d/],
    ["ab bc", /several roots, to which no edge leads: a, d/],
    ["ab bc cd da", /a ring of edges among a, b, c, d/],
    ["ab cd dc", /a ring of edges among c, d/],
  ];
  for (const [edges, fault] of skeletons) {
    const file = await scene.labels("a.slp", { nodes: [..."abcd"], edges: edgesOf(edges) });
    for (const flags of [{ configs }, { type: "bottomup" }] as const) {
      const training = scene.train([file], flags);
      if (fault === undefined) deepEqual((await training).job.models?.types, ["bottomup"]);
      else await rejects(training, isUsageError(3, fault));
    }
  }
});

test("bottom-up validation labels need the edges in the same order", async (scene) => {
  const nodes = [..."abc"];
  const file = await scene.labels("a.slp", { nodes, edges: edgesOf("ab ac") });
  const valLabels = [await scene.labels("v.slp", { nodes, edges: edgesOf("ac ab"), frames: [7] })];
  await rejects(scene.train([file], { type: "bottomup", valLabels }), /in the same order/);
});

test("an identity model needs a labelled animal with a track", async (scene) => {
  const file = await scene.labels("a.slp", { predictedTracks: ["track_0"] });
  const configs = [await scene.write("own.yaml", configOf("multi_class_topdown"))];
  for (const flags of [{ configs }, { type: "topdown-id" }, { type: "bottomup-id" }] as const) {
    await rejects(
      scene.train([file], flags),
      isUsageError(3, /no labelled animal in .* has a track/),
    );
  }
});

test("a single-instance configuration needs one animal per frame", async (scene) => {
  const configs = [await scene.write("own.yaml", configOf("single_instance"))];
  const file = await scene.labels("a.slp", { animals: 2 });
  await rejects(scene.train([file], { configs }), isUsageError(3, /frame index 0 of .* has 2/));
});

test("labels without poses get a centroid model, or need a configuration", async (scene) => {
  const file = join(scene.folder, "a.slp");
  const save = (drawn: () => object) => {
    const video = new Video({ filename: "cage.mp4", openBackend: false });
    const labeledFrames = [0, 1].map((frameIdx) =>
      new LabeledFrame({ video, frameIdx, ...drawn() })
    );
    return saveSlp(new Labels({ labeledFrames, videos: [video] }), file);
  };
  await save(() => ({ centroids: [1, 9].map((x) => new UserCentroid({ x, y: 1 })) }));
  deepEqual((await scene.train([file])).job.models?.types, ["centroid"]);
  await rejects(scene.train([file], { type: "topdown" }), isUsageError(3, /learns from poses/));
  await save(() => ({ bboxes: [new UserBoundingBox({ x1: 1, y1: 1, x2: 9, y2: 9 })] }));
  await rejects(scene.train([file]), isUsageError(3, /no default model suits it/));
});

test("the defaults learn from frames that are marked as empty, also in a file of their own", async (scene) => {
  const animals = await scene.labels("a.slp", { animals: 2 });
  const empty = await scene.labels("empty.slp", { frames: [], negative: [8, 9] });
  const users = async (files: string[]) =>
    modelsOf(trainingSchema.parse((await scene.train(files)).job.spec))
      .map(({ config }) => config.text.includes("use_negative_frames: true"));
  deepEqual(await users([animals]), [false, false]);
  deepEqual(await users([animals, empty]), [true, false]);
  deepEqual(await users([await scene.labels("b.slp", { negative: [7] })]), [true]);
  // sleap-nn cannot split a file without animals.
  deepEqual((await scene.train([animals, empty])).sent["held_out/1/a.slp"], [2]);
  await rejects(scene.train([empty]), isUsageError(3, /marked as empty, but none with/));
  const told = async (data: string) => {
    const configs = [await scene.write("own.yaml", configOf("centroid").replace("{}", data))];
    return (await scene.train([animals, empty], { configs })).told;
  };
  match(await told("{}"), /own\.yaml leaves out 2 frames marked as empty/);
  doesNotMatch(await told("{ use_negative_frames: false }"), /marked as empty/);
});

test("a label past the end of a shortened video is refused", async (scene) => {
  // This video has 8 frames.
  await Deno.copyFile(fixture("flies.mp4"), join(scene.folder, "cage.mp4"));
  const whole = await scene.labels("a.slp", { frames: [0, 7] });
  equal((await scene.train([whole])).job.models?.labelledFrames, 2);
  await rejects(
    scene.train([await scene.labels("b.slp", { frames: [0, 8] })]),
    isUsageError(3, /frame index 8 of .*cage\.mp4, but that video ends at 7/),
  );
});

test("a pretrained backbone needs a name on the hub, and transformers on the worker", async (scene) => {
  const file = await scene.labels("a.slp");
  await scene.write("weights/resnet/config.json", "{}");
  const train = async (name: string) => {
    const text = configOf("centroid").replace("unet", `{ pretrained: { model_name: ${name} } }`);
    return await scene.train([file], { configs: [await scene.write("own.yaml", text)] });
  };
  for (const name of ["weights/resnet", "/elsewhere/resnet", "../resnet"]) {
    await rejects(train(name), isUsageError(3, /is the folder .*, which workers cannot read/));
  }
  const models = modelsOf(trainingSchema.parse((await train("microsoft/resnet-50")).job.spec));
  const program = { path: "/env/bin/sleap-nn", version: "0.3.5", isFromSource: true };
  equal(configRefusal(models, program), undefined);
  match(configRefusal(models, { ...program, lacksTransformers: true }) ?? "", /transformers/);
});
