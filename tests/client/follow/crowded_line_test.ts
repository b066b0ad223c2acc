/** Tests which tasks are followed at once on a slow line. */

import { equal } from "node:assert/strict";
import { isCrowdedOut } from "../../../lib/client/follow/crowded_line.ts";
import { run, task } from "../../keeper/core/tasks.ts";
import { idOf } from "../../pool/core/members.ts";

const TASKS = {
  queued: task(),
  running: task({ runs: [run(1)] }),
  finished: task({ runs: [run(1, "succeeded")] }),
  distant: task({ runs: [run(1, "succeeded", { worker: idOf("other") })] }),
};

for (
  const [next, followed, waits] of [
    ["finished", "finished", true],
    ["running", "finished", true],
    ["running", "running", true],
    ["finished", "running", false],
    ["distant", "finished", false],
    ["queued", "finished", false],
    ["finished", "queued", false],
  ] as const
) {
  Deno.test(`slow line: a ${next} task ${waits ? "waits" : "does not wait"} for a ${followed} one`, () => {
    equal(isCrowdedOut(TASKS[next], [TASKS[followed]]), waits);
  });
}
