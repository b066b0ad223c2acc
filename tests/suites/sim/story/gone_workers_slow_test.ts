/** Tests `room forget` when the worker that receives it cannot pass it on yet. */

import assert from "node:assert/strict";
import { peer } from "../../../mesh/peers.ts";
import { automergeReady } from "../base/automerge.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

/** Returns a room of five in which only w3 and w4 remain, with the server as their witness. */
function minority(): Lab {
  const lab = new Lab(5, { later: 1 });
  for (const machine of lab.world.machines.slice(0, 3)) lab.world.takeAway(machine);
  lab.pass(10_000);
  assert.equal(lab.leaders, "w3*");
  return lab;
}

Deno.test("`room forget` restores the majority through a worker that has only just started", () => {
  using lab = minority();
  lab.start("w5");
  lab.world.tellGone(lab.worker("w5"));
  lab.until(() => lab.leaders === "w3" && lab.admins("w4", "w5") === "w3 w3", 15_000);
});

Deno.test("`room forget` reaches a worker whose link was down at the time", () => {
  using lab = minority();
  lab.world.trouble(between(["w3"], ["w4"]), 15_000);
  lab.pass(12_000);
  lab.world.tellGone(lab.worker("w3"));
  lab.until(() => lab.events("forgotten").includes("w4"), 30_000);
  lab.until(() => lab.leaders === "w3" && lab.admins("w4") === "w3", 15_000);
});

Deno.test("workers that were heard after `room forget` still count when they are cut off", () => {
  using lab = new Lab(5);
  lab.worker("w3").take({ type: "forget_asked", peerIds: ["w0", "w1", "w2"].map(peer) });
  lab.pass(3_000);
  lab.world.trouble(between(["w0", "w1", "w2"], ["w3", "w4"]), 60_000);
  lab.world.trouble(between(["w3"], ["w4"]), 10_000);
  lab.pass(45_000);
  assert.deepEqual(lab.worker("w3").view.links, ["w4"]);
  assert.deepEqual(lab.events("forgotten"), []);
});
