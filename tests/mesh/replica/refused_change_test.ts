/** Tests which changes the room state refuses, and that valid changes sent with them are kept. */

import * as automerge from "@automerge/automerge/slim";
import assert from "node:assert/strict";
import { readChange } from "../../../lib/mesh/replica/automerge.ts";
import { queueKey } from "../../../lib/mesh/replica/row_key.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { atBirth } from "../../suites/sim/base/birth.ts";
import { peer } from "../peers.ts";
import { jobOf, row } from "../queued.ts";
import {
  actorOf,
  after,
  EMPTY,
  forge,
  type ForgedChange,
  infoOf,
  ownEntry,
  replica,
  senselessDraft,
  signed,
  sizeOf,
  withChecksum,
} from "./replicas.ts";

await automergeReady();

Deno.test("a forged value in the author's own entry reads the same incrementally and after a reload", () => {
  const writes: ForgedChange["ops"] = [
    { action: "set", obj: "", key: "incarnation", value: 7, datatype: "counter", pred: [] },
    { action: "set", obj: "", key: "incarnation", value: 7, datatype: "timestamp", pred: [] },
    { action: "set", obj: "", key: "incarnation", value: 7, datatype: "uint", pred: [] },
    { action: "set", obj: "", key: "status", value: 0.5, pred: [] },
    { action: "del", obj: "", key: "status", pred: [] },
  ];
  for (const write of writes) {
    using evil = replica("evil");
    using reader = replica("w1");
    const first = evil.write("available");
    const info = readChange(Uint8Array.fromBase64(first.change));
    const made = info?.operations.find(({ action }) => action === "makeMap");
    const old = info?.operations.find(({ key }) => key === write.key);
    assert.ok(info && made && old);
    const lie = forge("evil", {
      ...EMPTY,
      seq: 2,
      startOp: info.startOp + info.operations.length,
      deps: [info.hash],
      ops: [{ ...write, obj: made.id, pred: [old.id] }],
    });
    assert.deepEqual(reader.state.merge([first]).refused, []);
    assert.deepEqual(reader.state.merge([lie]).refused, []);
    const fresh = RoomState.deserialise(reader.author, reader.state.serialise());
    assert.deepEqual(reader.state.entries, fresh.entries, JSON.stringify(write));
    fresh.dispose();
  }
});

Deno.test("a change that cannot be applied is refused without affecting the others in its batch", () => {
  using one = replica("w1");
  using two = replica("w2");
  using reader = replica("w3");
  const first = one.write("busy");
  const second = two.write("busy");
  const third = one.write("draining");
  const senseless = forge("evil", {
    ...EMPTY,
    ...atBirth(),
    ...senselessDraft,
  });
  assert.ok(first && second && third);
  const { applied, refused } = reader.state.merge([first, second, senseless, third]);
  assert.deepEqual(applied, [first, second, third]);
  assert.match(
    refused.join(),
    /^Rejected a change from evil: the room state requires a change that can be applied$/,
  );
  assert.deepEqual(sizeOf(reader.state), { changes: 3, waiting: 0 });
  assert.deepEqual(reader.state.lackedBy([]), [first, second, third]);
});

Deno.test("forged and unauthorized changes are refused, and leave the state unchanged", () => {
  using victim = replica("w1");
  using evil = replica("evil");
  const own = victim.write("available");
  const [head = ""] = victim.state.heads;
  const good = evil.write("available");
  const elsewhere = automerge.init<Record<string, string>>({ actor: "ee" });
  const compressed = automerge.save(
    automerge.change(elsewhere, (draft) => {
      draft["long"] = "x".repeat(10_000);
    }),
  );
  const set = (obj: string, key: string, value: string | number): ForgedChange => ({
    ...EMPTY,
    ...atBirth(),
    ops: [{ action: "set", obj, key, value, pred: [] }],
  });
  const genesis = "1@00";
  const refusals: [name: string, change: SignedChange, reason: RegExp][] = [
    ["forged author", { ...good, author: peer("w1") }, /signature/],
    ["another's key", { ...good, author: peer("w1"), public_key: "mine" }, /signature/],
    ["spoilt signature", { ...good, signature: "AAAA" }, /signature/],
    ["forged actor", { ...good, incarnation: 2 }, /actor/],
    ["oversized", { ...good, change: "A".repeat(48 * 1024) }, /at most 32768 bytes/],
    ["no change", signed("evil", new Uint8Array(3)), /uncompressed/],
    ["a document", signed("evil", compressed), /uncompressed/],
    ["another's entry", forge("evil", set(genesis, "w1", "gone")), /own entry, not on w1/],
    [
      "deletes another's entry",
      forge("evil", {
        ...EMPTY,
        ...atBirth(),
        ops: [{ action: "del", obj: genesis, key: "w1", pred: [`2@${actorOf("w1")}`] }],
      }),
      /author's own entry/,
    ],
    ["inside another's entry", forge("evil", set(`2@${actorOf("w1")}`, "status", "busy")), /own/],
    ["a term that is none", forge("evil", set("_root", "admin_term", "w1")), /own/],
    ["removes all workers", forge("evil", set("_root", "workers", 1)), /own/],
    ["own entry as a number", forge("evil", set(genesis, "evil", 1)), /own/],
    [
      "senseless",
      forge("evil", {
        ...EMPTY,
        ...atBirth(),
        ...senselessDraft,
      }),
      /a change that can be applied/,
    ],
  ];
  for (const [name, change, reason] of refusals) {
    const { applied, refused } = victim.state.merge([change]);
    assert.deepEqual(applied, [], name);
    assert.match(refused.join(), reason, name);
    assert.deepEqual(victim.state.heads, [head], name);
  }
  assert.deepEqual(victim.state.merge([good, own]).refused, [], "the honest part still merges");
  assert.equal(victim.state.entries.size, 2);
  automerge.free(elsewhere);
});

