/** Tests the limits of what one lying member can do while the others can reach each other. */

import assert from "node:assert/strict";
import { SeededRandom } from "../../../../lib/base/random.ts";
import { TERM_JUMP_MAX } from "../../../../lib/protocol/signal/signal_message.ts";
import { automergeReady } from "../base/automerge.ts";
import { withPlantedFault } from "../planted/planted_fault.ts";
import { PLANTED_IN_STORIES } from "../planted/planted_stories.ts";
import { pending } from "../referee/convergence.ts";
import { drawMalice } from "../trouble/malice.ts";
import { recover } from "../trouble/recovery.ts";
import type { NodeFactory } from "../world/surroundings.ts";
import { World } from "../world/world.ts";
import { Lab } from "./story_lab.ts";

await automergeReady();

Deno.test("a lying member cannot cause a second admin, a false death or a false status", () => {
  for (let seed = 1; seed <= 2; seed++) {
    const random = new SeededRandom(seed);
    const events: string[] = [];
    const world = new World({
      seed,
      gpuMemoryMb: [80_000, 72_000, 64_000, 56_000, 8_000],
      watcher: {
        stepped: (life, _input, effects) => {
          for (const effect of effects) {
            if (effect.type !== "log") continue;
            const { event, peer_id } = effect.fields;
            const isOfHonest = life.name !== "w4" && peer_id !== "w4";
            if (isOfHonest && (event === "peer_dead" || event === "link_closed")) {
              events.push(`${life.name}: ${event} of ${peer_id}`);
            }
          }
        },
      },
    });
    const pass = (durationMs: number) => world.timeline.run(world.timeline.now + durationMs);
    world.startAll();
    pass(5_000);
    assert.equal(pending(world), undefined);
    const liar = world.worker("w4");
    const honest = world.lives.filter((life) => life !== liar);
    const busy = world.worker("w1");
    busy.work("busy", null);
    for (let lie = 0; lie < 150; lie++) {
      for (const { linkId, peerId } of world.links.endsOf(liar)) {
        const victim = honest.find((life) => life.peerId === peerId);
        const third = honest[lie % honest.length];
        if (victim === undefined || third === undefined) continue;
        const message = drawMalice({
          roomId: world.roomId,
          liar: liar.peerId,
          victim: victim.peerId,
          victimLife: victim.incarnation,
          third: third.peerId,
          thirdLife: third.incarnation,
          term: liar.view.term,
          random,
        });
        world.links.send(liar, linkId, world.wire.mesh(message));
      }
      pass(100);
      const leaders = honest.filter(({ view }) => view.leads).map(({ name }) => name);
      assert.ok(leaders.join() === "" || leaders.join() === "w0", `${leaders} lead`);
    }
    assert.deepEqual(events, [], `seed ${seed}`);
    for (const { name, view } of honest) {
      assert.equal(view.entries.get(busy.peerId)?.status, "busy", name);
      for (const other of honest) {
        if (other.name === name) continue;
        assert.ok(view.links.includes(other.peerId), `${name} has no link to ${other.name}`);
      }
    }
    const deadline = world.timeline.now + 100_000;
    while (pending(world) !== undefined && world.timeline.now < deadline) pass(1_000);
    assert.equal(pending(world), undefined);
    world.dispose();
  }
});

Deno.test("a false claim of a later term makes the others depend on the server until it is retracted", () => {
  using lab = new Lab(3);
  const { world } = lab;
  const liar = lab.worker("w2");
  const term = liar.view.term + 1;
  const lie = { ages: [0, 0], term, agreed_term: term, partitioned: true };
  for (const { linkId } of world.links.endsOf(liar)) {
    world.links.send(liar, linkId, world.wire.mesh({ type: "heartbeat", ...lie }));
    liar.falseReports.note(linkId);
  }
  lab.pass(20_000);
  assert.equal(lab.leaders, "w0*");
  assert.ok(recover(world, new SeededRandom(1)) < 5_000);
  assert.equal(lab.admins("w0", "w1", "w2"), "w0 w0 w0");
});

/** Returns the honest admin's term after a member has raised it in steps that each look plausible. */
function termAfterFalseSteps(createNode?: NodeFactory): number {
  using lab = new Lab(3, { createNode });
  const { world } = lab;
  for (let step = 1; step <= 3; step++) {
    const lie = { ages: [0, 0], term: step * TERM_JUMP_MAX };
    for (const { linkId } of world.links.endsOf(lab.worker("w2"))) {
      world.links.send(lab.worker("w2"), linkId, world.wire.mesh({ type: "heartbeat", ...lie }));
    }
  }
  lab.pass(1_000);
  return lab.worker("w0").view.term;
}

Deno.test("a member cannot raise the term beyond what the server would grant", () => {
  assert.ok(termAfterFalseSteps() < TERM_JUMP_MAX);
});

Deno.test("planted fault is found: a term is bounded by the last that was heard", async () => {
  await withPlantedFault([PLANTED_IN_STORIES.unboundedTerm], (createNode) => {
    assert.ok(termAfterFalseSteps(createNode) >= TERM_JUMP_MAX);
  });
});
