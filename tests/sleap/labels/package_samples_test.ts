/** Tests reading the images and keypoints that the demo trainer learns from. */

import { deepEqual, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { Dataset, File } from "h5wasm/node";
import { readSamples } from "../../../lib/sleap/labels/sample/package_samples.ts";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("the sample package's labels lie on the animal, brightest at its head", () =>
  withFolder(async (folder) => {
    const path = join(folder, "sample.pkg.slp");
    await writeSamplePackage(path, { frames: 12, seed: 3, width: 128, height: 128 });
    const size = 64;
    const { samples, nodes, skipped } = await readSamples(path, { size });
    deepEqual([samples.length, nodes.length, skipped], [12, 3, 0]);
    for (const { pixels, keypoints } of samples) {
      const lightAt = (node: number) => {
        const column = Math.floor((keypoints[2 * node] ?? NaN) * size);
        const row = Math.floor((keypoints[2 * node + 1] ?? NaN) * size);
        return pixels[row * size + column] ?? NaN;
      };
      ok(lightAt(0) > 0.9, "head");
      ok(lightAt(1) > 0.6 && lightAt(1) < 0.9, "thorax");
      ok(lightAt(2) > 0.4 && lightAt(2) < 0.6, "abdomen");
    }
  }));

Deno.test("the same seed makes the same samples, another seed others", () =>
  withFolder(async (folder) => {
    const pixelsOf = async (name: string, seed: number) => {
      const path = join(folder, `${name}.pkg.slp`);
      await writeSamplePackage(path, { frames: 3, seed, width: 48, height: 48 });
      const { samples } = await readSamples(path, { size: 8 });
      return samples.map(({ pixels, keypoints }) => [...pixels, ...keypoints]);
    };
    const first = await pixelsOf("a", 1);
    deepEqual(await pixelsOf("b", 1), first);
    ok(JSON.stringify(await pixelsOf("c", 2)) !== JSON.stringify(first));
  }));

Deno.test("a package with a damaged picture is refused when it is read", () =>
  withFolder(async (folder) => {
    const path = join(folder, "sample.pkg.slp");
    await writeSamplePackage(path, { frames: 2, seed: 1, width: 32, height: 32 });
    const file = new File(path, "a");
    const video = file.get("video0/video");
    ok(video instanceof Dataset);
    video.write_slice([[1, 2], [0, 8]], new Int8Array(8));
    file.close();
    await rejects(readSamples(path, { size: 8 }), {
      name: "PackageRefused",
      reason: "picture_unreadable",
      message: /the image for frame 1 cannot be decoded/,
    });
  }));