Deno.test("a signed change cannot overwrite another worker's values or use up operation numbers", () => {
  using victim = replica("w1");
  const job = jobOf("a");
  const changes = [
    victim.write("busy"),
    ...victim.state.writeRows(new Map([[job, row()]])),
    victim.state.nameAdmin(1),
  ];
  const written = changes.flatMap((change) =>
    readChange(Uint8Array.fromBase64(change?.change ?? ""))?.operations ?? []
  );
  const idOf = (key: string): string => {
    const found = written.find((operation) => operation.key === key);
    assert.ok(found, key);
    return found.id;
  };
  const here = atBirth();
  const own = `${here.startOp}@${actorOf("evil")}`;
  const nest = Array.from({ length: 6 }, (_, level) => ({
    action: "makeMap" as const,
    obj: `${here.startOp + level}@${actorOf("evil")}`,
    key: "deeper",
    pred: [],
  }));
  const evilRow = queueKey("evil", job);
  const lies: Record<string, [ForgedChange["ops"], RegExp, number?]> = {
    "an entry": [[{ ...ownEntry, pred: [idOf("w1")] }], /their own values/],
    "a field of an entry": [
      [{ ...ownEntry, pred: [] }, {
        action: "set",
        obj: own,
        key: "status",
        value: "x",
        pred: [idOf("status")],
      }],
      /their own values/,
    ],
    "a row of the queue": [[{
      action: "del",
      obj: "_root",
      key: evilRow,
      pred: [idOf(queueKey("w1", job))],
    }], /their own values/],
    "a row, by naming itself admin": [
      [{
        action: "set",
        obj: "_root",
        key: "admin_term",
        value: 2,
        pred: [idOf(queueKey("w1", job))],
      }],
      /their own values/,
    ],
    "all workers": [[{
      action: "set",
      obj: "_root",
      key: "admin_term",
      value: 2,
      pred: ["1@00"],
    }], /their own values/],
    "the last number": [[{ ...ownEntry, pred: [] }], /operations that start at \d+/, 2 ** 32 - 2],
    "a number that was used": [[{ ...ownEntry, pred: [] }], /operations that start at \d+/, 1],
    "a text": [[{ ...ownEntry, pred: [] }, {
      action: "makeText",
      obj: own,
      key: "status",
      pred: [],
    }], /a supported operation/],
    "maps without end": [[{ ...ownEntry, pred: [] }, ...nest], /levels/],
  };
  for (const [name, [ops, reason, startOp = here.startOp]] of Object.entries(lies)) {
    const { applied, refused } = victim.state.merge([
      forge("evil", { ...EMPTY, ...here, startOp, ops }),
    ]);
    assert.deepEqual(applied, [], name);
    assert.match(refused.join(), reason, name);
  }
  const named = {
    action: "set",
    obj: "_root",
    key: "admin_term",
    value: 2,
    datatype: "int",
  } as const;
  const honest = forge("evil", { ...EMPTY, ...here, ops: [{ ...named, pred: [] }] });
  assert.deepEqual(victim.state.merge([honest]).refused, [], "anybody may name itself admin");
  assert.equal(victim.state.adminHint, "evil");
  assert.ok(victim.write("available"));
});

