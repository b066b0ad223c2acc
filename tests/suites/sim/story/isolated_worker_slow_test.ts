/**
 * Tests that a room elects an admin although one worker reaches only the server, as behind a
 * firewall that blocks UDP.
 */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { withPlantedFault } from "../planted/planted_fault.ts";
import { PLANTED_IN_STORIES } from "../planted/planted_stories.ts";
import type { NodeFactory } from "../world/surroundings.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

/** Longer than any of these tests. */
const ALWAYS_MS = 3_600_000;

Deno.test("if the room's first worker is unreachable, the others elect an admin", () => {
  for (const others of [2, 3, 6]) {
    using lab = new Lab(1, { later: others });
    const names = Array.from({ length: others }, (_, index) => `w${index + 1}`);
    lab.world.trouble(between(["w0"], names), ALWAYS_MS);
    for (const name of names) {
      lab.start(name);
      lab.pass(500);
    }
    const led = names.map(() => "w1").join(" ");
    lab.until(() => lab.admins(...names) === led, 20_000);
    lab.pass(120_000);
    assert.equal(lab.admins("w0", ...names), `(w0) ${led}`);
    assert.equal(lab.world.server.admin.peerId, "w1");
  }
});

Deno.test("workers that join an unreachable first worker minutes apart elect an admin", () => {
  using lab = new Lab(1, { later: 3 });
  lab.world.trouble(between(["w0"], ["w1", "w2", "w3"]), ALWAYS_MS);
  lab.start("w1");
  lab.pass(120_000);
  // The server breaks the tie between two workers that cannot reach each other.
  assert.equal(lab.admins("w0", "w1"), "w0 (-)");
  lab.start("w2");
  lab.until(() => lab.admins("w1", "w2") === "w1 w1", 20_000);
  lab.start("w3");
  lab.until(() => lab.admins("w1", "w2", "w3") === "w1 w1 w1", 5_000);
  // w0 becomes reachable.
  lab.world.mend();
  lab.until(() => lab.admins("w0", "w1", "w2", "w3") === "w0 w0 w0 w0", 60_000);
});

/** Returns who leads after the admin of a room with an unreachable newcomer is killed. */
function successor(createNode?: NodeFactory): string {
  using lab = new Lab(3, { later: 1, createNode });
  lab.world.trouble(between(["w3"], ["w0", "w1", "w2"]), ALWAYS_MS);
  lab.start("w3");
  lab.pass(60_000);
  assert.equal(lab.admins("w0", "w1", "w2", "w3"), "w0 w0 w0 (-)");
  lab.worker("w0").kill();
  lab.pass(5_000);
  return lab.leaders;
}

Deno.test("an unreachable newcomer does not disturb the room's admin or its succession", () => {
  assert.equal(successor(), "w1*");
});

Deno.test("planted fault is found: an outnumbered worker claims a vacancy at once", async () => {
  await withPlantedFault(
    [PLANTED_IN_STORIES.hastyClaim],
    (createNode) => assert.equal(successor(createNode), "w3*"),
  );
});

Deno.test("newcomers that cannot reach a room do not take the role from an admin that answers", () => {
  using lab = new Lab(3, { later: 2 });
  lab.world.trouble(between(["w0", "w1", "w2"], ["w3", "w4"]), ALWAYS_MS);
  for (const name of ["w3", "w4"]) lab.start(name);
  lab.pass(90_000);
  assert.deepEqual([lab.leaders, lab.events("admin_elected")], ["w0", []]);
});
