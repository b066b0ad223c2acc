/**
 * Tests workers that restart during a training: the job either continues or is reported lost
 * exactly once.
 */

import assert from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { appendNoise } from "./harness/copy_trainer.ts";
import { slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { supervisedRuns } from "./harness/supervised_run.ts";
import { discover, failed, trained } from "./harness/training_outcome.ts";

const EPOCHS = 120;

/** Starts a worker and a training whose client reattaches, and waits for the first epoch. */
async function inTraining(stage: Stage, leaving: readonly string[] = []) {
  const options = [...await slowTrainer(stage), ...leaving];
  const worker = await stage.worker("gpu", options);
  const training = [
    ...await slowTraining(stage, EPOCHS),
    "--reattach",
    `${HANG_MS / 1_000}`,
    "--no-failover",
  ];
  const client = stage.train(await stage.package(), training);
  await client.line(({ event }) => event === "epoch", "its first epoch", HANG_MS);
  // The trainer may write its first row before its supervisor has recorded its process ID.
  const run = await eventually(
    "a supervised run",
    async () => (await supervisedRuns(stage))[0],
    HANG_MS,
  );
  return { worker, client, run, options };
}

/** Asserts that the client reported every epoch once and in order. */
function assertEveryEpoch(client: Program): void {
  const epochs = client.lines.flatMap(({ event, epoch }) => event === "epoch" ? [epoch] : []);
  assert.deepEqual(epochs, Array.from({ length: EPOCHS }, (_, index) => index));
}

Deno.test("e2e: a killed worker continues its job after a restart, and its client misses nothing", () =>
  onStage("auto", async (stage) => {
    const { worker, client, run, options } = await inTraining(stage);
    worker.program.signal("SIGKILL");
    await worker.program.exited(HANG_MS);
    const again = await stage.worker("gpu", options);
    assert.equal(again.peerId, worker.peerId);
    const { workers: [view] } = await discover(stage);
    const runs = await supervisedRuns(stage);
    assert.ok(runs.every(({ trainer }) => trainer === run.trainer), "Another trainer was started");
    // If the trainer is still running, it was also running during `discover`.
    if (runs.length > 0) {
      assert.equal(view?.status, "busy");
      assert.equal(view?.current_job?.job_id, basename(run.jobFolder));
    }
    assert.equal(trained(await endsWith(client, 0, HANG_MS)).epochs, EPOCHS);
    assertEveryEpoch(client);
  }));

Deno.test("e2e: a worker that is killed with its trainer loses the job, once", () =>
  onStage("auto", async (stage) => {
    const { worker, client, run, options } = await inTraining(stage);
    worker.program.signal("SIGKILL");
    Deno.kill(run.supervisor, "SIGKILL");
    Deno.kill(-run.trainer, "SIGKILL");
    await worker.program.exited(HANG_MS);
    const again = await stage.worker("gpu", options);
    const { error, message } = failed(await endsWith(client, 1, HANG_MS));
    assert.equal(error, "job_failed");
    assert.match(message, /^job-\S+ was lost: .*killed.*Submit the job again\.$/);
    again.program.signal("SIGTERM");
    await endsWith(again.program, 0);
    await stage.worker("gpu", options);
    const events = await Deno.readTextFile(join(run.jobFolder, "events.jsonl"));
    assert.equal(events.match(/"job_lost"/g)?.length, 1);
    const listed = await endsWith(stage.lab.start(["jobs", "--json"]), 0);
    assert.equal(JSON.parse(listed.stdout).jobs[0].standing, "lost");
  }));

Deno.test("e2e: a worker stopped with --leave-jobs adopts its job after a restart", () =>
  onStage("auto", async (stage) => {
    const { worker, client, run, options } = await inTraining(stage, ["--leave-jobs"]);
    worker.program.signal("SIGTERM");
    await endsWith(worker.program, 0);
    assert.deepEqual((await supervisedRuns(stage)).map(({ trainer }) => trainer), [run.trainer]);
    await stage.worker("gpu", options.filter((word) => word !== "--leave-jobs"));
    assert.equal(trained(await endsWith(client, 0, HANG_MS)).epochs, EPOCHS);
    assertEveryEpoch(client);
    await eventually(
      "no trainer",
      async () => (await supervisedRuns(stage)).length === 0 || undefined,
      HANG_MS,
    );
  }));

Deno.test("e2e: `results` continues its download after a restart of the worker", () =>
  onStage("auto", async (stage) => {
    const large = join(stage.folder, "large");
    await appendNoise(large, 200_000_000);
    const program = join(stage.folder, "fill");
    const script = `#!/bin/sh\ncp "${large}" "$2/large"\n`;
    await Deno.writeTextFile(program, script, { mode: 0o755 });
    const command = `name = "fill"\nprogram = "${program}"\nargs = ["{files}", "{output}"]\n`;
    const config = join(stage.folder, "home", "config.toml");
    await Deno.mkdir(dirname(config), { recursive: true });
    await Deno.writeTextFile(config, `[[worker.commands]]\n${command}`, { mode: 0o600 });
    const options = ["--runner", "command", "--sandbox", "off"];
    const worker = await stage.worker("gpu", options);
    await endsWith(stage.lab.start(["run", "fill", program, "--output", "first"]), 0);
    const results = stage.lab.start(["results", "--output", stage.results, "--json"]);
    await results.line(({ event }) => event === "downloaded", "the download", HANG_MS);
    // The pause keeps a slow restart from using up the time for reconnecting.
    results.signal("SIGSTOP");
    worker.program.signal("SIGKILL");
    await worker.program.exited(HANG_MS);
    await stage.worker("gpu", options);
    results.signal("SIGCONT");
    assert.match((await endsWith(results, 0)).stdout, /"event":"worker_lost"/);
    assert.deepEqual(await digestFile(join(stage.results, "large")), await digestFile(large));
  }));
