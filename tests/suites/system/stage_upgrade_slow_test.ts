/** Tests that a task of the last release without typed orders survives an upgrade of its worker. */

import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { readProvenance } from "../../../lib/remote/run/provenance.ts";
import { removeTree } from "../../../lib/os/folder_content.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import { lacks } from "../../requirements.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { onLaptop } from "./harness/failover_scene.ts";
import { makeRelease, makeVersion } from "./harness/other_version.ts";
import {
  holdPaced,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { supervisedRuns } from "./harness/supervised_run.ts";

const BEFORE_ORDERS = "5f49df7c";
const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "harness/animals.py");

Deno.test("e2e: after an upgrade, this release repeats and exports the task of an earlier one", {
  ignore: lacks("sleap-io") || Deno.build.os !== "linux",
}, () =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const program = await installPacedSleapNn(stage.folder, PYTHON);
    await Deno.writeTextFile(path("paced/batch_max"), "2");
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "2", "30");
    const trainer = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
    const bin = await makeRelease(path("installed"), BEFORE_ORDERS);
    const [worker] = await stage.workers([{ name: "gpu", trainer, bin }]);
    assert.ok(worker);
    const held = holdPaced(program);
    // NWB refuses several animals without tracks.
    const track = onLaptop(
      stage,
      ...["track", "clip1.mp4", "clip2.mp4", "--model", await pacedModel(stage.folder, 1e9)],
      ...["--export", "csv", "--export", "nwb", "--reattach", "170", "--output", "out"],
    );
    await eventually("a trainer", async () => (await supervisedRuns(stage))[0], HANG_MS);
    worker.program.signal("SIGKILL");
    await worker.program.exited(HANG_MS);
    // The stored plan starts `job-stages --retry` from this folder.
    await removeTree(path("installed"));
    await makeVersion(path("installed"), SOFTWARE_VERSION, []);
    await stage.workers([{ name: "gpu", trainer, bin }]);
    held[Symbol.dispose]();

    assert.match((await endsWith(track, 1, HANG_MS)).stdout, /but 2 exports failed/);
    const records = await Promise.all(
      globSync(path("out/*.slp.provenance.json")).map((file) => readProvenance(file)),
    );
    for (const record of records) {
      assert.deepEqual(record?.batch_size_reductions, [{ step: "The prediction", from: 4, to: 2 }]);
      const endings = record?.results.map(({ path }) => path.split(".").at(-1));
      assert.deepEqual(endings?.sort(), ["csv", "json", "slp", "txt"]);
    }
    // The first task was not started again, so only the second has codes.
    const codes = records.map((record) => record?.stage_outcomes?.map(({ code }) => code).join());
    assert.deepEqual(codes.sort(), ["batch_reduced,export_failed", undefined]);
  }));
