/** Tests that the files which macOS and Windows leave in a folder are never an input or a result. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { describeFolder } from "../../lib/files/transfer/file_digest.ts";
import { removeIfEmpty } from "../../lib/os/file_removal.ts";
import { bytesIn } from "../../lib/os/folder_content.ts";
import { requireMounted } from "../../lib/os/mount_point.ts";
import { prepareCommand } from "../../lib/planning/command_request.ts";
import { namedFiles, separateModels } from "../../lib/planning/named_files.ts";
import { hasProject } from "../../lib/planning/result_place.ts";
import { InputBundle } from "../../lib/sleap/labels/input_bundle.ts";
import { runnerCalled } from "../../lib/sleap/runner/registry.ts";
import { bytesOf, makeZip } from "../sleap/labels/archive/zip_maker.ts";
import { withFolder } from "../support/condition.ts";

/** Writes one byte to each file, and returns their paths. */
async function layOut(folder: string, names: readonly string[]): Promise<string[]> {
  const paths = names.map((name) => join(folder, name));
  for (const path of paths) {
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, "x");
  }
  return paths;
}

async function framesOf(path: string): Promise<string[]> {
  await using bundle = await InputBundle.open(path);
  return bundle.images.map((image) => basename(image.path));
}

Deno.test("the companions of pictures are no frames", () =>
  withFolder(async (folder) => {
    await layOut(folder, ["0.png", "1.png", "._0.png", "._1.png", "Thumbs.db"]);
    deepEqual(await framesOf(folder), ["0.png", "1.png"]);
  }));

Deno.test("an archive's system files are left out, even if their names are not portable", () =>
  withFolder(async (folder) => {
    const names = ["0.png", "._0.png", "__MACOSX/._0.png", "Icon\r", "0.png:Zone.Identifier"];
    const entries = names.map((name) => ({ name, data: bytesOf("x") }));
    await Deno.writeFile(join(folder, "frames.zip"), makeZip({ entries }));
    deepEqual(await framesOf(join(folder, "frames.zip")), ["0.png"]);
  }));

Deno.test("system files among the arguments or in a list are not tracked or sent", () =>
  withFolder(async (folder) => {
    const paths = await layOut(folder, ["a.mp4", "._a.mp4", "Thumbs.db", "desktop.ini"]);
    const [video = ""] = paths;
    const list = join(folder, "videos.txt");
    await Deno.writeTextFile(list, paths.slice(0, 2).join("\n"));
    deepEqual((await namedFiles(paths)).files, [video]);
    deepEqual((await namedFiles([list])).files, [video]);
    await using job = await prepareCommand({
      command: "copy",
      files: paths.toReversed(),
      maps: [],
    });
    deepEqual([job.packagePath, job.others], [video, []]);
  }));

Deno.test("a wildcard for models may match system files", () =>
  withFolder(async (folder) => {
    const [ini = "", thumbs = "", weights = ""] = await layOut(join(folder, "models"), [
      "desktop.ini",
      "Thumbs.db",
      "z/best.ckpt",
      "z/training_config.yaml",
    ]);
    const { modelFiles } = runnerCalled("sleap-nn") ?? {};
    const given = { models: [ini], files: [thumbs, dirname(weights), "a.mp4"] };
    deepEqual(modelFiles && await separateModels(given, modelFiles), {
      files: ["a.mp4"],
      models: [dirname(weights)],
    });
  }));

Deno.test("the companion of a package or of predictions makes no project", () =>
  withFolder(async (folder) => {
    await layOut(folder, ["._gone.slp"]);
    equal(await hasProject(folder), false);
  }));

Deno.test("metadata is no result, but takes up space", () =>
  withFolder(async (folder) => {
    await layOut(folder, ["a.slp", "._a.slp", "viz/.DS_Store"]);
    deepEqual((await describeFolder(folder)).files.map(({ path }) => path), ["a.slp"]);
    equal(await bytesIn(folder), 3);
  }));

Deno.test("metadata does not show that a disk is mounted, but its recycle bin does", () =>
  withFolder(async (folder) => {
    await layOut(folder, [".DS_Store"]);
    const mounts = await MountTable.open([{ label: "lab", path: folder }]);
    await rejects(requireMounted({ path: join(folder, "results") }), /not mounted/);
    match(await mounts.faultOf("lab") ?? "", /is empty/);
    await layOut(folder, ["#recycle/a.mp4"]);
    await requireMounted({ path: join(folder, "results") });
    equal(await mounts.faultOf("lab"), null);
    deepEqual(await mounts.search((name) => name === "a.mp4"), []);
  }));

Deno.test("a folder is removed with its metadata, but not with a recycle bin", () =>
  withFolder(async (folder) => {
    await layOut(folder, ["one/.DS_Store", "one/@eaDir/a", "two/.DS_Store", "two/.Trashes/a"]);
    for (const name of ["one", "two"]) await removeIfEmpty(join(folder, name));
    deepEqual(["one", "two/.Trashes/a"].map((name) => existsSync(join(folder, name))), [
      false,
      true,
    ]);
  }));
