/** Tests that a room keeps working when some of its workers cannot reach each other. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { SERVER } from "../network/signal_server.ts";
import { pending } from "../referee/convergence.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

Deno.test("two workers that cannot reach each other agree on one admin through a third", () => {
  using lab = new Lab(3);
  lab.world.trouble(between(["w0"], ["w2"]), 120_000);
  lab.pass(40_000);
  assert.deepEqual(lab.worker("w2").view.links, ["w1"], "the link is given up");
  assert.equal(lab.admins("w0", "w1", "w2"), "w0 w0 w0");
  assert.deepEqual(lab.events("peer_dead"), []);
  lab.worker("w2").work("busy", null);
  lab.until(
    () => lab.worker("w0").view.entries.get(lab.worker("w2").peerId)?.status === "busy",
    3_000,
  );
});

Deno.test("a newcomer that cannot reach the admin still follows it", () => {
  using lab = new Lab(3);
  const newcomer = lab.worker("w2");
  newcomer.kill();
  lab.pass(10_000);
  lab.world.trouble(between(["w0"], ["w2"]), 120_000);
  lab.world.startAll();
  lab.until(() => lab.admins("w2") === "w0", 15_000);
  lab.pass(20_000);
  assert.equal(lab.admins("w0", "w1", "w2"), "w0 w0 w0");
});

Deno.test("a link that is cut is replaced without a death, in a room of two as in one of five", () => {
  for (const size of [2, 5]) {
    using lab = new Lab(size);
    const [end] = lab.world.links.endsOf(lab.worker("w0"));
    assert.ok(end);
    lab.world.links.drop(end.user, end.linkId, "A story cut it");
    lab.pass(10);
    lab.until(() => pending(lab.world) === undefined, 5_000);
    assert.deepEqual(lab.events("peer_dead"), []);
  }
});

Deno.test("a room has not converged while its admin trusts a socket that a firewall has forgotten", () => {
  using lab = new Lab(2);
  lab.world.forget((one, other) => one === "w0" && other === SERVER);
  lab.pass(1_000);
  assert.equal(pending(lab.world), "w0 has no working socket");
  lab.until(() => pending(lab.world) === undefined, 25_000);
});

Deno.test("a one-way link is closed on both sides", () => {
  using lab = new Lab(2);
  lab.world.trouble({ blocks: (from, to) => from === "w0" && to === "w1" }, 60_000);
  lab.until(
    () => lab.world.lives.every(({ view }) => view.links.length === 0),
    10_000,
  );
  lab.pass(60_000);
  lab.until(() => pending(lab.world) === undefined, 15_000);
});

Deno.test("a one-way link is closed on both sides even if other workers reach both", () => {
  for (const [speaker, listener] of [["w1", "w2"], ["w2", "w1"]] as const) {
    using lab = new Lab(4);
    lab.world.trouble({ blocks: (from, to) => from === speaker && to === listener }, 60_000);
    const isLinked = (name: string, to: string) =>
      lab.worker(name).view.links.some((peerId) => peerId === to);
    lab.until(() => !isLinked(speaker, listener) && !isLinked(listener, speaker), 9_000);
    lab.pass(30_000);
    assert.deepEqual(lab.events("peer_dead"), [], "others hear both");
    lab.pass(30_000);
    lab.until(() => pending(lab.world) === undefined, 15_000);
  }
});
