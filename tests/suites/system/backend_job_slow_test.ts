/** Tests a training on a mesh of both WebRTC backends, and on a package that sleap-io wrote. */

import assert from "node:assert/strict";
import { fixture } from "../../fixtures/fixture.ts";
import { copyTrainer } from "./harness/copy_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { assertWhole, trained } from "./harness/training_outcome.ts";
import { awaitMeshOn, OBSERVES_LINKS, trainOverWerift } from "./harness/webrtc_links.ts";

Deno.test(
  "e2e: a mesh mixes both backends, and serves a client of each",
  OBSERVES_LINKS,
  () =>
    onStage("werift", async (stage) => {
      const trainer = ["--runner", "demo", "--no-direct"];
      const copier = [...await copyTrainer(stage.folder), "--no-direct"];
      const workers = await stage.workers([
        { name: "fast", rtc: "native", trainer: copier },
        { name: "plain", trainer },
        { name: "other", trainer },
      ]);
      const [native, werift] = workers;
      assert.ok(native !== undefined && werift !== undefined);
      await awaitMeshOn(stage, workers, (worker) => worker === native ? "native" : "werift");
      assert.equal(await trainOverWerift(stage), native.peerId);

      const args = ["--runner", "demo", "--rtc", "native", "--worker", werift.peerId];
      const job = trained(await endsWith(stage.train(await stage.package(), args), 0));
      assert.equal(job.worker, werift.peerId);
      await assertWhole(stage, job);
    }),
);

Deno.test({
  name: "e2e: a training runs on a package that sleap-io wrote",
  fn: () =>
    onStage("auto", async (stage) => {
      await stage.worker("gpu");
      const file = fixture("one_frame.pkg.slp");
      await assertWhole(stage, trained(await endsWith(stage.train(file), 0)));
    }),
});
