/** Tests which side has a quorum when a room is partitioned or loses most of its workers. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { SERVER } from "../network/signal_server.ts";
import { withPlantedFault } from "../planted/planted_fault.ts";
import { PLANTED_IN_STORIES } from "../planted/planted_stories.ts";
import { pending } from "../referee/convergence.ts";
import type { NodeFactory } from "../world/surroundings.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

Deno.test("the minority of a split room is partitioned, the majority elects, and healing loses nothing", () => {
  using lab = new Lab(5);
  const few = ["w0", "w1"];
  const many = ["w2", "w3", "w4"];
  lab.world.trouble(between(few, [...many, SERVER]), 30_000);
  lab.until(() => lab.admins(...few, ...many) === "(w0) (w0) w2 w2 w2", 8_000);
  lab.worker("w0").work("busy", null);
  lab.worker("w3").work("maintenance", null);
  lab.pass(15_000);
  assert.equal(lab.admins(...few, ...many), "(w0) (w0) w2 w2 w2");
  lab.pass(10_000);
  lab.until(() => pending(lab.world) === undefined, 30_000);
  for (const { view } of lab.world.lives) {
    assert.equal(view.entries.get(lab.worker("w0").peerId)?.status, "busy");
    assert.equal(view.entries.get(lab.worker("w3").peerId)?.status, "maintenance");
  }
});

Deno.test("without the server neither half of an even split leads, and they merge afterwards", () => {
  using lab = new Lab(4);
  lab.world.serverDown(25_000);
  lab.pass(1_000);
  lab.world.trouble(between(["w0", "w3"], ["w1", "w2"]), 30_000);
  lab.pass(15_000);
  assert.ok(lab.world.lives.every(({ view }) => view.partitioned && !view.leads));
  lab.until(() => pending(lab.world) === undefined, 40_000);
});

/**
 * Splits four workers in half, and returns the leaders of each of the next ten seconds. Only the half
 * without w0 reaches the server.
 */
function leadersOfHalves(createNode?: NodeFactory): string[] {
  using lab = new Lab(4, { createNode });
  lab.world.trouble(between(["w0", "w1"], ["w2", "w3", SERVER]), 30_000);
  return Array.from({ length: 10 }, () => {
    lab.pass(1_000);
    return lab.leaders;
  });
}

Deno.test("the half that reaches the server leads, and the half with the old admin does not", () => {
  const leaders = leadersOfHalves();
  assert.equal(leaders.at(-1), "w2*");
  assert.ok(!leaders.includes("w0* w2*"), leaders.join(", "));
});

Deno.test("planted fault is found: a stale record of the server is a witness", async () => {
  await withPlantedFault([PLANTED_IN_STORIES.staleWitness], (createNode) => {
    const leaders = leadersOfHalves(createNode);
    assert.ok(leaders.includes("w0* w2*"), leaders.join(", "));
  });
});

Deno.test("planted fault is found: every partition has a quorum", async () => {
  await withPlantedFault([PLANTED_IN_STORIES.quorumOfAny], (createNode) => {
    assert.equal(leadersOfHalves(createNode).at(-1), "w0 w2");
  });
});

Deno.test("if both halves reach the server, the one with its admin leads", () => {
  using lab = new Lab(4);
  lab.world.trouble(between(["w0", "w1"], ["w2", "w3"]), 30_000);
  lab.pass(15_000);
  assert.equal(lab.admins("w0", "w1", "w2", "w3"), "w0 w0 (w0) (w0)");
});

Deno.test("a half that has silently lost the server does not assume that its claim was granted", () => {
  using lab = new Lab(10);
  const names = lab.world.machines.map(({ peerId }) => peerId);
  const half = names.slice(0, 5);
  const rest = names.slice(5);
  lab.world.trouble(between(rest, [...half, SERVER]), 60_000);
  lab.pass(12_000);
  assert.equal(lab.leaders, "w0*");
});

/**
 * Partitions a room just before or after w3 and w4 join on w0's side. Returns the leaders that have a
 * majority in each second of the partition.
 */
