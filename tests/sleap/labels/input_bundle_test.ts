/** Tests recognizing labels, folders and archives by their content. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { InputBundle, InputRefused } from "../../../lib/sleap/labels/input_bundle.ts";
import { withFolder } from "../../support/condition.ts";
import { bytesOf, makeZip } from "./archive/zip_maker.ts";

const HDF5 = Uint8Array.from("\x89HDF\r\n\x1a\n rest", (letter) => letter.charCodeAt(0));

async function write(folder: string, files: Readonly<Record<string, Uint8Array>>): Promise<void> {
  for (const [path, bytes] of Object.entries(files)) {
    await Deno.mkdir(join(folder, dirname(path)), { recursive: true });
    await Deno.writeFile(join(folder, path), bytes);
  }
}

const layouts: [string, Record<string, Uint8Array>, string, string[]][] = [
  ["labels alone", { "fly.slp": HDF5 }, "fly.slp", []],
  [
    "labels, videos and configurations",
    {
      "a/fly.slp": HDF5,
      "a/clip.mp4": bytesOf("video"),
      "centroid.yaml": bytesOf("model_config: {}"),
    },
    "a/fly.slp",
    ["a/clip.mp4", "centroid.yaml"],
  ],
  ["a package among labels", { "fly.slp": HDF5, "fly.pkg.slp": HDF5 }, "fly.pkg.slp", ["fly.slp"]],
  [
    "a project with the labels that its models have left",
    { "fly.slp": HDF5, "models/a/labels_gt.train.0.slp": HDF5, "predictions/fly.slp": HDF5 },
    "fly.slp",
    ["models/a/labels_gt.train.0.slp", "predictions/fly.slp"],
  ],
  [
    "something that is only called labels",
    {
      "fly.slp": HDF5,
      "other.slp": bytesOf("no labels"),
    },
    "fly.slp",
    ["other.slp"],
  ],
];
for (const [what, files, labels, others] of layouts) {
  Deno.test(`a folder is opened: ${what}`, () =>
    withFolder(async (folder) => {
      await write(folder, files);
      await using bundle = await InputBundle.open(folder);
      equal(bundle.labels.path, labels);
      deepEqual(bundle.others.map(({ path }) => path), others);
    }));

  Deno.test(`an archive is opened under any name, and the unpacked files are removed: ${what}`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "package.slp");
      const entries = Object.entries(files).map(([name, data]) => ({ name, data }));
      await Deno.writeFile(path, makeZip({ entries }));
      const bundle = await InputBundle.open(path);
      equal(bundle.labels.path, labels);
      deepEqual(bundle.others.map((file) => file.path), others);
      deepEqual(await Deno.readFile(bundle.labels.local), HDF5);
      await bundle[Symbol.asyncDispose]();
      equal(existsSync(bundle.labels.local), false);
    }));
}

Deno.test("a file that is neither a folder nor an archive is treated as labels", () =>
  withFolder(async (folder) => {
    await write(folder, { "fly labels.zip": HDF5 });
    await using bundle = await InputBundle.open(join(folder, "fly labels.zip"));
    deepEqual(bundle.labels, { path: "fly labels.zip", local: join(folder, "fly labels.zip") });
  }));

const refused: [string, Record<string, Uint8Array>, RegExp][] = [
  ["nothing", { "a.txt": bytesOf("x") }, /contains no labels/],
  ["several labels", { "a.slp": HDF5, "b.slp": HDF5 }, /several labels files.*"a\.slp", "b\.slp"/],
  [
    "several packages",
    { "a.pkg.slp": HDF5, "b.pkg.slp": HDF5, "c.slp": HDF5 },
    /several labels files/,
  ],
];
for (const [what, files, message] of refused) {
  Deno.test(`a folder is refused with a reason: ${what}`, () =>
    withFolder(async (folder) => {
      await write(folder, files);
      await rejects(InputBundle.open(folder), (error) => {
        return error instanceof InputRefused && message.test(error.message);
      });
    }));
}

Deno.test("a refused archive leaves nothing behind", () =>
  withFolder(async (folder) => {
    const path = join(folder, "x.zip");
    const temporary = join(folder, "tmp");
    await Deno.mkdir(temporary);
    await Deno.writeFile(path, makeZip({ entries: [{ name: "../x", data: HDF5 }] }));
    const before = Deno.env.get("TMPDIR");
    Deno.env.set("TMPDIR", temporary);
    try {
      await rejects(InputBundle.open(path), /to leave its folder/);
    } finally {
      if (before === undefined) Deno.env.delete("TMPDIR");
      else Deno.env.set("TMPDIR", before);
    }
    deepEqual(await Array.fromAsync(Deno.readDir(temporary)), []);
  }));

Deno.test({
  name: "links in a folder are left out, except those to configurations elsewhere",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const project = join(folder, "project");
      const lab = join(folder, "lab");
      await write(folder, { "project/fly.slp": HDF5, "project/own.yaml": HDF5 });
      await write(folder, { "lab/notes.txt": HDF5, "lab/shared.yaml": HDF5 });
      await Deno.symlink(lab, join(project, "lab"));
      for (const name of ["notes.txt", "shared.yaml", "gone.yaml"]) {
        await Deno.symlink(join(lab, name), join(project, name));
      }
      await Deno.symlink("own.yaml", join(project, "latest.yaml"));
      await using bundle = await InputBundle.open(project);
      deepEqual(bundle.others.map(({ path }) => path), ["own.yaml", "shared.yaml"]);
    }),
});

Deno.test("a spreadsheet is refused with the advice to save it as CSV", () =>
  withFolder(async (folder) => {
    for (const name of ["list.xlsx", "LIST.XLS", "list.ods"]) {
      await write(folder, { [name]: bytesOf("PK\x03\x04") });
      await rejects(InputBundle.open(join(folder, name)), /save the sheet as CSV/);
    }
  }));
