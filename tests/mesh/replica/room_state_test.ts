/**
 * Tests that room states converge in any merge order, including for late joiners and restarted
 * workers.
 */

import * as automerge from "@automerge/automerge/slim";
import assert from "node:assert/strict";
import fc from "fast-check";
import { GENESIS_HASH } from "../../../lib/mesh/replica/automerge.ts";
import { isJobId } from "../../../lib/base/id.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import type { WorkerStatus } from "../../../lib/protocol/worker/worker.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { metadataOf, peer } from "../peers.ts";
import { replica, sizeOf } from "./replicas.ts";

await automergeReady();

Deno.test("every room starts from the same change", () => {
  const fresh = automerge.change(
    automerge.init<{ workers: Record<string, never> }>({ actor: "00" }),
    { time: 0 },
    (draft) => {
      draft.workers = {};
    },
  );
  assert.deepEqual(automerge.getHeads(fresh), [GENESIS_HASH]);
  automerge.free(fresh);
});

Deno.test("replicas that took the same changes in any order are equal", async () => {
  using one = replica("w1");
  using two = replica("w2");
  const changes = [
    one.write("busy"),
    two.write("available", metadataOf(24_000, ["fast"])),
    one.write("available", metadataOf(8_000, ["slow"])),
    two.write("draining", { tags: [], properties: { gpu_model: "A5000", mounts: ["a", "b"] } }),
    one.write("maintenance"),
  ];
  one.state.merge(changes);
  await fc.assert(
    fc.property(fc.shuffledSubarray(changes, { minLength: 5 }), fc.nat(4), (shuffled, again) => {
      using third = replica("w3");
      const { refused } = third.state.merge([...shuffled, ...shuffled.slice(0, again)]);
      assert.deepEqual(refused, []);
      assert.deepEqual(third.state.heads, one.state.heads);
      assert.deepEqual(
        Object.fromEntries(third.state.entries),
        Object.fromEntries(one.state.entries),
      );
    }),
    { numRuns: 30 },
  );
  assert.deepEqual(one.state.entries.get(peer("w2")), {
    ...two.entry("draining"),
    metadata: { tags: [], properties: { gpu_model: "A5000", mounts: ["a", "b"] } },
  });
});

Deno.test("a late joiner gets exactly what it lacks, and buffers changes that follow a gap", () => {
  using one = replica("w1");
  using late = replica("w2");
  const first = one.write("busy");
  const second = one.write("available");
  const third = one.write("busy");
  assert.ok(first && second && third);
  late.state.merge([first]);
  assert.deepEqual(one.state.lackedBy(late.state.heads), [second, third]);
  assert.deepEqual(one.state.lackedBy(late.state.heads, 1), [second]);
  late.state.merge([third]);
  assert.deepEqual(sizeOf(late.state), { changes: 1, waiting: 1 });
  assert.ok(late.state.lacks(one.state.heads));
  late.state.merge([second]);
  assert.deepEqual(sizeOf(late.state), { changes: 3, waiting: 0 });
  assert.deepEqual(late.state.heads, one.state.heads);
});

Deno.test("replicas converge by syncing after changes were lost or duplicated", async () => {
  const lives = fc.array(fc.nat(2), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(lives, fc.iterator(fc.nat(99), { minLength: Infinity }), (writers, chance) => {
      const drawn = chance[Symbol.iterator]();
      const percent = () => drawn.next().value ?? 0;
      const replicas = [replica("w1"), replica("w2"), replica("w3")];
      for (const writer of writers) {
        const own = replicas[writer];
        const status = own?.state.entries.get(own.author.peerId)?.status;
        const change = own?.write(status === "busy" ? "available" : "busy");
        if (change === undefined) continue;
        for (const other of replicas) {
          if (other === own || percent() < 40) continue;
          other.state.merge(percent() < 30 ? [change, change] : [change]);
        }
      }
      for (const asking of [...replicas, ...replicas]) {
        for (const asked of replicas) {
          const { heads, held } = asking.state;
          const { refused } = asking.state.merge(asked.state.lackedBy(heads, Infinity, held));
          assert.deepEqual(refused, []);
        }
      }
      const heads = replicas.map(({ state }) => state.heads.join());
      assert.equal(new Set(heads).size, 1);
      assert.deepEqual(replicas.map(({ state }) => state.size.waiting), [0, 0, 0]);
      for (const { state } of replicas) state.dispose();
    }),
    { numRuns: 40 },
  );
});

