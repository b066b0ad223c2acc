/** Runs a small sample of the plan simulation. `deno task simulate --plans` runs more. */

import assert from "node:assert/strict";
import { isFinished, taskState } from "../../../../lib/keeper/core/task_record.ts";
import { PLAN_CODE } from "./plan_code.ts";
import {
  cancelsBatches,
  joinsLate,
  replacesWorkers,
  silencesWorkers,
  simulatePlans,
} from "./plan_simulation.ts";

Deno.test("plans: 30 seeds keep the invariants, and a third of them evict inputs", () => {
  let evicting = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const { violation, evictions } = simulatePlans({ seed });
    assert.equal(violation, undefined, `deno task simulate --plans --seed ${seed} --trace`);
    if (evictions > 0) evicting++;
  }
  assert.ok(evicting >= 10, `only ${evicting} seeds evict`);
});

Deno.test("plans: 20 more seeds replace all workers, and lose nothing", () => {
  const seeds = Array.from({ length: 140 }, (_, at) => 31 + at).filter(replacesWorkers);
  assert.equal(seeds.length, 20);
  for (const seed of seeds) {
    const { violation } = simulatePlans({ seed });
    assert.equal(violation, undefined, `deno task simulate --plans --seed ${seed} --trace`);
  }
});

Deno.test("plans: 20 seeds stop workers before their replacements have joined, and lose nothing", () => {
  const seeds = Array.from({ length: 350 }, (_, at) => 1_001 + at).filter(joinsLate);
  assert.equal(seeds.length, 20);
  for (const seed of seeds) {
    const { violation } = simulatePlans({ seed });
    assert.equal(violation, undefined, `deno task simulate --plans --seed ${seed} --trace`);
  }
});

Deno.test("plans: a seed that cancels whole batches keeps the invariants", () => {
  const seed = 1_001;
  assert.ok(cancelsBatches(seed));
  const { violation } = simulatePlans({ seed });
  assert.equal(violation, undefined, `deno task simulate --plans --seed ${seed} --trace`);
});

Deno.test("plans: silent workers reveal a stop that takes a presumed loss for the end", () => {
  const code: typeof PLAN_CODE = {
    ...PLAN_CODE,
    mayContinue: (task) => !isFinished(taskState(task)),
  };
  const seeds = Array.from({ length: 1_000 }, (_, at) => 2_001 + at).filter(silencesWorkers);
  const seed = seeds.find((seed) =>
    simulatePlans({ seed, code }).violation?.includes("invariant 18:")
  );
  assert.ok(seed !== undefined);
  assert.equal(simulatePlans({ seed }).violation, undefined);
});

Deno.test("plans: two seeds in which a wipe takes a task's dependency keep the invariants", () => {
  for (const seed of [733_400, 743_836]) {
    const { violation } = simulatePlans({ seed });
    assert.equal(violation, undefined, `deno task simulate --plans --seed ${seed} --trace`);
  }
});

Deno.test("plans: a seed always has the same trace", () => {
  const [first, second, other] = [7, 7, 8].map((seed) => {
    const lines: string[] = [];
    simulatePlans({ seed, trace: (line) => lines.push(line) });
    return lines.join("\n");
  });
  assert.equal(first, second);
  assert.notEqual(first, other);
});
