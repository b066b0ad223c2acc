/**
 * Tests a training on each WebRTC backend, on a mixed mesh, and on a package that sleap-io wrote.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { fixture } from "../fixtures/fixture.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { assertWhole, trained } from "./harness/training_outcome.ts";

Deno.test("e2e: a training runs on werift alone", () =>
  onStage("werift", async (stage) => {
    // On a busy machine, a direct TCP path would connect before werift does.
    const trainer = ["--runner", "demo", "--no-direct"];
    await stage.workers(["gpu-a", "gpu-b", "gpu-c"].map((name) => ({ name, trainer })));
    const file = await stage.package();
    // So may the relay, which cannot be turned off.
    for (let attempt = 1; attempt <= 3; attempt++) {
      const client = stage.train(file, ["--runner", "demo", "--rtc", "werift"]);
      await assertWhole(stage, trained(await endsWith(client, 0)));
      if (client.lines.some(({ event, rtc }) => event === "linked" && rtc === "werift")) return;
      await Deno.remove(stage.results, { recursive: true });
    }
    assert.fail("Every training used the relay");
  }));

Deno.test("e2e: a mesh mixes both backends, and serves a client of each", () =>
  onStage("auto", async (stage) => {
    const [first, second] = await stage.workers([
      { name: "fast", rtc: "auto" },
      { name: "plain", rtc: "werift" },
      { name: "other", rtc: "werift" },
    ]);
    assert.ok(first !== undefined && second !== undefined);
    const file = await stage.package();
    for (const [worker, rtc] of [[first, "werift"], [second, "auto"]] as const) {
      const args = ["--runner", "demo", "--rtc", rtc, "--worker", worker.peerId];
      // A computer that knows the worker's port would skip WebRTC.
      const laptop = { SLEAP_RTC_HOME: join(stage.folder, `laptop-${rtc}`) };
      const job = trained(await endsWith(stage.train(file, args, laptop), 0));
      assert.equal(job.worker, worker.peerId);
      await assertWhole(stage, job);
      await Deno.remove(stage.results, { recursive: true });
    }
  }));

Deno.test({
  name: "e2e: a training runs on a package that sleap-io wrote",
  fn: () =>
    onStage("auto", async (stage) => {
      await stage.worker("gpu");
      const file = fixture("one_frame.pkg.slp");
      await assertWhole(stage, trained(await endsWith(stage.train(file), 0)));
    }),
});
