/**
 * Tests that resubmitting a revised package uploads only the new data, and that the output says so.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { noise } from "../../files/transfer/transfer_scene.ts";
import { HANG_MS } from "./harness/condition.ts";
import { endsWith, onStage } from "./harness/stage.ts";

/** Data that both packages share, appended after the end of their HDF5 content. */
const FRAMES = noise(12_000_000);

Deno.test("e2e: resubmitting a package with five more frames uploads only the new data", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    const said: string[] = [];
    for (const frames of [4, 9]) {
      const path = join(stage.folder, `v${frames}.pkg.slp`);
      await writeSamplePackage(path, { frames, seed: 1, width: 32, height: 32 });
      await Deno.writeFile(path, FRAMES, { append: true });
      const output = ["--output", join(stage.folder, `results-${frames}`)];
      const train = stage.lab.start([
        "train",
        path,
        "--runner",
        "demo",
        "--epochs",
        "1",
        "--verbose",
        ...output,
      ]);
      said.push((await endsWith(train, 0, HANG_MS)).stdout);
    }
    const [first = "", second = ""] = said;
    assert.match(first, /^Uploaded 12\.\d MB of 12\.\d MB \(100 %\)$/m);
    assert.match(
      second,
      /^Uploaded (\d+\.\d kB) of \1 \(100 %\) {2}the worker already had the other 1[12]\.\d MB$/m,
    );
  }));
