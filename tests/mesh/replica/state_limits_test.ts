/** Tests the limits on changes, histories and messages, and that no honest worker reaches them. */

import assert from "node:assert/strict";
import { METADATA_BYTES_MAX } from "../../../lib/base/limits.ts";
import { decodeChange } from "../../../lib/mesh/replica/automerge.ts";
import { CHANGES_PER_MESSAGE } from "../../../lib/mesh/replica/change_batch.ts";
import { measureChange } from "../../../lib/mesh/replica/change_layout.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import {
  CHANGE_OPERATIONS_MAX,
  HISTORY_LIMITS,
  MERGE_OPERATIONS_MAX,
} from "../../../lib/mesh/replica/state_limits.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import type { Metadata, Property } from "../../../lib/protocol/worker/worker.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { atBirth } from "../../suites/sim/base/birth.ts";
import { peer } from "../peers.ts";
import {
  actorOf,
  EMPTY,
  forge,
  type ForgedOperation,
  infoOf,
  ownEntry,
  replica,
  signed,
} from "./replicas.ts";

await automergeReady();

/** A replica that counts the changes that it decodes. */
function countingReplica() {
  const decoded: string[] = [];
  const decode = (text: string) => {
    decoded.push(text);
    return decodeChange(text);
  };
  const state = RoomState.create({ ...replica("w1").author, decode });
  return { state, decoded, [Symbol.dispose]: () => state.dispose() };
}

/** Forges an incarnation's first change: an entry, followed by `count` equal operations in it. */
function repeating(
  count: number,
  fields: Partial<ForgedOperation> = {},
  incarnation = 1,
): SignedChange {
  const obj = `2@${actorOf("evil", incarnation)}`;
  const repeated = { action: "set", obj, key: "x", value: true, pred: [], ...fields };
  const ops = [{ ...ownEntry, pred: [] }, ...Array(count).fill(repeated)];
  return forge("evil", { ...EMPTY, ...atBirth(), ops }, incarnation);
}

/** Encodes a change by hand, with a single column. */
function withColumn(specification: number, column: number[], trailer: number[] = []): SignedChange {
  const body = [0, 1, 0xee, 1, 2, 0, 0, 0, 1, specification, column.length, ...column, ...trailer];
  return signed("evil", Uint8Array.of(0x85, 0x6f, 0x4a, 0x83, 0, 0, 0, 0, 1, body.length, ...body));
}

Deno.test("a small change that would decode to a large one is refused without being decoded", () => {
  const billion = [0x80, 0x94, 0xeb, 0xdc, 0x03];
  const pred = Array.from({ length: 100 }, (_, index) => `${index + 1}@${actorOf("evil")}`);
  const cases: Record<string, [SignedChange, RegExp]> = {
    "one operation too many": [repeating(CHANGE_OPERATIONS_MAX), /4096 operations/],
    "a billion operations": [withColumn(0x42, [...billion, 1]), /4096 operations/],
    "a billion nulls": [withColumn(0x42, [0, ...billion]), /4096 operations/],
    "many predecessors": [repeating(100, { pred }), /4096 operations/],
    "a long key, repeated": [repeating(100, { key: "k".repeat(1_000) }), /bytes of keys/],
    "a long actor, repeated": [
      repeating(100, { obj: `2@${"ab".repeat(500)}` }),
      /Automerge change/,
    ],
    "a key that claims a gigabyte": [withColumn(0x15, [1, ...billion]), /Automerge change/],
    "a count of 64 bits": [withColumn(0x42, [...Array(9).fill(0xff), 0x7f, 1]), /Automerge change/],
    "a compressed column": [withColumn(0x4a, [1, 1]), /Automerge change/],
    "bytes after the columns": [withColumn(0x42, [1, 1], [0]), /Automerge change/],
  };
  using reader = countingReplica();
  for (const [name, [change, reason]] of Object.entries(cases)) {
    assert.match(reader.state.merge([change]).refused.join(), reason, name);
    assert.match(reader.state.addProof([change, change]).refused.join(), reason, name);
  }
  assert.deepEqual(reader.decoded, []);
});

