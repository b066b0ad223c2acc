/**
 * Tests `track --after` with real processes: predictions wait for a training while no client runs.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { readProvenance } from "../../../lib/results/provenance.ts";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { HANG_MS } from "./harness/condition.ts";
import { predictedPoints } from "./harness/predicted_points.ts";
import { endsWith, onStage } from "./harness/stage.ts";

/** Kills a client once it has reported `event` for that many tasks. Returns its job's ID. */
async function killAt(client: Program, event: string, tasks = 1): Promise<string> {
  const reported = () => client.lines.filter((line) => line["event"] === event);
  await client.line(() => reported().length >= tasks, `the event ${event}`, HANG_MS);
  client.signal("SIGKILL");
  await client.exited(HANG_MS);
  return String(reported()[0]?.["job_id"]).slice(0, "job-abcdefghijkl".length);
}

Deno.test("e2e: predictions wait for their training, and fail if it is cancelled", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    const at = (...names: string[]) => join(stage.folder, ...names);
    const start = (...args: string[]) => stage.lab.start([...args, "--json"]);
    const demo = (...args: string[]) => start(...args, "--runner", "demo");
    const done = (program: Program) => endsWith(program, 0, HANG_MS);
    const refused = async (program: Program, code: number, message: RegExp) =>
      assert.match((await endsWith(program, code, HANG_MS)).stderr, message);
    const file = await stage.package(6);
    for (const name of ["a.pkg.slp", "b.pkg.slp"]) await Deno.copyFile(file, at(name));

    // This training keeps the only worker busy until it is cancelled.
    const large = at("large.pkg.slp");
    await Deno.rename(await stage.package(400), large);
    await stage.package(6);
    const blocker = await killAt(demo("train", large, "--epochs", "10000"), "started");
    const training = await killAt(demo("train", file, "--output", "planned"), "handed_over");
    const batchLine = ["track", "a.pkg.slp", "b.pkg.slp", "--after", training, "--output", "batch"];
    const [single, batch, doomed] = await Promise.all([
      killAt(demo("track", file, "--after", training, "--output", "single"), "handed_over"),
      killAt(demo(...batchLine), "handed_over", 2),
      killAt(demo("track", file, "--after", blocker, "--output", "doomed"), "handed_over"),
    ]);
    await Promise.all([
      done(demo("track", file, "--after", training, "--dry-run")),
      refused(start("track", file, "--after", training), 2, /Add --runner demo/),
      refused(demo("track", file, "--after", single), 2, /is not a training/),
    ]);
    await done(start("cancel", blocker));

    await done(start("follow", single));
    await refused(start("follow", doomed), 1, new RegExp(`${blocker}, which was cancelled`));
    await done(start("results", training, "--output", "model"));
    const [resumed] = await Promise.all([
      done(demo(...batchLine, "--resume")),
      done(demo("track", file, "--model", "model", "--output", "direct")),
      done(demo("track", file, "--after", training, "--output", "later")),
    ]);
    assert.ok(resumed.stdout.includes(`"job_id":"${batch}t2"`), resumed.stdout);

    const expected = await predictedPoints(at("direct", "predictions.slp"));
    for (const folder of ["single", "later"]) {
      assert.deepEqual(await predictedPoints(at(folder, "predictions.slp")), expected);
      const record = await readProvenance(at(folder, "provenance.json"));
      assert.equal(record?.request.model_job, training);
    }
  }));
