/** Tests that paused processes and sleeping machines are not declared dead too early. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { SERVER } from "../network/signal_server.ts";
import { pending } from "../referee/convergence.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

Deno.test("an admin that slept for ten minutes is replaced, and leads again after it wakes", () => {
  using lab = new Lab(3);
  lab.world.sleep(lab.worker("w0"), 600_000);
  lab.pass(590_000);
  assert.equal(lab.admins("w1", "w2"), "w1 w1");
  lab.pass(10_000);
  lab.until(() => pending(lab.world) === undefined, 30_000);
  assert.equal(lab.admins("w0", "w1", "w2"), "w0 w0 w0");
});

Deno.test("a slow worker is not declared dead", () => {
  using lab = new Lab(3);
  lab.world.slow(lab.worker("w2"), 800, 60_000);
  lab.pass(60_000);
  assert.deepEqual(lab.events("peer_dead"), []);
});

Deno.test("nobody is declared dead for a pause of three seconds, and one of a minute changes no admin", () => {
  using lab = new Lab(4);
  lab.world.pause(lab.worker("w1"), 3_000);
  lab.pass(6_000);
  assert.deepEqual(lab.events("peer_dead"), []);
  lab.world.pause(lab.worker("w1"), 60_000);
  lab.pass(60_000);
  lab.until(() => pending(lab.world) === undefined, 20_000);
  assert.deepEqual(lab.events("admin_elected"), []);
});

Deno.test("an admin that was paused for a minute declares no worker dead when it resumes", () => {
  for (const size of [3, 5]) {
    using lab = new Lab(size);
    lab.world.pause(lab.worker("w0"), 60_000);
    lab.pass(59_900);
    lab.logged.length = 0;
    lab.pass(30_000);
    const ofAdmin = lab.logged.filter(({ who }) => who === "w0").map(({ event }) => event);
    assert.deepEqual(ofAdmin.filter((event) => ["peer_dead", "partitioned"].includes(event)), []);
    assert.equal(pending(lab.world), undefined);
  }
});

Deno.test("an admin that wakes up isolated stops leading as soon as it detects the partition", () => {
  for (const stop of ["pause", "sleep"] as const) {
    for (const size of [2, 3, 5]) {
      using lab = new Lab(size);
      lab.world[stop](lab.worker("w0"), 60_000);
      lab.pass(58_000);
      const others = lab.world.machines.map(({ peerId }) => peerId).filter((name) => name !== "w0");
      lab.world.trouble(between(["w0"], [...others, SERVER]), 60_000);
      lab.pass(2_000);
      lab.until(() => !lab.worker("w0").view.leads, 9_500);
      lab.pass(30_000);
      assert.equal(lab.admins("w0", "w1"), "(w0) w1", `${stop} of ${size}`);
    }
  }
});

Deno.test("an admin that resumes after its replacement takes the role back in one term", () => {
  for (const [size, pauseMs] of [[3, 9_000], [5, 20_000]] as const) {
    using lab = new Lab(size);
    lab.world.pause(lab.worker("w0"), pauseMs);
    lab.pass(pauseMs - 100);
    assert.equal(lab.leaders, "w1");
    const { term } = lab.worker("w1").view;
    lab.pass(10_000);
    assert.deepEqual([lab.leaders, lab.worker("w1").view.term], ["w0", term + 1]);
  }
});

Deno.test("an admin that must first reconnect takes the role back in one term too", () => {
  for (let seed = 1; seed <= 8; seed++) {
    using lab = new Lab(3, { seed });
    lab.world.pause(lab.worker("w0"), 70_000);
    lab.pass(69_900);
    const { term } = lab.worker("w1").view;
    lab.pass(15_000);
    assert.deepEqual([lab.leaders, lab.worker("w1").view.term], ["w0", term + 1], `seed ${seed}`);
  }
});