Deno.test("a change is measured as it decodes, and a truncated one is not measured", () => {
  using writer = replica("w1");
  const { chunk, operations } = infoOf(writer.write("busy", { tags: ["a", "b"], properties: {} }));
  assert.deepEqual(measureChange(chunk), {
    bytes: chunk.length,
    operations: operations.length,
    keyBytes: operations.map(({ key }) => key).join("").length,
    generation: 0,
    otherActors: ["00"],
  });
  for (const length of chunk.keys()) assert.equal(measureChange(chunk.slice(0, length)), undefined);
});

/** Returns metadata with as many properties as fit. */
function largestMetadata(firstName: number, value: Property): Metadata {
  const metadata: Metadata = { tags: [], properties: {} };
  const propertyBytes = JSON.stringify({ ab: value }).length - 1;
  const count = Math.floor((METADATA_BYTES_MAX - JSON.stringify(metadata).length) / propertyBytes);
  for (let index = 0; index < count; index++) {
    metadata.properties[(firstName + index).toString(36)] = value;
  }
  return metadata;
}

Deno.test("a worker can replace the most properties with the most list items", () => {
  using writer = replica("w1");
  using reader = replica("w2");
  const lists = largestMetadata(1_200, Array(64).fill(""));
  const first = writer.write("busy", largestMetadata(0, 0));
  const second = writer.write("busy", lists);
  assert.ok(infoOf(second).operations.length > 3_700);
  assert.deepEqual(reader.state.merge([first, second]).refused, []);
  assert.deepEqual(reader.state.entries.get(peer("w1")), writer.entry("busy", lists));
});

Deno.test("an author that never compacts is refused at the limit, until it does", () => {
  using writer = replica("evil");
  using reader = countingReplica();
  const changes = Array.from(
    { length: HISTORY_LIMITS.changes + 1 },
    (_, index) => writer.write(index % 2 === 0 ? "busy" : "available"),
  );
  assert.match(reader.state.merge(changes).refused.join(), /a history of at most 1024 changes/);
  assert.deepEqual([reader.state.size.changes, reader.decoded.length], [1_024, 1_024]);

  using honest = replica("w2");
  const latest = honest.write("busy");
  reader.state.merge([latest]);
  assert.equal(reader.state.lackedBy([], CHANGES_PER_MESSAGE)[0], latest, "others are sent first");

  reader.state.merge(writer.state.compact(writer.entry("draining")));
  assert.equal(reader.state.entries.get(peer("evil"))?.status, "draining");
  assert.equal(reader.state.size.changes, 2);
});

Deno.test("the bytes of concurrent incarnations count as one history", () => {
  using reader = replica("w1");
  const value = "x".repeat(32_000);
  const changes = Array.from({ length: 70 }, (_, index) => repeating(1, { value }, index));
  const { applied, refused } = reader.state.merge(changes);
  assert.equal(applied.length, 65);
  assert.match(refused.join(), /a history of at most 2097152 bytes/);
});

Deno.test("large changes are merged a few per message, up to the operations of a history", () => {
  using reader = countingReplica();
  const stored = HISTORY_LIMITS.operations / CHANGE_OPERATIONS_MAX;
  const changes = Array.from(
    { length: stored + 1 },
    (_, index) => repeating(CHANGE_OPERATIONS_MAX - 1, {}, index),
  );
  assert.deepEqual(reader.state.merge(changes).refused, []);
  assert.equal(reader.decoded.length, MERGE_OPERATIONS_MAX / CHANGE_OPERATIONS_MAX);
  const refused = changes.flatMap(() => reader.state.merge(changes).refused);
  assert.match(refused.join(), /a history of at most 32768 operations/);
  assert.deepEqual([reader.state.size.changes, reader.decoded.length], [stored, stored]);
});
