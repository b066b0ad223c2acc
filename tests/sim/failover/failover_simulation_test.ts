/** The simulation of failover finds nothing in the real code, and each fault that is planted in a copy of it. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { withCopy } from "../planted/planted_fault.ts";
import { type FailoverCode, simulateFailover } from "./failover_simulation.ts";

const SEEDS = 300;

/** By file: the fault, what stands there, what is put there, and what must be reported. */
const PLANTED: Record<string, [string, string, string, RegExp][]> = {
  "standby.ts": [
    ["no grace time", "< mandate.grace_ms", "< 0", /that is well/],
    ["runs are not numbered", "run.number + 1", "run.number", /used again/],
    ["every keeper restarts", "heir !== undefined && heir !== self", "false", /two keepers/],
    ["every keeper defers", " && heir !== self", "", /nobody restarts/],
    ["a copy is dropped too soon", "return isRelieved", "return true", /only copy/],
    ["finished runs are repeated", "this.#memory.is_done && !this.#isWanted", "false", /repeated/],
    ["copies outlive the job", "survey.isClosed || ", "", /copy is left/],
  ],
  "run_guard.ts": [
    ["an old run goes on", "if (isNewerRun(run, own))", "if (false)", /two runs/],
    [
      "old results count",
      'state === "closed" || state === "moved"',
      'state !== "running"',
      /two runs/,
    ],
    ["a full keeper stays", "this.#passedOver.set(current, now);", "", /no keeper/],
  ],
  "job_survey.ts": [
    [
      "any key will do for a claim",
      "claimsAbout(key, by)",
      '[key, { ...key, signature: "guessed" }].flatMap((any) => claimsAbout(any, by))',
      /forged/,
    ],
    ["a dead keeper is waited for", " && isStaying(by)", "", /nobody restarts|only copy/],
  ],
};

Deno.test("failover: 20 seeds without a violation", () => {
  for (let seed = 1; seed <= 20; seed++) assert.equal(simulateFailover(seed), undefined, `${seed}`);
});

for (const [file, faults] of Object.entries(PLANTED)) {
  for (const [name, sound, faulty, report] of faults) {
    Deno.test(`failover: planted fault is found: ${name}`, () =>
      withCopy("lib/job/failover", [{ file, sound, faulty }], async (folder) => {
        const load = (name: string) => import(pathToFileURL(join(folder, name)).href);
        const code: FailoverCode = { ...await load("standby.ts"), ...await load("run_guard.ts") };
        for (let seed = 1; seed <= SEEDS; seed++) {
          if (!report.test(simulateFailover(seed, code) ?? "")) continue;
          return assert.equal(simulateFailover(seed), undefined, `seed ${seed}, without the fault`);
        }
        assert.fail(`None of ${SEEDS} seeds found it`);
      }));
  }
}

Deno.test("failover: where every worker has failed as keeper once, each is asked again", () => {
  assert.equal(simulateFailover(5097), undefined);
});

Deno.test("failover: the time that a laptop was closed is no part of a run's grace time", () => {
  assert.equal(simulateFailover(7778), undefined);
});
