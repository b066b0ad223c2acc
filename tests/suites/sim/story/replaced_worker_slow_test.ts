/**
 * Tests rooms whose workers are replaced, as on a cluster: what recovers automatically, and what
 * needs `room forget`.
 */

import assert from "node:assert/strict";
import type { PeerId } from "../../../../lib/base/id.ts";
import { KNOWN_WORKERS_MAX } from "../../../../lib/base/limits.ts";
import { peer } from "../../../mesh/peers.ts";
import { automergeReady } from "../base/automerge.ts";
import { pending } from "../referee/convergence.ts";
import { JobReferee } from "../referee/job_referee.ts";
import { World } from "../world/world.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

/** Returns a room in which two of three workers lost power permanently, and two new ones joined. */
function replaced(): Lab {
  const lab = new Lab(3, { later: 2 });
  for (const name of ["w0", "w1"]) lab.worker(name).kill(true);
  lab.pass(20_000);
  for (const name of ["w3", "w4"]) lab.start(name);
  lab.until(() => lab.admins("w2", "w3", "w4") === "w2 w2 w2", 3_000);
  return lab;
}

/** Returns that room after it has lost the server too. */
function replacedWithoutServer(): Lab {
  const lab = replaced();
  lab.pass(5_000);
  lab.world.serverDown(600_000);
  lab.pass(60_000);
  assert.equal(lab.admins("w2", "w3", "w4"), "(w2) (w2) (w2)");
  return lab;
}

Deno.test("a room whose majority is replaced converges by itself", () => {
  using lab = replaced();
  lab.until(() => pending(lab.world) === undefined, 60_000);
});

Deno.test("without the server, that room elects an admin after `room forget`", () => {
  using lab = replacedWithoutServer();
  const gone = ["w0", "w1"].map((name) => lab.worker(name).peerId);
  // One worker is told, and passes it on.
  lab.worker("w3").take({ type: "forget_asked", peerIds: gone });
  lab.until(() => lab.admins("w2", "w3", "w4") === "w2 w2 w2", 5_000);
  assert.deepEqual(lab.events("forgotten").toSorted(), ["w2", "w3", "w4"]);
});

Deno.test("`room forget` reaches a worker that has no link to the one that received it", () => {
  using lab = replacedWithoutServer();
  lab.world.trouble(between(["w2"], ["w4"]), 600_000);
  lab.until(() => lab.worker("w2").view.links.length === 1, 15_000);
  const gone = ["w0", "w1"].map((name) => lab.worker(name).peerId);
  lab.worker("w2").take({ type: "forget_asked", peerIds: gone });
  lab.until(() => lab.admins("w2", "w3", "w4") === "w2 w2 w2", 15_000);
});

Deno.test("`room forget` does not remove a live worker", () => {
  using lab = new Lab(3);
  const living = ["w0", "w1", "w2"].map((name) => lab.worker(name).peerId);
  for (const name of ["w0", "w1"]) {
    lab.worker(name).take({ type: "forget_asked", peerIds: living });
  }
  lab.pass(10_000);
  assert.deepEqual([lab.events("forgotten"), lab.events("admin_elected")], [[], []]);
  assert.equal(pending(lab.world), undefined);
});

Deno.test("forgetting many invented workers causes only a few extra messages", () => {
  using lab = new Lab(5);
  const messages = () => lab.world.wire.totals.messages;
  const quiet = messages();
  lab.pass(10_000);
  const usual = messages() - quiet;
  const invented = (set: string) =>
    Array.from({ length: KNOWN_WORKERS_MAX }, (_, index) => peer(`${set}${index}`));
  for (const set of ["a", "b", "c"]) {
    lab.worker("w0").take({ type: "forget_asked", peerIds: invented(set) });
  }
  const before = messages();
  lab.pass(10_000);
  const more = messages() - before - usual;
  assert.ok(more <= 3 * 4, `${more} messages more than usual`);
});

Deno.test("a worker that was wrongly forgotten rejoins when it is reachable", () => {
  using lab = new Lab(3);
  lab.world.trouble(between(["w0"], ["w1", "w2"]), 60_000);
  lab.pass(20_000);
  const away: PeerId = lab.worker("w0").peerId;
  lab.worker("w1").take({ type: "forget_asked", peerIds: away === undefined ? [] : [away] });
  lab.pass(40_000);
  lab.until(() => pending(lab.world) === undefined, 60_000);
});

Deno.test("partitioned workers still run queued jobs", () => {
  const referee: JobReferee = new JobReferee(() => world.timeline.now);
  const world: World = new World({
    seed: 5,
    gpuMemoryMb: [80_000, 80_000, 80_000, 80_000, 80_000],
    queuers: 4,
    jobWatcher: referee,
  });
  try {
    world.startAll();
    world.timeline.run(10_000);
    // The majority keeps the server and the admin role, but no client can reach it.
    const clients = world.queuers.map(({ name }) => name);
    world.trouble(between(["w0", "w1", "w2"], ["w3", "w4", ...clients]), 600_000);
    world.timeline.run(100_000);
    const before = referee.tally.heardOut;
    world.timeline.run(280_000);
    assert.ok(["w3", "w4"].every((name) => world.worker(name).view.partitioned));
    assert.ok(
      referee.tally.heardOut > before + 10,
      `${referee.tally.heardOut - before} jobs ended`,
    );
  } finally {
    world.dispose();
  }
});
