/** Tests behavior that needs a whole mesh node. */

import assert from "node:assert/strict";
import { RoomState } from "../../lib/mesh/replica/room_state.ts";
import type { Effect } from "../../lib/mesh/step/effect.ts";
import type { SignedChange } from "../../lib/protocol/link/mesh_message.ts";
import { requestIdSchema } from "../../lib/protocol/name/name.ts";
import { automergeReady } from "../suites/sim/base/automerge.ts";
import { createStandInSigner } from "../suites/sim/base/stand_in_signer.ts";
import { WireCheck } from "../suites/sim/network/wire_check.ts";
import { link, metadataOf, peer, room } from "./peers.ts";
import { LoneNode } from "./lone_node.ts";

await automergeReady();

/** Returns `known` plus an entry that another incarnation of w1 wrote after merging it. */
function writtenByLife(incarnation: number, known: readonly SignedChange[]): SignedChange[] {
  const peerId = peer("w1");
  const signer = createStandInSigner(peerId);
  const other = RoomState.create({ roomId: room(), peerId, incarnation, signer });
  try {
    other.merge(known);
    const entry = { peer_id: peerId, incarnation, status: "busy", current_job: null } as const;
    const change = other.update({ ...entry, metadata: metadataOf(8_000) });
    assert.ok(change);
    return [...known, change];
  } finally {
    other.dispose();
  }
}

Deno.test("a node whose entry a later incarnation has replaced drops its links and stands down once", () => {
  using subject = new LoneNode();
  subject.meets("w2");
  const changes = writtenByLife(9, subject.changes);
  const effects = subject.hears("w2", { type: "state_broadcast", changes });
  assert.deepEqual(effects.map(({ type }) => type), ["drop", "stand_down"]);
  const [, last] = effects;
  assert.match(
    last?.type === "stand_down" ? last.message : "",
    /^Another process is also running as w1 \(this is instance 5\): instance 9 .*\. Stop one of them/,
  );
  assert.ok(subject.view.superseded);
  assert.deepEqual(subject.take({ type: "stopping" }), []);
  assert.deepEqual(subject.meets("w3").map(({ type }) => type), ["drop"]);
});

Deno.test("a node does not stand down for gossip, an earlier incarnation or one that may have exited", () => {
  using subject = new LoneNode();
  subject.meets("w2");
  const says = (incarnation: number, known: readonly SignedChange[]) =>
    subject.hears("w2", { type: "state_broadcast", changes: writtenByLife(incarnation, known) });
  subject.beats("w2", {
    heard: [{ peer_id: peer("w1"), incarnation: 9, direct: true }],
  });
  const [first] = subject.changes;
  assert.ok(first);
  // Incarnation 9 wrote without having read this incarnation's entry, so it may have exited.
  says(9, []);
  says(4, [first]);
  assert.ok(!subject.view.superseded);
  assert.equal(subject.view.entries.get(peer("w1"))?.incarnation, 5);
});

Deno.test("a node that the server replaced by another process stands down", () => {
  using subject = new LoneNode();
  subject.meets("w2");
  const effects = subject.take({ type: "replaced" });
  assert.deepEqual(effects.map(({ type }) => type), ["drop", "stand_down"]);
  assert.deepEqual(subject.take({ type: "replaced" }), []);
});

Deno.test("a partitioned node rejoins only on a report that lists it as cut off", () => {
  using subject = new LoneNode();
  const w2Leads = { admin_peer_id: peer("w2"), term: 1, agreed_term: 1 };
  const others = ["w2", "w3", "w4", "w5"];
  for (const name of others) subject.meets(name);
  for (const name of others) subject.beats(name, w2Leads);
  assert.equal(subject.view.admin, "w2");
  for (const name of others) subject.loses(name);
  subject.pass(6);
  assert.ok(subject.view.partitioned, "one of five");
  subject.meets("w2");
  const agreed = [peer("w1"), peer("w2")];
  subject.beats("w2", { ...w2Leads, agreed });
  assert.ok(subject.view.partitioned, "said before w2 could know");
  subject.beats("w2", { ...w2Leads, agreed, cut_off: [peer("w1")] });
  assert.ok(!subject.view.partitioned, "the room went on as one of two");
});

Deno.test("a gossiped later incarnation takes over only once the link to the current one closes", () => {
  using subject = new LoneNode();
  subject.meets("w2");
  subject.meets("w3");
  const peer_id = peer("w3");
  const later = { peer_id, incarnation: 9, metadata: metadataOf(80_000) };
  const effects = subject.hears("w2", { type: "mesh_peer_joined", peer: later });
  const sent = effects.flatMap((effect) => effect.type === "send" ? [effect.message.type] : []);
  assert.ok(sent.includes("probe"), "it is asked");
  assert.ok(!effects.some(({ type }) => type === "drop"));
  assert.equal(subject.view.liveness.get(peer_id), "suspect");
  subject.hears("w3", { type: "probe_ack", request_id: requestIdSchema.parse("probe-1") });
  assert.equal(subject.view.liveness.get(peer_id), "alive");
  subject.loses("w3");
  assert.equal(subject.view.liveness.get(peer_id), "unknown", "the later life, not yet met");
});

