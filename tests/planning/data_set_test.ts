/** Tests that several labels files become one data set, in which each picture has one label and one use. */

import { deepEqual, doesNotMatch, equal, match, ok, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { localFiles } from "../../lib/remote/run/request_info.ts";
import { writeDefaultConfigs } from "../../lib/planning/config_export.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";
import { type Contents, Scene } from "./labels_scene.ts";
import { configOf, isUsageError } from "./request_scene.ts";

function test(what: string, body: (scene: Scene) => Promise<void>): void {
  Deno.test(`data set: ${what}`, () =>
    withFolder(async (folder) => {
      const scene = new Scene(folder);
      await scene.write("cage.mp4", "cage");
      await body(scene);
    }));
}

test("the last file's label of a frame is used, also under another name of the video", async (scene) => {
  await scene.write("copy/renamed.mp4", "cage");
  const a = await scene.labels("a.slp");
  const b = await scene.labels("b.slp", { frames: [2, 3, 4, 5, 6], x: 1 });
  const c = await scene.labels("c.slp", { frames: [6, 7, 8], x: 1, video: "copy/renamed.mp4" });
  const before = await Deno.readFile(a);
  const { sent, told, job } = await scene.train([a, b, c]);
  deepEqual(sent, { "a.slp": [0, 1], "more/1/b.slp": [2, 3, 4, 5], "more/2/c.slp": [6, 7, 8] });
  match(told, /2 frames are in both a\.slp and b\.slp, 2 with different .* labels of b\.slp$/m);
  match(told, /1 frame is in both b\.slp and c\.slp\. Using the labels of c\.slp$/m);
  equal(job.models?.labelledFrames, 9);
  deepEqual(localFiles(job).inputs, [a, b, c]);
  deepEqual([await Deno.readFile(a), existsSync(job.packagePath)], [before, false]);
  deepEqual((await scene.train([b, a])).sent, { "b.slp": [4, 5, 6], "more/1/a.slp": [0, 1, 2, 3] });
  const twice = await scene.train([a, a]);
  deepEqual([Object.keys(twice.sent).length, twice.job.models?.labelledFrames], [1, 4]);
  match(twice.told, /a\.slp is given twice/);
});

test("a package has the frames of its source video", async (scene) => {
  const { told } = await scene.train([fixture("flies.pkg.slp"), fixture("flies.slp")]);
  match(told, /frames are in both .*flies\.pkg\.slp and .*flies\.slp\. Using/);
});

test("videos of one name are compared by content, or else by their labels", async (scene) => {
  await scene.write("day2/cage.mp4", "CAGE");
  const a = await scene.labels("a.slp");
  const other = await scene.train([a, await scene.labels("day2/b.slp")]);
  equal(other.job.models?.labelledFrames, 8);
  doesNotMatch(other.told, /in both/);
  const video = "/mount/cage.mp4";
  const unknown = await scene.train([a, await scene.labels("c.slp", { video, x: 1 })]);
  equal(unknown.job.models?.labelledFrames, 8);
  match(unknown.told, /Warning: 4 frames may be in both a\.slp and c\.slp/);
  deepEqual(
    new Set(Object.values(unknown.job.models?.split?.validation_overlap ?? {})),
    new Set(["unknown"]),
  );
  const copied = await scene.train([a, await scene.labels("d.slp", { video })]);
  equal(copied.job.models?.labelledFrames, 4);
});

test("validation frames are not trained on", async (scene) => {
  const a = await scene.labels("a.slp");
  const valLabels = [await scene.labels("val.slp", { frames: [3, 4] })];
  const config = async (data: string) => ({
    configs: [await scene.write("config.yaml", configOf("centroid").replace("{}", `{${data}}`))],
  });
  for (const flags of [{ valLabels }, await config("val_labels_path: [val.slp]")]) {
    const { sent, told } = await scene.train([a], flags);
    deepEqual(sent, { "a.slp": [0, 1, 2], "validation/1/val.slp": [3, 4] });
    match(told, /labels of val\.slp, for validation only/);
  }
  await rejects(scene.train([a], { valLabels: [a] }), isUsageError(3, /use_same_data_for_val/));
  const same = { valLabels: [a], ...await config("use_same_data_for_val: true") };
  deepEqual((await scene.train([a], same)).sent["a.slp"], [0, 1, 2, 3]);
});

test("test frames are not trained on", async (scene) => {
  const a = await scene.labels("a.slp");
  const valLabels = [await scene.labels("val.slp", { frames: [4, 5] })];
  await scene.labels("test.slp", { frames: [3, 4] });
  const testingOn = async (file: string) => {
    const text = configOf("centroid").replace("{}", `{ test_file_path: ${file} }`);
    return [await scene.write("config.yaml", text)];
  };
  const { sent, told, job } = await scene.train([a], {
    configs: await testingOn("test.slp"),
    valLabels,
  });
  deepEqual(Object.values(sent), [[0, 1, 2], [4, 5], [3, 4]]);
  match(told, /Using 1 frame of a\.slp only for testing/);
  match(told, /centroid model will have no test figures. Its test labels have frames/);
  deepEqual(job.models?.split?.test_overlap, { centroid: "some" });
  const apart = await scene.train([a], { configs: await testingOn("test.slp") });
  deepEqual(apart.job.models?.split?.test_overlap, { centroid: "none" });
  const configs = await testingOn("a.slp");
  await rejects(scene.train([a], { configs }), isUsageError(3, /test_file_path to null/));
});

test("a file's only frame is trained on, and another file provides the validation", async (scene) => {
  const files = [await scene.labels("a.slp"), await scene.labels("b.slp", { frames: [9] })];
  const sent = { "a.slp": [0, 1, 3], "more/1/b.slp": [9], "held_out/1/a.slp": [2] };
  deepEqual((await scene.train(files)).sent, sent);
  const asSaved = { valLabels: [...files.slice(0, 1), ...files.slice(0, 1)] };
  deepEqual((await scene.train(files, asSaved)).sent, sent);
  match((await scene.train(files.slice(1))).told, /validated on its training frames/);
});

test("if each file has one frame, the last file provides the validation", async (scene) => {
  const files = [
    await scene.labels("a.slp", { frames: [3] }),
    await scene.labels("b.slp", { frames: [9] }),
  ];
  const { sent, told } = await scene.train(files);
  deepEqual(sent, { "a.slp": [3], "held_out/1/b.slp": [9] });
  doesNotMatch(told, /validated on its training frames/);
});

test("defaults and checks use every file, in any order", async (scene) => {
  await scene.write("new.mp4", "colour");
  const plain = await scene.labels("plain.slp");
  const rich = await scene.labels("rich.slp", {
    video: "new.mp4",
    animals: 2,
    channels: 3,
    track: "male",
  });
  for (const [at, files] of [[plain, rich], [rich, plain]].entries()) {
    const { spec } = (await scene.train(files)).job;
    deepEqual(spec["model_types"], ["centroid", "centered_instance"]);
    match(String(spec["config_content"]), /ensure_rgb: true/);
    await rejects(scene.train(files, { type: "single" }), isUsageError(3, /of .*rich\.slp has 2/));
    ok(await scene.train(files, { type: "topdown-id" }));
    const [file = "", ...moreFiles] = files;
    const saved = await writeDefaultConfigs({ file, moreFiles }, join(scene.folder, `${at}`));
    equal(saved.length, 2);
    for (const path of saved) match(await Deno.readTextFile(path), /ensure_rgb: true/);
  }
  const validated = await scene.train([plain], { valLabels: [rich] });
  deepEqual(validated.job.spec["model_types"], ["centroid", "centered_instance"]);
  doesNotMatch(String((await scene.train([rich])).job.spec["config_content"]), /ensure_rgb: true/);
});

test("a user's configuration converts grey and colour videos, as its model needs", async (scene) => {
  await scene.write("new.mp4", "colour");
  const grey = await scene.labels("grey.slp");
  const colour = await scene.labels("colour.slp", { video: "new.mp4", channels: 3 });
  const sentConfig = async (text: string) => {
    const { job } = await scene.train([grey, colour], { configs: [await scene.write("c", text)] });
    return String(job.spec["config_content"]);
  };
  match(await sentConfig(configOf("centroid")), /ensure_rgb: true/);
  const chosen = configOf("centroid").replace("{}", "{preprocessing: {ensure_grayscale: true}}");
  equal(await sentConfig(chosen), chosen);
  const legacy = { model: { backbone: { unet: {} }, heads: { centroid: {} } } };
  deepEqual(
    JSON.parse(await sentConfig(JSON.stringify(legacy))),
    { ...legacy, data: { preprocessing: { ensure_rgb: true } } },
  );
  const saved = configOf("centroid").replace("unet", "{unet: {in_channels: 1}, swint: null}");
  await scene.write("model/training_config.yaml", saved);
  const { job, told } = await scene.train([colour], {
    resume: await scene.write("model/best.ckpt", ""),
  });
  match(String(job.spec["config_content"]), /ensure_grayscale: true/);
  match(told, /converted to grey/);
});

test("skeletons that differ are refused before the upload", async (scene) => {
  const a = await scene.labels("a.slp");
  const differing: [Contents, RegExp][] = [
    [{ nodes: ["left", "head", "right"] }, /keypoints left, head, right, .* in the same order/],
    [{ edges: [["head", "left"]] }, /edges/],
    [{ symmetries: [["right", "left"]] }, /symmetries/],
  ];
  for (const [contents, message] of differing) {
    const b = await scene.labels("b.slp", contents);
    for (const files of [[a, b], [b, a]]) {
      await rejects(scene.train(files), isUsageError(3, /same skeleton/));
    }
    await rejects(scene.train([a, b]), isUsageError(3, message));
  }
});
