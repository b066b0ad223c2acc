/** The generator is repeatable, and covers every kind of job and fault. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { generateDay, PINNED_SEEDS } from "./generator.ts";
import { CPU_STAGES, JOB_KINDS, scheduleLines, STEP_ACTIONS, stepText } from "./schedule.ts";

const DAYS = Array.from({ length: 200 }, (_, index) => generateDay(index + 1));

Deno.test("lab day: a seed always gives the same schedule", () => {
  assert.deepEqual(generateDay(7), DAYS[6]);
  assert.notDeepEqual(generateDay(8).steps, DAYS[6]?.steps);
});

Deno.test("lab day: the seeds that pin past faults keep their days", () => {
  const digests = PINNED_SEEDS.map((seed) =>
    createHash("sha256").update(scheduleLines(generateDay(seed)).join("\n")).digest("hex")
  );
  assert.deepEqual(
    digests.map((digest) => digest.slice(0, 8)),
    [
      "3fa1681a",
      "9c905d06",
      "bf7796d7",
      "f68cb3f5",
      "f81c6273",
      "4209fec9",
      "813ef67d",
      "2cb7d0c2",
      "a15551ce",
      "4e630182",
      "b589caec",
    ],
  );
});

Deno.test("lab day: 200 seeds have every kind of job, every stage and every action", () => {
  const stages = DAYS.flatMap(({ jobs }) => jobs.flatMap(({ heldIn }) => heldIn ?? []));
  assert.deepEqual(new Set(stages), new Set(CPU_STAGES));
  const kinds = DAYS.flatMap(({ jobs }) => jobs.map(({ kind }) => kind));
  assert.deepEqual(new Set(kinds), new Set(JOB_KINDS));
  const drawn = DAYS.flatMap(({ steps, lateSteps }) => [...steps, ...lateSteps])
    .flatMap((step) => step.on === "clock" ? [] : `${step.on} ${step.action}`);
  const all = Object.entries(STEP_ACTIONS)
    .flatMap(([on, actions]) => actions.map((action) => `${on} ${action}`));
  assert.deepEqual(new Set(drawn), new Set(all));
});

Deno.test("lab day: each job is submitted before anything else happens to it", () => {
  for (const { seed, jobs, steps, lateSteps } of DAYS) {
    for (const { name } of jobs.filter(({ kind }) => kind !== "watch")) {
      const first = [...steps, ...lateSteps].map(stepText).find((text) =>
        text.startsWith(`job ${name}:`)
      );
      assert.match(first ?? "", /: (submit|begin)$/, `seed ${seed}`);
    }
  }
});
