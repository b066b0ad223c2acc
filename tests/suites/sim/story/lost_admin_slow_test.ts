/** Tests which worker replaces a lost admin, and how quickly. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { pending } from "../referee/convergence.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

Deno.test("an admin that says goodbye is replaced within 0.2 s", () => {
  using lab = new Lab(3);
  lab.worker("w0").stop();
  lab.until(() => lab.admins("w1", "w2") === "w1 w1", 200);
});

Deno.test("an admin that is killed is replaced within 2.5 s, and one that loses power within 6 s", () => {
  for (const [silently, limitMs] of [[false, 2_500], [true, 6_000]] as const) {
    using lab = new Lab(3);
    lab.worker("w0").kill(silently);
    lab.until(() => lab.admins("w1", "w2") === "w1 w1", limitMs);
    lab.until(() => lab.world.server.admin.peerId === "w1", 100);
  }
});

/** The ways to lose a worker, and the time allowed until the server names a new admin. */
const LOSSES = {
  killed: [(lab: Lab, name: string) => lab.worker(name).kill(), 2_500],
  "without power": [(lab: Lab, name: string) => lab.worker(name).kill(true), 9_000],
  frozen: [(lab: Lab, name: string) => lab.world.pause(lab.worker(name), 60_000), 9_000],
} as const;

for (const [how, [lose, limitMs]] of Object.entries(LOSSES)) {
  Deno.test(`with any number of workers ${how}, a survivor leads within ${limitMs} ms`, () => {
    for (const size of [2, 3, 4, 5]) {
      for (let lost = 1; lost < size; lost++) {
        using lab = new Lab(size);
        const names = lab.world.machines.map(({ peerId }) => peerId);
        // Lose them at different moments between two heartbeats.
        lab.pass(230 * (size + lost));
        for (const name of names.slice(0, lost)) lose(lab, name);
        const [best, ...others] = names.slice(lost).map((name) => lab.worker(name));
        lab.until(
          () =>
            lab.world.server.admin.peerId === best?.peerId && best.view.leads &&
            others.every(({ view }) => view.admin === best.peerId && !view.partitioned),
          limitMs,
        );
      }
    }
  });
}

Deno.test("a frozen admin of two is deposed, and leads again in a later term when it resumes", () => {
  using lab = new Lab(2);
  lab.world.pause(lab.worker("w0"), 20_000);
  lab.pass(19_000);
  const { peerId, term } = lab.world.server.admin;
  assert.equal(peerId, "w1");
  lab.until(() => pending(lab.world) === undefined, 15_000);
  assert.ok(lab.world.server.admin.term > term);
});

Deno.test("a worker that is cut off for good does not depose an admin that stalls for 4 s", () => {
  using lab = new Lab(2);
  lab.world.trouble(between(["w0"], ["w1"]), 600_000);
  lab.pass(20_000);
  const before = lab.world.server.admin;
  for (let stall = 0; stall < 10; stall++) {
    lab.world.pause(lab.worker("w0"), 4_000);
    lab.pass(7_300);
  }
  assert.deepEqual(lab.world.server.admin, before);
  assert.equal(lab.leaders, "w0*");
});

Deno.test("a worker that has just joined replaces a killed admin as fast as any other", () => {
  using lab = new Lab(1, { later: 1 });
  lab.start("w1");
  lab.until(() => lab.admins("w1") === "w0", 1_000);
  lab.pass(300);
  lab.worker("w0").kill();
  lab.until(() => lab.worker("w1").view.leads, 2_500);
});

Deno.test("a server restart causes no election and no death", () => {
  using lab = new Lab(3);
  lab.world.serverDown(20_000);
  lab.pass(10_000);
  assert.equal(lab.admins("w0", "w1", "w2"), "w0 w0 w0");
  lab.until(() => lab.world.server.admin.peerId === "w0", 20_000);
  assert.deepEqual([lab.events("admin_elected"), lab.events("peer_dead")], [[], []]);
});
