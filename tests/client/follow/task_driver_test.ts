/** Tests what a command reports about a task whose start a worker has refused. */

import { equal } from "node:assert/strict";
import { queueEventOf } from "../../../lib/client/follow/task_driver.ts";
import type { LocalKeeper } from "../../../lib/keeper/local_keeper.ts";
import { INFO, run, task } from "../../keeper/core/tasks.ts";

const FULL = "Not enough disk space";

/** Between two attempts, the room's queue has no request for the task. */
const KEEPER = {
  scheduler: { operationsOf: () => [] },
  store: { runId: () => INFO.id },
  list: { workers: [], waiting: [] },
} as unknown as LocalKeeper;

const CASES = [
  ["before its first run", [], FULL],
  ["after a lost run", [run(1, "lost")], FULL],
  ["before a run that was lost since", [run(1, "lost", { at_ms: 2 })], undefined],
  ["while it runs", [run(1)], undefined],
  ["after it has failed", [run(1, "failed")], undefined],
] as const;

for (const [when, runs, wanted] of CASES) {
  Deno.test(`a refusal of a task ${when} is ${wanted ? "" : "not "}reported`, () => {
    const refused = task({ runs: [...runs], trouble: { at_ms: 1, reason: FULL } });
    const event = queueEventOf(refused, KEEPER);
    equal(event?.type === "waiting" ? event.queueStatus.trouble : event, wanted);
  });
}
