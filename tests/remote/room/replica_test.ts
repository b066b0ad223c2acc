/** Tests how a client's replica applies changes and reports, rejects forgeries, and goes stale. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { Replica, REPLICA_SILENCE_MS } from "../../../lib/remote/room/replica.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import type { WatchReport } from "../../../lib/protocol/link/watch_message.ts";
import type { WorkerStatus } from "../../../lib/protocol/worker/worker.ts";
import { metadataOf, peer, room } from "../../mesh/peers.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { createStandInSigner } from "../../suites/sim/base/stand_in_signer.ts";

await automergeReady();

const BEGUN = 1_000_000;

function authorOf(name: string) {
  const peerId = peer(name);
  return { roomId: room(), peerId, incarnation: 1, signer: createStandInSigner(peerId) };
}

/** A worker that writes its own entry. */
function writer(name: string, gpuMemoryMb: number) {
  const author = authorOf(name);
  const state = RoomState.create(author);
  const write = (status: WorkerStatus): SignedChange => {
    const change = state.update({
      peer_id: author.peerId,
      incarnation: author.incarnation,
      status,
      current_job: null,
      metadata: metadataOf(gpuMemoryMb),
    });
    assert.ok(change);
    return change;
  };
  return { state, write, [Symbol.dispose]: () => state.dispose() };
}

function replica() {
  const shown = new Replica(authorOf("laptop"), instant(BEGUN));
  return { shown, [Symbol.dispose]: () => shown.dispose() };
}

function report(heads: readonly string[], rest: Partial<WatchReport> = {}): WatchReport {
  return {
    type: "watch_report",
    heads: [...heads],
    admin_peer_id: peer("w2"),
    term: 3,
    stale: false,
    stale_ms: 0,
    lives: [
      { peer_id: peer("w1"), alive: true, last_heard_ms: 0 },
      { peer_id: peer("w2"), alive: true, last_heard_ms: 250 },
    ],
    ...rest,
  };
}

Deno.test("a replica shows what the stream of changes and reports says", () => {
  using one = writer("w1", 8_000);
  using two = writer("w2", 24_000);
  using laptop = replica();
  const { shown } = laptop;
  const stream = [one.write("available"), two.write("available"), one.write("busy")];
  one.state.merge(stream);
  assert.ok(!shown.isCaughtUp, "before anything was said");
  for (const change of stream.slice(0, 2)) shown.merge([change]);
  shown.onReport(report(one.state.heads), instant(BEGUN));
  assert.ok(!shown.isCaughtUp, "a change that the report speaks of is missing");
  shown.merge(stream);
  assert.ok(shown.isCaughtUp);
  assert.deepEqual(shown.heads, one.state.heads);
  const list = shown.list({}, instant(BEGUN + 500));
  assert.deepEqual(
    list.workers.map((view) =>
      `${view.peer_id} ${view.status} ${view.is_admin} ${view.alive} ${view.last_heard_ms}`
    ),
    ["w2 available true true 750", "w1 busy false true 500"],
  );
  const { total_count, admin_peer_id, term, stale, stale_ms } = list;
  assert.deepEqual([total_count, admin_peer_id, term, stale, stale_ms], [2, "w2", 3, false, 0]);
  assert.deepEqual(
    shown.list({ status: "busy" }, instant(BEGUN)).workers.map((view) => view.peer_id),
    [
      "w1",
    ],
  );

  shown.merge([two.write("left")]);
  assert.deepEqual(shown.list({}, instant(BEGUN)).workers.map((view) => view.peer_id), ["w1"]);
});

Deno.test("a worker that no report mentions is not listed", () => {
  using three = writer("w3", 8_000);
  using laptop = replica();
  laptop.shown.merge([three.write("available")]);
  laptop.shown.onReport(report(three.state.heads), instant(BEGUN));
  const { workers, total_count } = laptop.shown.list({}, instant(BEGUN));
  assert.deepEqual([workers, total_count], [[], 0]);
});

Deno.test("forged changes are refused and leave the replica unchanged", () => {
  using one = writer("w1", 8_000);
  using evil = writer("evil", 99_000);
  using laptop = replica();
  const { shown } = laptop;
  shown.merge([one.write("available")]);
  shown.onReport(report(one.state.heads), instant(BEGUN));
  const before = shown.list({}, instant(BEGUN));
  const later = one.write("busy");
  const own = evil.write("available");
  const table: [what: string, change: SignedChange, reason: RegExp][] = [
    ["in another's name", { ...own, author: peer("w1") }, /signature/],
    ["with another's key", { ...later, public_key: "mine" }, /signature/],
    ["signed for something else", { ...later, signature: own.signature }, /signature/],
    ["of another life", { ...later, incarnation: 2 }, /actor/],
    ["senseless bytes", { ...later, change: "AAAA" }, /signature/],
  ];
  for (const [what, change, reason] of table) {
    const { applied, refused } = shown.merge([change]);
    assert.deepEqual(applied, [], what);
    assert.match(refused.join(), reason, what);
    assert.deepEqual(shown.list({}, instant(BEGUN)), before, what);
  }
  assert.deepEqual(shown.merge([later]).refused, []);
  assert.equal(shown.list({}, instant(BEGUN)).workers[0]?.status, "busy");
});

Deno.test("every answer says whether it is stale, and for how long", () => {
  const silence = REPLICA_SILENCE_MS;
  const table: [
    what: string,
    told: Partial<WatchReport> | undefined,
    isOver: boolean,
    ageMs: number,
    expected: [stale: boolean, staleMs: number],
  ][] = [
    ["nothing was ever told", undefined, false, 700, [true, 700]],
    ["fresh", {}, false, 0, [false, 0]],
    ["a report late, but not too late", {}, false, silence, [false, 0]],
    ["silence", {}, false, silence + 1, [true, silence + 1]],
    ["the worker is lost", {}, true, 20, [true, 20]],
    ["the worker is cut off", { stale: true, stale_ms: 5_000 }, false, 100, [true, 5_100]],
    ["cut off and silent", { stale: true, stale_ms: 5_000 }, true, silence * 2, [
      true,
      5_000 + silence * 2,
    ]],
  ];
  for (const [what, told, isOver, ageMs, expected] of table) {
    using laptop = replica();
    if (told !== undefined) laptop.shown.onReport(report([], told), instant(BEGUN));
    if (isOver) laptop.shown.end();
    const { stale, stale_ms } = laptop.shown.list({}, instant(BEGUN + ageMs));
    assert.deepEqual([stale, stale_ms], expected, what);
  }
});
