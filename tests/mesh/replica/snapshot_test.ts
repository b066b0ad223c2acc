/**
 * Tests snapshots that replace a worker's history, with reordering, restarts and invalid snapshots.
 */

import assert from "node:assert/strict";
import fc from "fast-check";
import { ROWS_MAX } from "../../../lib/mesh/queue/waiting_list.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { atBirth } from "../../suites/sim/base/birth.ts";
import { peer } from "../peers.ts";
import { jobOf, row } from "../queued.ts";
import { EMPTY, forge, ownEntry, replica, senselessDraft, sizeOf } from "./replicas.ts";

await automergeReady();

Deno.test("a snapshot keeps the entry, a full queue and the term, and is not due again at once", () => {
  using writer = replica("w1");
  using reader = replica("w2");
  const rows = new Map(
    Array.from({ length: ROWS_MAX }, (_, index) => [jobOf(`x${index}x`), row()]),
  );
  writer.write("busy");
  writer.state.nameAdmin(3);
  for (const one of rows) writer.state.writeRows(new Map([one]));
  assert.ok(writer.state.isCompactable);
  reader.state.merge(writer.state.serialise());
  reader.state.merge(writer.state.compact(writer.entry("busy")));
  for (const { state } of [writer, reader]) {
    assert.deepEqual(state.entries.get(peer("w1")), writer.entry("busy"));
    assert.deepEqual(state.rows.get(peer("w1")), rows);
    assert.deepEqual([state.adminHint, state.size.changes, state.isCompactable], ["w1", 9, false]);
  }
});

Deno.test("only the last of three generations is kept, despite reordering and duplicates", async () => {
  using writer = replica("w1");
  const changes = [
    writer.write("available"),
    writer.write("busy"),
    ...writer.state.compact(writer.entry("busy")),
    writer.write("reserved"),
    ...writer.state.compact(writer.entry("reserved")),
    writer.write("draining"),
  ];
  await fc.assert(
    fc.property(fc.shuffledSubarray(changes, { minLength: 6 }), (shuffled) => {
      using reader = replica("w2");
      assert.deepEqual(reader.state.merge(shuffled).refused, []);
      assert.deepEqual(reader.state.entries, writer.state.entries);
      assert.deepEqual(reader.state.merge(changes).applied, []);
      assert.deepEqual(sizeOf(reader.state), { changes: 2, waiting: 0 });
    }),
    { numRuns: 40 },
  );
});

Deno.test("a new incarnation continues from the previous snapshot, even with its clock set back", () => {
  for (const incarnation of [4, 6]) {
    using old = replica("w1", 5);
    using young = replica("w1", incarnation);
    using reader = replica("w2");
    const snapshot = old.state.compact(old.entry("busy"));
    reader.state.merge([young.write("available"), ...snapshot]);
    young.state.merge(snapshot);
    assert.equal(young.state.newerIncarnation, undefined);
    reader.state.merge([young.write("available")]);
    assert.deepEqual(reader.state.entries.get(peer("w1")), young.entry("available"));
  }
});

Deno.test("changes from a release without snapshots count only if their incarnation is after the snapshot", () => {
  using writer = replica("evil", 5);
  using reader = replica("w2");
  reader.state.merge(writer.state.compact(writer.entry("busy")));
  const first = { ...EMPTY, ...atBirth(), ops: [{ ...ownEntry, pred: [] }] };
  const before = forge("evil", first, 4);
  const after = forge("evil", first, 6);
  assert.deepEqual(reader.state.merge([before, after]).applied, [after]);
});

Deno.test("a snapshot that is refused drops nothing", () => {
  using evil = replica("evil");
  using reader = replica("w2");
  reader.state.merge([evil.write("busy")]);
  const snapshot = forge("evil", { ...EMPTY, ...atBirth(), ...senselessDraft, message: "1" }, 2);
  assert.match(reader.state.merge([snapshot]).refused.join(), /a change that can be applied/);
  assert.deepEqual(reader.state.heads, evil.state.heads);
});