Deno.test("a full membership table evicts a worker that was never heard for one that connects", () => {
  using subject = new LoneNode();
  subject.meets("w2");
  const peers = Array.from({ length: 64 }, (_, index) => ({
    peer_id: peer(`x${index}`),
    incarnation: 1,
    metadata: metadataOf(1),
  }));
  subject.hears("w2", { type: "mesh_peer_list", peer_ids: [], peer_metadata: {}, peers });
  assert.equal(subject.view.liveness.size, 64);
  const [first] = subject.view.liveness.keys();
  subject.meets("w3");
  const { liveness, retries } = subject.view;
  assert.deepEqual([liveness.size, liveness.get(peer("w3"))], [64, "alive"]);
  assert.equal(first, "w2");
  assert.ok(!liveness.has(peer("x0")) && !retries.has(peer("x0")));
});

Deno.test("an announced worker that never connects counts as absent after the server is lost", () => {
  const subject = new LoneNode();
  subject.enters(true, []);
  assert.equal(subject.view.leads, true);
  const newcomer = { peer_id: peer("w3"), role: "worker", incarnation: 1 } as const;
  const announced = { ...newcomer, metadata: metadataOf(80_000), is_admin: false };
  subject.take({ type: "server_said", message: { type: "peer_joined", peer: announced } });
  subject.take({ type: "server_lost" });
  subject.pass(5);
  assert.equal(subject.view.leads, true, "it may still come");
  subject.pass(1);
  assert.deepEqual([subject.view.leads, subject.view.partitioned], [false, true]);
});

Deno.test("a client whose link has closed is not redialled", () => {
  using subject = new LoneNode();
  const opened = { linkId: link("l1"), peerId: peer("x1"), incarnation: 1 } as const;
  subject.take({ type: "link_opened", role: "client", metadata: metadataOf(0), ...opened });
  subject.loses("x1", "l1");
  assert.equal(subject.view.retries.size, 0);
});

Deno.test("both refusals of a claim update the node to the server's term", () => {
  for (const code of ["STALE_TERM", "TERM_TOO_FAR"] as const) {
    using subject = new LoneNode();
    const message = { type: "error", code, message: "no", term: 7, admin_peer_id: null } as const;
    subject.take({ type: "server_said", message });
    assert.equal(subject.view.term, 7, code);
  }
});

Deno.test("large changes reach a late joiner in messages within the link's size limit", () => {
  const peerId = peer("w3");
  const author = { roomId: room(), peerId, incarnation: 1, signer: createStandInSigner(peerId) };
  const talkative = RoomState.create(author);
  const late = RoomState.create({ ...author, peerId: peer("w2") });
  using subject = new LoneNode();
  try {
    subject.meets("w2");
    for (let index = 0; index < 30; index++) {
      // This exceeds the metadata limit, which a modified worker could ignore.
      const properties = { long: String(index).padEnd(28_000, "x") };
      const entry = { peer_id: peerId, incarnation: 1, status: "busy", current_job: null } as const;
      const change = talkative.update({ ...entry, metadata: { tags: [], properties } });
      assert.ok(change);
      subject.hears("w2", { type: "state_broadcast", changes: [change] });
    }
    const wire = new WireCheck();
    const counts: number[] = [];
    for (let isMore = true; isMore;) {
      const answer = subject.answer(late.held);
      assert.ok(answer.changes.length > 0);
      wire.mesh(answer);
      late.merge(answer.changes);
      counts.push(answer.changes.length);
      isMore = answer.more === true;
    }
    assert.deepEqual(late.heads, subject.view.heads);
    assert.ok(counts.length > 1, "one message cannot hold them");
  } finally {
    talkative.dispose();
    late.dispose();
  }
});

Deno.test("a nearly full room is warned about once per additional worker", () => {
  using subject = new LoneNode();
  const seven = Array.from({ length: 7 }, (_, index) => `a${index}`);
  assert.deepEqual(logged("room_nearly_full", subject.enters(true, seven.slice(1))), []);
  assert.deepEqual(logged("room_nearly_full", subject.enters(true, seven)), ["warning"]);
  assert.deepEqual(logged("room_nearly_full", subject.enters(true, seven)), []);
});

Deno.test("dial retries are logged, with one warning after the longest timeout has failed", () => {
  using subject = new LoneNode();
  let effects = subject.enters(true, ["w2"]);
  const told: string[][] = [];
  for (let attempt = 0; attempt < 5; attempt++) {
    const dial = effects.find((effect) => effect.type === "dial");
    assert.ok(dial);
    told.push(logged("dial_retry", effects));
    const { linkId, peerId } = dial;
    subject.take({ type: "link_closed", linkId, peerId, reason: "a test" });
    effects = subject.pass(15).filter(({ type }) => type === "dial" || type === "log");
  }
  assert.deepEqual(told, [[], ["debug"], ["debug"], ["warning"], ["debug"]]);
});

/** Returns the level of each log entry for `event`. */
function logged(event: string, effects: readonly Effect[]): string[] {
  return effects.flatMap((effect) =>
    effect.type === "log" && effect.fields["event"] === event ? [effect.level] : []
  );
}

Deno.test("a field omitted from a heartbeat keeps its last value on that link, but not on a new one", () => {
  using subject = new LoneNode();
  const dropped = () =>
    Array.from({ length: 6 }, () => [
      ...subject.pass(1),
      ...subject.hears("w2", { type: "heartbeat", ages: [0] }),
    ]).flat().flatMap((effect) => effect.type === "drop" ? [effect.reason] : []);
  subject.meets("w2");
  subject.beats("w2", {});
  assert.deepEqual(dropped(), [], "it hears us, as it said at first");
  subject.loses("w2");
  subject.meets("w2");
  const [reason] = dropped();
  assert.equal(
    reason,
    "The connection works in one direction only: the worker is not receiving messages",
  );
});
