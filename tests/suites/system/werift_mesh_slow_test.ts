/** Tests that the default mesh runs on werift, with an election, and a job from a werift client. */

import assert from "node:assert/strict";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { copyTrainer } from "./harness/copy_trainer.ts";
import { onStage } from "./harness/stage.ts";
import { awaitMeshOn, OBSERVES_LINKS, trainOverWerift } from "./harness/webrtc_links.ts";

/** Waits until all `workers` have last elected the same one of them, and returns it with its term. */
function agreedAdmin(workers: readonly LabWorker[]): Promise<{ admin: LabWorker; term: number }> {
  return eventually(`one admin among ${workers.length} workers`, () => {
    const elections = workers.map(({ program }) =>
      program.lines.findLast(({ event }) => event === "admin_elected")
    );
    const admin = workers.find(({ peerId }) =>
      elections.every((line) => line?.["admin_peer_id"] === peerId)
    );
    return admin && { admin, term: Number(elections[workers.indexOf(admin)]?.["term"]) };
  }, HANG_MS);
}

Deno.test({
  name: "e2e: three workers form a mesh on werift, replace a killed admin and run a job",
  ...OBSERVES_LINKS,
  fn: () =>
    onStage("auto", async (stage) => {
      const trainer = [...await copyTrainer(stage.folder), "--untried", "--no-direct"];
      const workers = await stage.workers(["a", "b", "c"].map((name) => ({ name, trainer })));
      const toClients = await awaitMeshOn(stage, workers, () => "werift");
      assert.ok(!toClients.has("werift"), "A link that may carry files uses werift");

      const before = await agreedAdmin(workers);
      before.admin.program.signal("SIGKILL");
      const survivors = workers.filter((worker) => worker !== before.admin);
      const after = await agreedAdmin(survivors);
      assert.ok(after.term > before.term, `Term ${before.term} became ${after.term}`);
      await awaitMeshOn(stage, survivors, () => "werift");

      await trainOverWerift(stage);
    }),
});
