/**
 * Tests a server with the mesh disabled: discovery uses only the server, and jobs still
 * run.
 */

import assert from "node:assert/strict";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { discover, trained } from "./harness/training_outcome.ts";

/** A worker reports a new status to the server within this time. */
const TOLD_MS = 20_000;
/** Events that only workers in a mesh log. */
const MESH_WORDS = ["mesh_complete", "admin_elected", "partitioned", "peer_dead", "server_refused"];

Deno.test("e2e: without a mesh workers are found through the server alone, and a job runs", () =>
  onStage("auto", async (stage) => {
    const trainer = await slowTrainer(stage);
    const workers = await stage.lab.addWorkers([
      { name: "gpu-a", gpuMemoryMb: 24_000, trainer },
      { name: "gpu-b", gpuMemoryMb: 8_000, trainer },
    ]);
    const found = await discover(stage);
    assert.deepEqual([found.via, found.admin_peer_id, found.term], ["server", null, 0]);
    assert.deepEqual(found.workers.map(({ peer_id }) => peer_id), workers.map((w) => w.peerId));

    const letEnd = await holdTrainings(stage);
    const client = stage.train(await stage.package(), await slowTraining(stage, 4));
    await client.line(({ event }) => event === "epoch", "its first epoch", HANG_MS);
    await eventually("the server to know who is busy", async () => {
      const states = (await discover(stage)).workers.map(({ status }) => status);
      return states.join() === "busy,available" ? states : undefined;
    }, TOLD_MS);
    await letEnd();
    const job = trained(await endsWith(client, 0));
    assert.deepEqual([job.worker, job.epochs], [workers[0]?.peerId, 4]);

    for (const { program } of workers) {
      const said = program.lines.map(({ event }) => String(event));
      assert.deepEqual(said.filter((event) => MESH_WORDS.includes(event)), []);
    }
  }, { ENABLE_ROOM_REGISTRY: "false" }));
