/** Tests the pool simulation, and that it finds planted faults. */

import { equal, ok } from "node:assert/strict";
import type { Allocation } from "../../../../lib/pool/core/allocation.ts";
import { simulatePool, type Stepping } from "./pool_simulation.ts";

const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);

Deno.test("a pool keeps its invariants on a troubled cluster, and leaves nothing behind", () => {
  for (const seed of SEEDS) equal(simulatePool(seed), undefined, `seed ${seed}`);
});

/** Makes the pool see allocations in state `real` as being in `state`. */
function mistaking(real: Allocation["state"], state: Allocation["state"]): Stepping {
  return (pool, input, now) => {
    if (input.type !== "listed") return pool.step(input, now);
    const allocations = input.allocations.map((one) =>
      one.state === real ? { ...one, state } : one
    );
    return pool.step({ ...input, allocations }, now);
  };
}

const PLANTED: readonly (readonly [string, RegExp, Stepping])[] = [
  ["overlooks pending jobs", /--max|share a seat/, mistaking("pending", "preempted")],
  [
    "mistakes running jobs for pending ones",
    /reported gone|was cancelled/,
    mistaking("running", "pending"),
  ],
  ["counts no failed start", /does not pause/, mistaking("ended", "preempted")],
  ["waits for a held job", /No rest/, mistaking("stuck", "running")],
  [
    "mistakes a lost answer for a refusal",
    /--max|share a seat/,
    (pool, input, now) => input.type === "failed" ? [] : pool.step(input, now),
  ],
  [
    "does not report dead workers",
    /[1-9] dead workers/,
    (pool, input, now) => pool.step(input, now).filter(({ type }) => type !== "forget"),
  ],
  ["counts each job twice", /than would help/, (pool, input, now) => {
    if (input.type !== "tick") return pool.step(input, now);
    const waiting = input.room.waiting.flatMap((one) => [one, one]);
    return pool.step({ ...input, room: { ...input.room, waiting } }, now);
  }],
];

for (const [fault, violation, stepping] of PLANTED) {
  Deno.test(`the simulation finds a pool that ${fault}`, () => {
    ok(SEEDS.some((seed) => violation.test(simulatePool(seed, stepping) ?? "")));
  });
}