function leadersInCut(serverWith: string, afterMs: number, createNode?: NodeFactory): string[] {
  using lab = new Lab(3, { later: 2, createNode });
  const join = () => ["w3", "w4"].forEach((name) => lab.start(name));
  if (afterMs < 0) join();
  lab.pass(Math.max(0, -afterMs));
  const side = ["w0", "w3", "w4"];
  const others = ["w1", "w2"];
  (serverWith === "w0" ? side : others).push(SERVER);
  lab.world.trouble(between(side, others), 60_000);
  if (afterMs >= 0) {
    lab.pass(afterMs);
    join();
  }
  lab.pass(9_500);
  const leaders: string[] = [];
  for (let second = 0; second < 40; second++) {
    leaders.push(
      lab.leaders.split(" ").filter((name) => !name.endsWith("*")).join(" "),
    );
    lab.pass(1_000);
  }
  lab.pass(20_000);
  lab.until(() => pending(lab.world) === undefined, 40_000);
  return leaders;
}

Deno.test("newcomers known to only one side of a partition do not give that side a majority", () => {
  const starts = { w0: [-300, -50, 0, 300, 1_000, 2_000, 4_000], w1: [-50, 300] };
  for (const [serverWith, startsMs] of Object.entries(starts)) {
    for (const afterMs of startsMs) {
      const rivals = leadersInCut(serverWith, afterMs).filter((names) => names.includes(" "));
      assert.deepEqual(rivals, [], `joining after ${afterMs} ms, the server with ${serverWith}`);
    }
  }
});

Deno.test("planted fault is found: a newcomer counts as a voter at once", async () => {
  await withPlantedFault([PLANTED_IN_STORIES.instantVoter], (createNode) => {
    assert.ok(leadersInCut("w0", 300, createNode).includes("w0 w1"));
  });
});

Deno.test("a minority that reaches the server leaves the role to a majority that does too", () => {
  using lab = new Lab(5);
  lab.world.trouble(between(["w0", "w1"], ["w2", "w3", "w4"]), 200_000);
  lab.until(() => lab.admins("w0", "w1", "w2", "w3", "w4") === "(w0) (w0) w2 w2 w2", 10_000);
  const before = lab.world.server.admin;
  lab.pass(180_000);
  assert.deepEqual([lab.leaders, lab.world.server.admin], ["w2", before]);
  lab.until(() => pending(lab.world) === undefined, 50_000);
});

Deno.test("a majority that is cut off from the server keeps its admin, whom the server has fenced", () => {
  using lab = new Lab(5);
  lab.world.trouble(between(["w0", "w1", "w2"], ["w3", "w4", SERVER]), 200_000);
  lab.pass(10_000);
  assert.deepEqual([lab.leaders, lab.world.server.admin.peerId], ["w0 w3*", "w3"]);
  lab.pass(190_000);
  lab.until(() => pending(lab.world) === undefined, 30_000);
});

Deno.test("without the server, a room that loses its majority waits for the server or a worker", () => {
  using lab = new Lab(5);
  lab.world.serverDown(200_000);
  for (const name of ["w0", "w1", "w2"]) lab.worker(name).kill(true);
  lab.pass(199_000);
  assert.equal(lab.admins("w3", "w4"), "(w0) (w0)");
  lab.until(() => lab.admins("w3", "w4") === "w3 w3", 10_000);
});

Deno.test("survivors depend on the server for a minute, and are then a majority themselves", () => {
  for (const [afterMs, admins] of [[55_000, "(w3) (w3)"], [65_000, "w3 w3"]] as const) {
    using lab = new Lab(5);
    for (const name of ["w0", "w1", "w2"]) lab.worker(name).kill();
    lab.pass(afterMs);
    lab.world.serverDown(60_000);
    lab.pass(30_000);
    assert.equal(lab.admins("w3", "w4"), admins);
  }
});

Deno.test("a survivor that cannot reach the server leaves the role to one that can", () => {
  using lab = new Lab(5);
  lab.world.trouble(between(["w3"], [SERVER]), 60_000);
  for (const name of ["w0", "w1", "w2"]) lab.worker(name).kill();
  lab.until(() => lab.leaders === "w4*", 8_000);
});