Deno.test("operations that contradict their ancestors are refused before Automerge sees them", () => {
  using evil = replica("evil");
  using reader = replica("w1");
  const first = evil.write("busy", { tags: ["a"], properties: {} });
  reader.state.merge([first]);
  const idOf = (name: string) =>
    infoOf(first).operations.find(({ key }) => key === name)?.id ?? assert.fail(name);
  const own = `${after(first).startOp}@${actorOf("evil")}`;
  const status = { action: "set", obj: idOf("evil"), key: "status", value: "x", pred: [] };
  const deletion = { action: "del", obj: status.obj, key: "status", pred: [idOf("status")] };
  const list = { action: "makeList", obj: status.obj, key: "list", pred: [] };
  const item = { action: "set", obj: own, elemId: "_head", insert: true, value: "x", pred: [] };
  const cases: Record<string, [ForgedChange["ops"], RegExp]> = {
    "none": [[], /at least one operation/],
    "an item in an older list": [[{ ...item, obj: idOf("tags") }], /a new list/],
    "an item before another": [[list, item, item], /only appended/],
    "an item that is not inserted": [[list, { ...item, insert: false }], /only appended/],
    "a key in a list": [[list, { ...status, obj: own }], /only appended/],
    "an item in a map": [[{ ...item, obj: status.obj }], /a key for each value/],
    "a key in a string": [[{ ...status, obj: idOf("status") }], /own maps/],
    "replaces another key": [[{ ...status, pred: [idOf("peer_id")] }], /the same key/],
    "replaces itself": [[{ ...status, pred: [own] }], /the same key/],
    "replaces a deletion": [[deletion, { ...status, pred: [own] }], /the same key/],
    "replaces twice": [[{ ...status, pred: [idOf("status"), idOf("status")] }], /once/],
    "deletes nothing": [[{ ...deletion, pred: [] }], /each deletion/],
  };
  for (const [name, [ops, reason]] of Object.entries(cases)) {
    const { refused } = reader.state.merge([forge("evil", { ...EMPTY, ...after(first), ops })]);
    assert.match(refused.join(), reason, name);
  }
});

Deno.test("a change that uses a concurrent change is refused, whether or not that has arrived", () => {
  const start = { ...EMPTY, ...atBirth(), ops: [{ ...ownEntry, pred: [] }] };
  const concurrent = forge("evil", start);
  const parent = forge("evil", start, 3);
  const id = `2@${actorOf("evil")}`;
  const term = { action: "set", obj: "_root", key: "admin_term", value: 1, datatype: "int" };
  const plain = [...infoOf(forge("evil", { ...start, ops: [{ ...term, pred: [] }] }, 2)).chunk];
  // Byte 9 is the chunk's length. The list of other actors starts five bytes after the author's.
  const listed = Uint8Array.fromHex(actorOf("evil"));
  const listing = plain.with(9, plain.length - 9 + listed.length)
    .toSpliced(48 + listed.length, 1, 1, listed.length, ...listed);
  const cases: [SignedChange, RegExp][] = [
    [forge("evil", { ...start, ops: [{ ...ownEntry, pred: [id] }] }, 2), /their own values/],
    [forge("evil", { ...start, ops: [{ ...ownEntry, obj: id, pred: [] }] }, 2), /own maps/],
    [forge("evil", { ...start, ...after(parent) }), /can be applied/],
    [signed("evil", withChecksum(Uint8Array.from(listing)), 2), /unused actors/],
  ];
  for (const [change, reason] of cases) {
    for (const earlier of [[parent], [parent, concurrent]]) {
      using reader = replica("w1");
      const { applied, refused } = reader.state.merge([...earlier, change]);
      assert.deepEqual(applied, earlier);
      assert.match(refused.join(), reason);
    }
  }
});

Deno.test("only a few of one worker's heads are advertised, to leave room for the others", () => {
  using victim = replica("w1");
  const lives = Array.from(
    { length: 70 },
    (_, life) =>
      forge("evil", { ...EMPTY, ...atBirth(), ops: [{ ...ownEntry, pred: [] }] }, life + 1),
  );
  assert.deepEqual(victim.state.merge(lives).refused, []);
  victim.write("available");
  assert.deepEqual([victim.state.heads.length, victim.state.advertisedHeads.length], [71, 5]);
});

Deno.test("a change may not depend on another author's change", () => {
  using victim = replica("w1");
  const info = readChange(Uint8Array.fromBase64(victim.write("available").change));
  const deps = [info?.hash ?? ""];
  const startOp = victim.state.size.operations + 1;
  const { refused } = victim.state.merge([forge("evil", { ...EMPTY, deps, startOp })]);
  assert.match(refused.join(), /from evil: .* the author's own changes only/);
});

Deno.test("at most 256 changes wait for missing dependencies", () => {
  using victim = replica("w1");
  for (let index = 0; index < 300; index++) {
    const deps = [index.toString(16).padStart(64, "0")];
    victim.state.merge([forge("evil", { ...EMPTY, seq: index + 1, deps })]);
  }
  assert.deepEqual(sizeOf(victim.state), { changes: 0, waiting: 256 });
});
