/** Tests that `track` either uses a folder's recordings or reports the ones that it skips. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { dirname, join, relative } from "node:path";
import { withSlashes } from "../../lib/os/platform/paths.ts";
import type { FolderOptions } from "../../lib/planning/folder_input.ts";
import { namedFiles } from "../../lib/planning/named_files.ts";
import { resultStems } from "../../lib/planning/result_stems.ts";
import { modelFilesOf } from "../../lib/planning/training_models.ts";
import { InputBundle } from "../../lib/sleap/labels/input_bundle.ts";
import { findModels } from "../../lib/sleap/labels/model_folder.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";
import { isUsageError } from "./request_scene.ts";

/** Writes each file, empty or as a copy of the fixture after `=`. */
async function layOut(folder: string, files: readonly string[]): Promise<void> {
  for (const [path = "", source] of files.map((file) => file.split("="))) {
    await Deno.mkdir(dirname(join(folder, path)), { recursive: true });
    if (source === undefined) await Deno.writeTextFile(join(folder, path), "");
    else await Deno.copyFile(fixture(source), join(folder, path));
  }
}

const DEEP = ["m2/d1/top.mp4", "m10/d1/top.mp4"];
const FRAMES = ["f1.png", "f2.png", "f3.png"];
const STACK = "a.tif=videos/stack.tif";
const BELOW = /Not tracking 2 videos in .*m2.d1.top\.mp4, .*m10.d1.top\.mp4\. Add --recursive/;
const RECURSIVE = { recursive: true };

