/** Tests the main workflow with real processes: discover workers, then train from a laptop. */

import assert from "node:assert/strict";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import { HANG_MS } from "./harness/condition.ts";
import { processTable } from "./harness/process_table.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { assertWhole, discover, trained } from "./harness/training_outcome.ts";

function assertNobodySays(stage: Stage, workers: readonly LabWorker[], texts: string[]): void {
  const { token, secret } = stage.lab.room;
  const invite = stage.lab.environment["SLEAP_RTC_INVITE"] ?? "";
  assert.ok(token.length > 20 && secret.length > 20 && invite.includes("sleap1."));
  const programs = [stage.lab.server, ...workers.map(({ program }) => program)];
  const printed = programs.flatMap(({ text }) => [text.stdout, text.stderr]);
  for (const text of [...texts, ...printed]) {
    for (const word of [token, secret, invite]) assert.ok(!text.includes(word), "A secret is told");
  }
}

Deno.test("e2e: discover, train and discover again, without revealing a secret", () =>
  onStage("auto", async (stage) => {
    const workers = await stage.workers([{ name: "gpu-a" }, { name: "gpu-b" }, { name: "gpu-c" }]);
    const ids = workers.map(({ peerId }) => peerId);
    const before = await discover(stage);
    assert.deepEqual(before.workers.map(({ peer_id }) => peer_id), ids);
    assert.deepEqual(before.workers.map(({ status }) => status), Array(3).fill("available"));
    assert.equal(before.admin_peer_id, ids[0]);
    assert.equal(before.via, "admin");

    const epochs = 30;
    const client = stage.train(await stage.package(), [
      "--runner",
      "demo",
      "--epochs",
      String(epochs),
    ]);
    await client.line(({ event }) => event === "started", "that the training started", HANG_MS);
    const commands = processTable().map(({ command }) => command);
    const printed = await endsWith(client, 0);
    const job = trained(printed);
    assert.equal(job.worker, ids[0]);
    assert.equal(job.epochs, epochs);
    assert.ok(job.last_loss < job.first_loss);
    assert.equal(client.lines.filter(({ event }) => event === "epoch").length, epochs + 1);
    await assertWhole(stage, job);

    const after = await discover(stage);
    assert.deepEqual(after.workers.map(({ status }) => status), Array(3).fill("available"));
    assertNobodySays(stage, workers, [...commands, printed.stdout, printed.stderr]);
  }));
