/** Tests that the predictions of other software become a study once their videos are confirmed. */

import { deepEqual, equal, fail, match, ok, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename, join, sep } from "node:path";
import type { ExportOptions } from "../../../lib/client/tables/export_types.ts";
import { requireTables } from "../../../lib/client/tables/study_export.ts";
import { shownPath } from "../../../lib/os/shown_path.ts";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { withFolder } from "../../support/condition.ts";
import {
  edit,
  Laptop,
  type Poses,
  savePoses,
  tableIn,
  videoNamed,
  write,
} from "../study/study_scene.ts";

function labIn(folder: string) {
  const laptop = new Laptop(join(folder, "home"));
  laptop.hasRoom = false;
  const at = (name: string) => join(folder, "lab/old", name);
  const record = (name: string, video: string) => write(at(name), videoNamed(video));
  const predict = (name: string, video: string, path: string, more: Partial<Poses> = {}) =>
    savePoses(at(name), { video, edits: [], path, ...more });
  const run = (options: ExportOptions = {}) => laptop.tables(at("."), options);
  const said = async (options?: ExportOptions) =>
    (await run(options)).problems.join("\n").replaceAll(`${shownPath(at("."))}${sep}`, "")
      .replaceAll(sep, "/");
  const takeOver = async () => requireTables(await run({ use: [at(".")], combined: true }));
  return { laptop, at, record, predict, run, said, takeOver };
}

function test(what: string, body: (lab: ReturnType<typeof labIn>) => Promise<void>): void {
  Deno.test(what, () => withFolder((folder) => body(labIn(folder))));
}

test("each file is paired with its video, and no table is written before the answer", async (lab) => {
  const { at, record, predict, said, takeOver } = lab;
  for (const video of ["m1/top", "m2/top", "videos/b", "videos/rat7"]) {
    record(`${video}.mp4`, video.replace("/", ""));
  }
  predict("m1/poses/first.slp", "m1top", "D:/rig/top.mp4");
  predict("m2/poses/first.slp", "m2top", "D:/rig/top.mp4");
  predict("results/b.slp", "videosb", "/gone/raw/b.mp4", { videoFrames: 48 });
  predict("results/rat7.mp4.predictions.slp", "videosrat7", "/gone/cam0.mp4");
  deepEqual((await said()).split("\n").slice(1, 5), [
    "  m1/poses/first.slp with m1/top.mp4",
    "  m2/poses/first.slp with m2/top.mp4",
    "  results/b.slp with videos/b.mp4",
    "  results/rat7.mp4.predictions.slp with videos/rat7.mp4",
  ]);
  ok(!existsSync(at("tables")));
  const { recordings, combined, warnings } = await takeOver();
  deepEqual(
    recordings.map(({ name, tables, times }) => [name, tableIn(tables.csv ?? "").video, times]),
    [
      ["m1/top", "m1top", "video"],
      ["m2/top", "m2top", "video"],
      ["videos/b", "videosb", "video"],
      ["videos/rat7", "videosrat7", "video"],
    ],
  );
  deepEqual([combined, warnings], [at("tables-combined.csv"), []]);
  deepEqual((await takeOver()).written, []);
});

test("a person is asked once, and a refusal takes nothing over", async (lab) => {
  const { laptop, record, predict, run } = lab;
  for (const name of "ab") predict(`${name}.slp`, name, record(`${name}.mp4`, name));
  const answers = [false, true];
  laptop.confirm = () => Promise.resolve(answers.shift() ?? fail("asked again"));
  deepEqual((await run()).recordings, []);
  for (const written of [2, 0]) equal(requireTables(await run()).written.length, written);
});

test("a video of another length is no pair, whatever its name and date", async (lab) => {
  const { record, predict, said, takeOver } = lab;
  predict("a.slp", "a", record("a.mp4", "older"), { videoFrames: 120 });
  match(
    await said(),
    /a\.slp has poses that are in no table\. It does not fit the length of a\.mp4/,
  );
  await rejects(takeOver(), /was not found/);
});

test("a recording that was taken over is corrected in its place, or in a review", async (lab) => {
  const { laptop, at, record, predict, takeOver } = lab;
  record("videos/a.mp4", "a");
  record("videos/b.mp4", "b");
  for (const name of "ab") predict(`poses/${name}.slp`, name, `D:/${name}.mp4`);
  await rejects(laptop.review(at("poses"), at("proofread")), /To take over .*sleap-rtc export/);
  await takeOver();
  edit(at("poses/a.slp"), [3]);
  const { copies = [], unconfirmed } = await laptop.review(at("poses"), at("proofread"));
  deepEqual([copies.map(({ file }) => basename(file)), unconfirmed], [
    ["a.slp", "b.slp"],
    undefined,
  ]);
  await using labels = new ForeignLabels();
  deepEqual((await labels.listVideos([at("proofread/b.slp")]))[0]?.[0]?.files, [
    at("videos/b.mp4"),
  ]);
  edit(at("proofread/b.slp"), [5]);
  const { recordings } = requireTables(await laptop.tables(at(".")));
  deepEqual(
    recordings.map(({ corrected, tables }) => [corrected, tableIn(tables.csv ?? "").edits]),
    [[true, [3]], [true, [5]]],
  );
});

test("a version that appears beside it is a question, because it may be an earlier one", async (lab) => {
  const { at, record, predict, said, takeOver } = lab;
  const path = record("a.mp4", "a");
  predict("a proofread.slp", "a", path, { edits: [7] });
  await takeOver();
  predict("a.slp", "a", path);
  match(await said(), /a has 2 versions.*\n +Perhaps corrected, from other software:/);
  deepEqual(tableIn(at("tables/a.csv")).edits, [7]);
});
