/** Tests inspecting training packages and writing the sample package. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { readlink } from "node:fs/promises";
import { join } from "node:path";
import { File, ready } from "h5wasm/node";
import { readSamples } from "../../../lib/sleap/labels/sample/package_samples.ts";
import {
  inspectPackage,
  PackageRefused,
  type RefusalReason,
} from "../../../lib/sleap/labels/training_package.ts";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";

const HDF5 = "\x89HDF\r\n\x1a\n";

async function refusalOf(path: string): Promise<PackageRefused> {
  try {
    await inspectPackage(path);
  } catch (error) {
    if (error instanceof PackageRefused) return error;
    throw error;
  }
  throw new Error(`Expected ${path} to be refused, got accepted`);
}

function bytesOf(latin1: string): Uint8Array {
  return Uint8Array.from(latin1, (character) => character.charCodeAt(0));
}

/** Returns a version 0 HDF5 superblock that claims a file size of `total` bytes. */
function superblock(total: number): Uint8Array {
  const bytes = new Uint8Array(96);
  bytes.set(bytesOf(HDF5));
  bytes.set([0, 0, 0, 0, 0, 8, 8], 8);
  new DataView(bytes.buffer).setBigUint64(40, BigInt(total), true);
  return bytes;
}

const contents: [string, Uint8Array, RefusalReason, RegExp][] = [
  ["empty", new Uint8Array(), "empty", /the file is empty/],
  ["a ZIP archive", bytesOf("PK\x03\x04rest"), "not_hdf5", /it is a ZIP archive/],
  ["JSON", bytesOf('{"version": 1}'), "not_hdf5", /it is a JSON file/],
  ["an MP4 video", bytesOf("\0\0\0\x18ftypmp42"), "not_hdf5", /it is an MP4 video/],
  ["a text", bytesOf("hello\n"), "not_hdf5", /it is a text file/],
  ["bytes without a name", bytesOf("\x01\x02\xfe"), "not_hdf5", /it is not an HDF5 file/],
  [
    "cut short",
    superblock(5_000),
    "incomplete",
    /the file is incomplete \(96 of 5000 bytes\)\. Copy/,
  ],
];

for (const [what, bytes, reason, message] of contents) {
  Deno.test(`a file is refused with a description of its content: ${what}`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "labels.pkg.slp");
      await Deno.writeFile(path, bytes);
      const refusal = await refusalOf(path);
      equal(refusal.reason, reason);
      match(refusal.message, message);
    }));
}

Deno.test("a path without a file is refused", () =>
  withFolder(async (folder) => {
    equal((await refusalOf(join(folder, "nowhere.slp"))).reason, "no_such_file");
    equal((await refusalOf(folder)).reason, "not_a_file");
  }));

Deno.test("the sample package holds what it was asked for", () =>
  withFolder(async (folder) => {
    const path = join(folder, "sample.pkg.slp");
    await writeSamplePackage(path, { frames: 12, seed: 3, width: 96, height: 64 });
    const info = await inspectPackage(path);
    deepEqual(info, {
      path,
      bytes: (await Deno.stat(path)).size,
      labelledFrames: 12,
      negativeFrames: 0,
      instances: 12,
      nodes: ["head", "thorax", "abdomen"],
      videos: [{ files: [], labelledFrames: 12 }],
    });
  }));

Deno.test({
  name: "reading a package leaves no file open (Linux only: it looks into /proc)",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withFolder(async (folder) => {
      const path = join(folder, "sample.pkg.slp");
      await writeSamplePackage(path, { frames: 2, seed: 1, width: 32, height: 32 });
      await inspectPackage(path);
      await readSamples(path, { size: 8 });
      const open = await Promise.all(
        [...Deno.readDirSync("/proc/self/fd")].map(({ name }) =>
          readlink(`/proc/self/fd/${name}`).catch((error) => `closed meanwhile: ${error}`)
        ),
      );
      deepEqual(open.filter((target) => target === path), []);
    }),
});

Deno.test("HDF5 without SLEAP labels is refused", () =>
  withFolder(async (folder) => {
    const path = join(folder, "other.slp");
    await ready;
    const file = new File(path, "w");
    file.create_dataset({ name: "data", data: [1, 2, 3] });
    file.close();
    const refusal = await refusalOf(path);
    equal(refusal.reason, "not_sleap");
    match(refusal.message, /it is an HDF5 file without SLEAP labels\. Export a training package/);
  }));

const wrong: [string, string, Record<string, number>, RegExp][] = [
  ["a name that is none of a package", "sample.slp", {}, /must end in \.pkg\.slp/],
  ["no frame", "sample.pkg.slp", { frames: 0 }, /frames must be .* from 1 to 1000, not 0/],
  ["a tiny picture", "sample.pkg.slp", { width: 8 }, /width must be/],
];
for (const [what, name, options, message] of wrong) {
  Deno.test(`a sample package is not made: ${what}`, () =>
    withFolder(async (folder) => {
      const asked = { frames: 2, seed: 1, width: 32, height: 32, ...options };
      const problem = await writeSamplePackage(join(folder, name), asked)
        .then(() => "written", (error) => String(error));
      match(problem, message);
      deepEqual([...Deno.readDirSync(folder)], []);
    }));
}

const real: [string, RefusalReason, RegExp][] = [
  ["flies.slp", "frames_elsewhere", /"flies\.mp4"\. Export a training package/],
  ["windows_path.slp", "frames_elsewhere", /"C:\/lab\/videos.*Export Labels Package/],
  ["relative_path.slp", "frames_elsewhere", /clip\.mp4/],
  [
    "predictions.slp",
    "no_labels",
    /it has 100 predicted frames but no labelled frames\. Label/,
  ],
  ["flies.mp4", "not_hdf5", /an MP4 video/],
];
for (const [name, reason, message] of real) {
  Deno.test({
    name: `a real file is refused: ${name}`,
    fn: async () => {
      const refusal = await refusalOf(fixture(name));
      equal(refusal.reason, reason);
      match(refusal.message, message);
    },
  });
}

Deno.test({
  name: "a real training package is read",
  fn: async () => {
    const path = fixture("one_frame.pkg.slp");
    const info = await inspectPackage(path);
    deepEqual([info.bytes, info.labelledFrames, info.instances, info.nodes], [
      (await Deno.stat(path)).size,
      1,
      2,
      ["head", "tail"],
    ]);
    deepEqual(info.videos, [{ files: [], labelledFrames: 1 }]);
    const { samples } = await readSamples(path, { size: 24 });
    equal(samples.length, 2);
    ok(Math.abs((samples[0]?.keypoints[0] ?? NaN) - 20.5 / 64) < 1e-4);
  },
});