Deno.test("two replicas that each wrote a hundred changes catch up in messages of 64", () => {
  using one = replica("w1");
  using two = replica("w2");
  for (let index = 0; index < 100; index++) {
    one.write(index % 2 === 0 ? "busy" : "available");
    two.write(index % 2 === 0 ? "busy" : "available");
  }
  // Without `held`, a replica that knows none of the heads would resend its oldest changes forever.
  for (let round = 0; round < 2; round++) {
    one.state.merge(two.state.lackedBy(one.state.heads, 64, one.state.held));
  }
  assert.equal(one.state.size.changes, 200);
  assert.deepEqual(two.state.lackedBy([], Infinity, one.state.held), []);
});

Deno.test("an identical write makes no change, and a new incarnation replaces the whole entry", () => {
  using old = replica("w1", 1);
  const first = old.write("busy", metadataOf(8_000, ["old"]));
  assert.equal(old.state.update(old.entry("busy", metadataOf(8_000, ["old"]))), undefined);
  using young = replica("w1", 2);
  young.write("available");
  young.state.merge([first]);
  assert.deepEqual([...young.state.contested], ["w1"]);
  assert.ok(
    young.state.update(young.entry("available", metadataOf(8_000))),
    "settles the conflict",
  );
  old.state.merge(young.state.serialise());
  for (const { state } of [old, young]) {
    assert.deepEqual(state.entries.get(peer("w1")), young.entry("available"));
  }
});

Deno.test("an earlier incarnation's entry never hides a later one's, whichever Automerge prefers", () => {
  const seen = [1, 2, 3, 4].map((laterLife) => {
    using old = replica("w1", laterLife);
    using young = replica("w1", laterLife + 1);
    using other = replica("w2");
    const { refused } = other.state.merge([old.write("busy"), young.write("left")]);
    assert.deepEqual(refused, []);
    return other.state.entries.get(peer("w1"))?.status;
  });
  assert.deepEqual(seen, ["left", "left", "left", "left"]);
});

const PASS = { name: "ann", key: "A".repeat(43), made_at: 1 };

Deno.test("an entry that is updated incrementally reads the same as after a reload", async () => {
  const step = fc.record({
    life: fc.integer({ min: 1, max: 2 }),
    status: fc.constantFrom<WorkerStatus>("available", "reserved", "busy"),
    job: fc.option(fc.constantFrom("job-aaaaaaaa", "job-bbbbbbbb"), { nil: null }),
    tag: fc.constantFrom("fast", "slow"),
    memoryMb: fc.constantFrom(8_000, 0.5, -1),
    merges: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 2, maxLength: 10 }), (steps) => {
      using first = replica("w1", 1);
      using second = replica("w1", 2);
      using reader = replica("w2");
      for (const { life, status, job, tag, memoryMb, merges } of steps) {
        const [own, other] = life === 1 ? [first, second] : [second, first];
        const current_job = job !== null && isJobId(job)
          ? { job_id: job, client_id: peer("laptop"), ...(tag === "fast" && { pass: PASS }) }
          : null;
        const entry = { ...own.entry(status, metadataOf(memoryMb, [tag])), current_job };
        const change = own.state.update(entry);
        if (change === undefined) continue;
        const readers = merges ? [reader, other] : [reader];
        for (const { state } of readers) assert.deepEqual(state.merge([change]).refused, []);
        for (const { state, author } of [reader, own]) {
          const fresh = RoomState.deserialise(author, state.serialise());
          assert.deepEqual(
            Object.fromEntries(state.entries),
            Object.fromEntries(fresh.entries),
          );
          assert.deepEqual(state.heads, fresh.heads);
          fresh.dispose();
        }
      }
    }),
    { numRuns: 25 },
  );
});

Deno.test("a large entry replicates intact", () => {
  using one = replica("w1");
  using two = replica("w2");
  const properties = Object.fromEntries(
    Array.from({ length: 14 }, (_, index) => [`property_${index}`, "long ".repeat(100)]),
  );
  const { refused } = two.state.merge([one.write("available", { tags: [], properties })]);
  assert.deepEqual(refused, []);
  assert.deepEqual(two.state.entries.get(peer("w1"))?.metadata.properties, properties);
});

Deno.test("a saved state is restored, and a tampered one is refused", () => {
  using one = replica("w1");
  one.write("busy");
  one.state.nameAdmin(1);
  const saved = one.state.serialise();
  const back = RoomState.deserialise(one.author, saved);
  assert.deepEqual(back.heads, one.state.heads);
  assert.equal(back.adminHint, "w1");
  back.dispose();
  const spoilt = saved.map((change) => ({ ...change, signature: "none" }));
  assert.throws(() => RoomState.deserialise(one.author, spoilt), /signature/);
});
