/** Tests reading and rewriting the video list of an `.slp` file without changing anything else. */

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { loadSlp } from "@talmolab/sleap-io.js";
import { File, ready } from "h5wasm/node";
import { writeSamplePackage } from "../../../../lib/sleap/labels/sample/label_writer.ts";
import { LabelsRefused } from "../../../../lib/sleap/labels/slp/refusal.ts";
import { overwriteTexts } from "../../../../lib/sleap/labels/slp/text_patch.ts";
import { listVideos, relinkVideos } from "../../../../lib/sleap/labels/slp/video_list.ts";
import { fixture } from "../../../fixtures/fixture.ts";
import { withFolder } from "../../../support/condition.ts";
import { videosSeenByTrainer, writeOutsideLabels } from "../../../support/outside_labels.ts";

/** A file whose list of videos is `texts`, each of `size` bytes. */
async function withList(path: string, texts: readonly string[], size?: number): Promise<void> {
  await ready;
  const file = new File(path, "w");
  const dtype = `S${size ?? Math.max(1, ...texts.map((text) => text.length))}`;
  file.create_dataset({ name: "videos_json", data: [...texts], shape: [texts.length], dtype });
  file.close();
}

const real: [string, readonly string[]][] = [
  ["windows_path.slp", ["C:/lab/videos/day 1\\arena.mp4"]],
  ["relative_path.slp", ["videos/day 1\\clip.mp4"]],
  ["one_frame.pkg.slp", []],
];
for (const [name, files] of real) {
  Deno.test({
    name: `the videos of ${name} are listed`,
    fn: async () => {
      deepEqual((await listVideos(fixture(name))).flatMap((video) => video.files), files);
    },
  });
}

Deno.test("a package whose frames are inside names no video", () =>
  withFolder(async (folder) => {
    const path = join(folder, "sample.pkg.slp");
    await writeSamplePackage(path, { frames: 2, seed: 1, width: 32, height: 32 });
    deepEqual(await listVideos(path), []);
  }));

Deno.test("a string is overwritten wherever it occurs, also across read boundaries", () =>
  withFolder(async (folder) => {
    const path = join(folder, "file");
    const bytes = new Uint8Array(9 * 1024 ** 2).fill(97);
    const places = [0, 4 * 1024 ** 2 - 2, 8 * 1024 ** 2 - 3, bytes.length - 4];
    for (const place of places) bytes.set(new TextEncoder().encode("abcd"), place);
    await Deno.writeFile(path, bytes);
    const text = (content: string) => new TextEncoder().encode(content);
    const patches = [{ before: text("abcd"), after: text("WXYZ") }];
    deepEqual(await overwriteTexts(path, patches), [places.length]);
    const after = await Deno.readFile(path);
    for (const place of places) {
      equal(new TextDecoder().decode(after.subarray(place, place + 4)), "WXYZ");
    }
    equal(after.filter((byte) => byte === 97).length, bytes.length - 4 * places.length);
    const twice = [0, 1].map(() => ({ before: text("WXYZ"), after: text("abcd") }));
    deepEqual(await overwriteTexts(path, twice), [places.length, places.length]);
    await rejects(
      overwriteTexts(path, [{ before: text("a"), after: text("ab") }]),
      /2 bytes instead of 1/,
    );
  }));

const hostile: [string, readonly string[]][] = [
  ["no JSON", ["not json"]],
  ["a number for a name", ['{"filename": 7}']],
  ["a list for a video", ["[]"]],
  ["numbers among pictures", ['{"backend": {"filenames": [1]}}']],
  ["nothing", ["null"]],
];
for (const [what, texts] of hostile) {
  Deno.test(`a hostile list of videos is refused with a reason: ${what}`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "labels.slp");
      await withList(path, texts);
      await rejects(listVideos(path), LabelsRefused);
    }));
}

for (const name of ["videos_json", "frames", "video0/video"]) {
  Deno.test(`a link to another file is not followed: ${name}`, () =>
    withFolder(async (folder) => {
      await withList(join(folder, "secret.slp"), ['{"filename": "/secret.mp4"}']);
      const path = join(folder, "labels.slp");
      if (name !== "videos_json") await withList(path, ['{"filename": "a.mp4"}']);
      const file = new File(path, name === "videos_json" ? "w" : "a");
      if (name.includes("/")) file.create_group("video0");
      file.create_external_link(join(folder, "secret.slp"), "videos_json", name);
      file.close();
      await rejects(listVideos(path), /has a link to another file at/);
    }));
}

Deno.test("following a circular link terminates", () =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await withList(path, ['{"filename": "a.mp4"}']);
    const file = new File(path, "a");
    file.create_group("video0");
    file.create_soft_link("/", "video0/up");
    file.close();
    deepEqual(await listVideos(path), [{ index: 0, files: ["a.mp4"] }]);
  }));

Deno.test("reading a list leaves the file closed and unchanged", () =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await withList(path, ['{"filename": "a.mp4"}']);
    const before = await Deno.readFile(path);
    await listVideos(path);
    equal((await Deno.readFile(path)).length, before.length);
    ok(before.every((byte, at) => byte === before[at]));
  }));

Deno.test("videos get paths of any length and script, and the rest of the labels stays", () =>
  withFolder(async (folder) => {
    const paths = { source: join(folder, "labels.slp"), target: join(folder, "relinked.slp") };
    await writeOutsideLabels(paths.source, ["a.mp4", "b.mp4", ["1.png", "2.png"]]);
    const before = await Deno.readFile(paths.source);
    const long = [`/${"été/".repeat(100)}蝇.mp4`];
    const images = ["/x/1.png", "/y/1.png"];
    await relinkVideos(paths, new Map([[0, long], [2, images]]));
    deepEqual(await videosSeenByTrainer(paths.target), [long, ["b.mp4"], images]);
    const { labeledFrames } = await loadSlp(paths.target, { openVideos: false });
    deepEqual(labeledFrames.map((frame) => frame.numpy()), Array(3).fill([[[1, 2], [3, 4]]]));
    deepEqual(await Deno.readFile(paths.source), before);
  }));
