/** Tests how queue rows replicate in the room state, and which rows are refused. */

import * as automerge from "@automerge/automerge/slim";
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { changeBytes } from "../../../lib/mesh/replica/author.ts";
import { queueKey } from "../../../lib/mesh/replica/row_key.ts";
import { ROW_LENGTH_MAX } from "../../../lib/protocol/worker/queue_message.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { atBirth } from "../../suites/sim/base/birth.ts";
import { createStandInSigner } from "../../suites/sim/base/stand_in_signer.ts";
import { peer, room } from "../peers.ts";
import { ANY, jobOf, row } from "../queued.ts";

await automergeReady();

function authorOf(name: string, incarnation = 1) {
  const peerId = peer(name);
  return { roomId: room(), peerId, incarnation, signer: createStandInSigner(peerId) };
}

type Operations = Parameters<typeof automerge.encodeChange>[0]["ops"];

/** Builds a change by `evil` with one operation on the document root. */
function forged(operation: Omit<Operations[number], "obj" | "pred">): SignedChange {
  const { peerId, incarnation, roomId, signer } = authorOf("evil");
  const chunk = automerge.encodeChange({
    actor: signer.actorOf(peerId, incarnation),
    author: null,
    seq: 1,
    ...atBirth(),
    time: 0,
    message: null,
    ops: [{ ...operation, obj: "_root", pred: [] }],
  });
  return {
    author: peerId,
    incarnation,
    public_key: signer.publicKey,
    change: chunk.toBase64(),
    signature: signer.sign(changeBytes(roomId, chunk)),
  };
}

function told(state: RoomState): unknown {
  return [...state.rows].map(([author, rows]) => [author, Object.fromEntries(rows)]);
}

Deno.test("rows replicate, change and are deleted, and a later incarnation inherits them", () => {
  const one = RoomState.create(authorOf("w1"));
  const two = RoomState.create(authorOf("w2"));
  const a = jobOf("a");
  const b = jobOf("b");
  const pass = { name: "ann", key: "A".repeat(43), made_at: 1 };
  const [first] = one.writeRows(new Map([[a, row({ pass })], [b, row({ ticket: 2 })]]));
  assert.ok(first);
  assert.deepEqual(two.merge([first]).refused, []);
  assert.deepEqual(told(two), [["w1", { [a]: row({ pass }), [b]: row({ ticket: 2 }) }]]);
  const young = RoomState.create(authorOf("w1", 2));
  young.merge([first]);
  const [second] = young.writeRows(new Map([[a, undefined], [b, row({ standing: "away" })]]));
  assert.ok(second);
  for (const state of [one, two]) {
    assert.deepEqual(state.merge([second]).refused, []);
    assert.deepEqual(told(state), [["w1", { [b]: row({ standing: "away" }) }]]);
    assert.deepEqual(state.heads, young.heads);
  }
  const [third] = young.writeRows(new Map([[b, undefined]]));
  assert.ok(third);
  two.merge([third]);
  assert.deepEqual(told(two), []);
  for (const state of [one, two, young]) state.dispose();
});

Deno.test("a worker cannot write another's rows, oversized rows or values that are not rows", () => {
  const victim = RoomState.create(authorOf("w1"));
  victim.writeRows(new Map([[jobOf("a"), row()]]));
  const { heads } = victim;
  const own = queueKey("evil", jobOf("a"));
  const text = JSON.stringify(row());
  const long = "x".repeat(ROW_LENGTH_MAX + 1);
  const refusals: [string, SignedChange][] = [
    ["another's row", forged({ action: "set", key: queueKey("w1", jobOf("a")), value: text })],
    ["deletes another's row", forged({ action: "del", key: queueKey("w1", jobOf("a")) })],
    ["a name that is no job", forged({ action: "set", key: queueKey("evil", "x"), value: text })],
    ["a name behind a job", forged({ action: "set", key: `${own}/b`, value: text })],
    ["a long row", forged({ action: "set", key: own, value: long })],
    ["a number", forged({ action: "set", key: own, value: 7 })],
    ["a map", forged({ action: "makeMap", key: own })],
    ["the area of all", forged({ action: "makeMap", key: "queue" })],
    ["another's row of another kind", forged({ action: "set", key: "moon/w1/a", value: text })],
    ["a long row of another kind", forged({ action: "set", key: "moon/evil/a", value: long })],
  ];
  for (const [what, change] of refusals) {
    assert.match(victim.merge([change]).refused.join(), /author's own entry/, what);
    assert.deepEqual(victim.heads, heads, what);
  }
  // An unreadable row is stored but ignored, so that a later release can extend the format.
  const odd = forged({ action: "set", key: own, value: "of another version" });
  assert.deepEqual(victim.merge([odd]).refused, []);
  assert.deepEqual([...victim.rows.keys()], ["w1"]);
  victim.dispose();
});

Deno.test("rows of a kind that only a later version knows are kept and passed on", () => {
  const one = RoomState.create(authorOf("w1"));
  const two = RoomState.create(authorOf("w2"));
  const later = forged({ action: "set", key: "moon_phase/evil/tonight", value: "full" });
  assert.deepEqual(one.merge([later]).refused, []);
  assert.deepEqual(told(one), []);
  assert.deepEqual(two.merge(one.lackedBy(two.heads)).applied, [later]);
  for (const state of [one, two]) state.dispose();
});

Deno.test("a row is ignored if it would be too long when another worker rewrites it", () => {
  const reader = RoomState.create(authorOf("w1"));
  const worker = peer("w".repeat(64));
  const needs = { ...ANY, runner: "\0".repeat(32), worker, workers: Array(8).fill(worker) };
  const value = JSON.stringify(row({ client_id: worker, needs: { ...needs, duration_ms: 2e9 } }));
  const change = forged({ action: "set", key: queueKey("evil", jobOf("a")), value });
  assert.deepEqual(reader.merge([change]).refused, []);
  assert.deepEqual(told(reader), []);
  reader.dispose();
});

Deno.test("all rows of a worker can change at once", () => {
  const one = RoomState.create(authorOf("w1"));
  const two = RoomState.create(authorOf("w2"));
  const workers = () =>
    Array.from({ length: 8 }, () => peer(randomBytes(48).toString("base64").replace(/\W/g, "w")));
  const rows = Array.from(
    { length: 64 },
    (_, count) => [jobOf(`${count}`), row({ needs: { ...ANY, workers: workers() } })] as const,
  );
  assert.deepEqual(two.merge(one.writeRows(new Map(rows))).refused, []);
  assert.deepEqual(two.rows, one.rows);
  for (const state of [one, two]) state.dispose();
});
