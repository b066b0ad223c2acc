/** Tests equivocation: one key sends conflicting changes to different replicas. */

import assert from "node:assert/strict";
import fc from "fast-check";
import { EQUIVOCATORS_MAX } from "../../../lib/mesh/replica/equivocation.ts";
import type { Equivocation } from "../../../lib/protocol/link/mesh_message.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { metadataOf, peer } from "../peers.ts";
import { type Replica, replica } from "./replicas.ts";

await automergeReady();

/**
 * Syncs as workers do: `asking` fetches the changes that it lacks, and shares its proofs of
 * equivocation.
 */
function ask(asking: Replica, asked: Replica): void {
  const { advertisedHeads, held } = asking.state;
  const wants = asking.state.lackedOf(asked.state.advertisedHeads);
  if (wants.length === 0) return;
  asking.state.merge(asked.state.lackedBy(advertisedHeads, Infinity, held, wants));
  for (const proof of asking.state.proofs) asked.state.addProof(proof);
}

/** Builds a proof that `name` equivocated. */
function proofOf(name: string): Equivocation {
  using one = replica(name);
  using twin = replica(name);
  return [one.write("available"), twin.write("busy")];
}

Deno.test("whichever conflicting changes one key sends, the other workers converge and exclude it", async () => {
  const ends = fc.record({ here: fc.nat(3), there: fc.nat(3), before: fc.nat(2) });
  await fc.assert(
    fc.property(ends, fc.boolean(), ({ here, there, before }, isFirst) => {
      using evil = replica("evil");
      using twin = replica("evil");
      const all = ["w1", "w2", "w3", "w4"].map((name) => replica(name));
      const groups = [all.slice(0, 2), all.slice(2)] as const;
      for (let index = 0; index < before; index++) {
        const common = evil.write(index % 2 === 0 ? "busy" : "available");
        twin.state.merge([common]);
        for (const { state } of all) state.merge([common]);
      }
      for (
        const [liar, lies, group] of [[evil, here, groups[0]], [twin, there, groups[1]]] as const
      ) {
        for (let lie = 0; lie <= lies; lie++) {
          const change = liar.write("busy", metadataOf(liar === evil ? lie + 1 : -1 - lie));
          for (const { state } of group) state.merge([change]);
        }
      }
      // Each of these changes is written after seeing one of the two conflicting histories.
      for (const honest of all) honest.write("busy");
      for (const honest of isFirst ? all : all.toReversed()) {
        for (const other of all) if (other !== honest) ask(honest, other);
      }
      for (const honest of all) for (const other of all) if (other !== honest) ask(honest, other);
      for (const { state } of all) {
        assert.deepEqual(state.heads, all[0]?.state.heads);
        assert.deepEqual([...state.entries.keys()].toSorted(), ["w1", "w2", "w3", "w4"]);
        assert.ok(state.hasEquivocated(peer("evil")));
        assert.equal(state.size.waiting, 0);
      }
      for (const { state } of all) state.dispose();
    }),
    { numRuns: 20 },
  );
});

Deno.test("an equivocating worker's changes are ignored, and the proof convinces a newcomer", () => {
  using evil = replica("evil");
  using twin = replica("evil");
  using reader = replica("w1");
  using newcomer = replica("w2");
  const first = evil.write("available");
  const second = twin.write("busy");
  assert.deepEqual(reader.state.merge([first]).equivocations, []);
  const { applied, equivocations } = reader.state.merge([second, evil.write("busy")]);
  assert.deepEqual([applied, equivocations], [[], [[first, second]]]);
  assert.deepEqual(reader.state.merge([first, second]), {
    applied: [],
    refused: [],
    equivocations: [],
  });
  const [proof] = reader.state.proofs;
  assert.ok(proof);
  assert.deepEqual(newcomer.state.addProof(proof).equivocations, [proof]);
  assert.deepEqual(newcomer.state.addProof(proof).equivocations, [], "no news the second time");
  for (const { state } of [reader, newcomer]) {
    assert.deepEqual([...state.entries], []);
    assert.deepEqual(state.heads, []);
  }
});

Deno.test("an invalid proof of equivocation bans no worker", () => {
  using honest = replica("w1");
  using later = replica("w1", 2);
  using reader = replica("w2");
  const first = honest.write("available");
  const second = honest.write("busy");
  const [one, other] = proofOf("evil");
  const flaws: Record<string, [Equivocation, RegExp]> = {
    "two changes, one after the other": [[first, second], /same sequence number/],
    "one change twice": [[first, first], /same sequence number/],
    "the first words of two lives": [[first, later.write("busy")], /same sequence number/],
    "changes of two workers": [[first, one], /same author/],
    "a change by another's hand": [[first, { ...other, author: peer("w1") }], /signature/],
    "a spoilt signature": [[one, { ...other, signature: "AAAA" }], /signature/],
    "another life's actor": [[one, { ...other, incarnation: 2 }], /actor/],
    "too many bytes": [[one, { ...other, change: "A".repeat(48 * 1024) }], /at most/],
  };
  for (const [name, [proof, reason]] of Object.entries(flaws)) {
    const { refused, equivocations } = reader.state.addProof(proof);
    assert.match(refused.join(), reason, name);
    assert.deepEqual(equivocations, [], name);
  }
  assert.deepEqual(reader.state.merge([first, second]).refused, []);
});

Deno.test("proofs of equivocation beyond the limit are refused", () => {
  using reader = replica("w1");
  for (let index = 0; index < EQUIVOCATORS_MAX; index++) {
    reader.state.addProof(proofOf(`evil${index}`));
  }
  const { refused, equivocations } = reader.state.addProof(proofOf("late"));
  assert.match(refused.join(), /Too many workers have sent conflicting changes/);
  assert.deepEqual(equivocations, []);
  assert.equal(reader.state.proofs.length, EQUIVOCATORS_MAX);
});