/** The inputs, where `""` is the folder itself, and what the notes or the refusal say. */
const CASES: [string, string[], string[] | "refused", RegExp, FolderOptions?][] = [
  ["videos only further down", DEEP, "refused", BELOW],
  ["a picture above videos", ["arena.png", ...DEEP], "refused", BELOW],
  ["pictures above videos", ["arena.png", "cage.jpg", "rig.png", ...DEEP], "refused", BELOW],
  [
    "earlier predictions",
    ["m2/predictions/top.predictions.slp=predictions.slp", ...DEEP],
    "refused",
    BELOW,
  ],
  ["a model's labels", ["run/best.ckpt", "run/labels_gt.slp=flies.slp", ...DEEP], "refused", BELOW],
  [
    "videos with skeletons, under each name that they are saved as",
    [
      "a.mp4",
      "a.predictions.rendered.mp4",
      "out/predictions.rendered.mp4",
      "predictions/a.predictions.rendered.job-abcdefghijkl.2.mp4",
      "predictions/p.slp.260807_175658.predictions.001_b.c.rendered.mp4",
      "rendered.mp4",
    ],
    ["a.mp4", "rendered.mp4"],
    /^$/,
    RECURSIVE,
  ],
  ["a video above videos", ["a.mp4", ...DEEP], ["a.mp4"], BELOW],
  ["a project above other videos", ["p.slp=flies.slp", "flies.mp4", ...DEEP], [""], BELOW],
  ["a project with its videos", ["p.slp=flies.slp", "videos/flies.mp4"], [""], /^$/],
  ["a project in a subfolder", ["labels/p.slp=flies.slp", "videos/flies.mp4"], [""], /^$/],
  ["an image sequence", FRAMES, [""], /^$/],
  ["a sequence of TIFF images", ["1.tif=videos/still.tif", "2.tif=videos/still.tif"], [""], /^$/],
  ["an image sequence above videos", [...FRAMES, ...DEEP], [""], BELOW],
  ["an image sequence next to a video", [...FRAMES, "a.mp4"], ["a.mp4"], /the 3 images/],
  [
    "a picture above an image sequence",
    ["arena.png", ...FRAMES.map((name) => `m1/${name}`)],
    "refused",
    /1 image sequence .*m1\./,
  ],
  [
    "other formats next to a video",
    ["a.mp4", STACK, "b.webm", "c.h5", "a.analysis.h5"],
    ["a.mp4"],
    /^Not tracking 2 possible recordings .*a\.tif, .*c\.h5\. .*\n.* 1 recording .*ffmpeg -i \S*b\.webm /,
  ],
  ["only a format that SLEAP cannot read", ["a.wmv"], "refused", /Convert it with `ffmpeg -i /],
  ["a recording that is already converted", ["a.wmv", "a.mp4"], ["a.mp4"], /^$/],
  [
    "the recycle bins, snapshots and previews of storage systems",
    [
      ...DEEP,
      "m2/d1/@eaDir/top.mp4/SYNOPHOTO_FILM_M.mp4",
      ...["#recycle", "#snapshot", "$RECYCLE.BIN", "$Recycle.Bin", "@Recycle", "~snapshot"]
        .map((name) => `${name}/m3/top.mp4`),
      "@Recently-Snapshot/GMT+01_2026-03-01_0100/m2/top.wmv",
    ],
    DEEP,
    /^$/,
    RECURSIVE,
  ],
  [
    "names like those of a storage system",
    ["#3/a.mp4", "recycle/a.mp4"],
    ["#3/a.mp4", "recycle/a.mp4"],
    /^$/,
    RECURSIVE,
  ],
  ["only TIFF stacks", [STACK, "b.tif=videos/big_stack.tif"], "refused", /2 possible recordings/],
  [
    "a trained model next to a video",
    [
      "a.mp4",
      "run/best.ckpt",
      ...FRAMES.map((name) => `run/viz/${name}`),
    ],
    ["a.mp4"],
    /^$/,
  ],
  [
    "all videos",
    ["z.mp4", "arena.png", ".trash/a.mp4", ...DEEP],
    ["z.mp4", ...DEEP],
    /^$/,
    RECURSIVE,
  ],
  ["all videos but a stack", [`m2/${STACK}`, ...DEEP], DEEP, /1 possible recording/, RECURSIVE],
  ["no video at any depth", ["m1/notes.txt"], "refused", /has no video to track\.$/, RECURSIVE],
];
for (const [what, files, inputs, said, options] of CASES) {
  Deno.test(`a folder with ${what}${options ? ", recursively" : ""}`, () =>
    withFolder(async (folder) => {
      await layOut(folder, files);
      const reading = namedFiles([folder], options);
      if (inputs === "refused") return await rejects(reading, isUsageError(3, said));
      const named = await reading;
      deepEqual(named.files.map((file) => withSlashes(relative(folder, file))), inputs);
      match(named.notes.join("\n"), said);
    }));
}

Deno.test("videos that another argument names are not reported as left out", () =>
  withFolder(async (folder) => {
    await layOut(folder, ["a.mp4", "more/b.mp4"]);
    deepEqual((await namedFiles([folder, join(folder, "more")])).notes, []);
  }));

Deno.test("a recycle bin is tracked only if it is named alone", () =>
  withFolder(async (folder) => {
    await layOut(folder, ["m1/a.mp4", "#recycle/b.mp4"]);
    const bin = join(folder, "#recycle");
    const kept = join(folder, "m1");
    const { files, notes } = await namedFiles([bin, kept]);
    deepEqual(files, [join(kept, "a.mp4")]);
    match(notes.join(), /^Not tracking .*#recycle, a folder of the storage system/);
    deepEqual((await namedFiles([bin])).files, [join(bin, "b.mp4")]);
  }));

Deno.test("labels and models in a recycle bin are not those of the folder", () =>
  withFolder(async (folder) => {
    const deleted = ["#recycle/old.pkg.slp=flies.pkg.slp", "#recycle/run/best.ckpt"];
    await layOut(folder, ["p.slp=flies.slp", "run/best.ckpt", ...deleted]);
    await using bundle = await InputBundle.open(folder);
    equal(bundle.labels.path, "p.slp");
    const models = await findModels(folder, modelFilesOf("sleap-nn"));
    deepEqual(models.map((model) => model.folder), [join(folder, "run")]);
  }));

Deno.test("a video's place below --output does not depend on the other videos", () =>
  withFolder(async (folder) => {
    const out = join(folder, "out");
    const stems = async (...named: string[]) => {
      const { files, subfolders } = await namedFiles(
        named.map((name) => join(folder, name)),
        RECURSIVE,
      );
      return resultStems(files, out, subfolders).map((stem) => withSlashes(relative(out, stem)));
    };
    await layOut(folder, ["a/m1/d1/top.mp4", "b/side.mp4"]);
    deepEqual(await stems("a"), ["m1/d1/top"]);
    await layOut(folder, ["a/m2/top.mp4"]);
    deepEqual(await stems("a"), ["m1/d1/top", "m2/top"]);
    deepEqual(await stems("a", "b"), ["a/m1/d1/top", "a/m2/top", "b/side"]);
    deepEqual(resultStems(["v.mp4"], out, ["/../..\\x"]), [join(out, "x", "v")]);
  }));

Deno.test({
  name: "linked folders are read once, and a broken link is reported",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      await layOut(folder, ["archive/a.mp4", "study/b.mp4"]);
      const study = join(folder, "study");
      await Deno.symlink("../archive", join(study, "old"));
      await Deno.symlink(".", join(study, "loop"));
      await Deno.symlink("nowhere", join(study, "c.mp4"));
      const { files, notes } = await namedFiles([study], RECURSIVE);
      deepEqual(files, [join(study, "b.mp4"), join(study, "old", "a.mp4")]);
      equal(notes.length, 1);
      match(notes.join(), /1 unreadable path .*c\.mp4/);
    }),
});

Deno.test("--recursive is refused with options that need labels", () =>
  rejects(namedFiles(["."], { ...RECURSIVE, needsLabels: true }), isUsageError(2, /need labels/)));
