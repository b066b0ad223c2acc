/** Tests who is responsible for a task in each situation, and until when. */

import assert from "node:assert/strict";
import { DAY_MS } from "../../../lib/base/time.ts";
import { nextStep } from "../../../lib/keeper/core/next_step.ts";
import { nextStepText } from "../../../lib/keeper/core/next_step_text.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import type { TaskInfo, TaskRecord } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { held, INFO, keeper, roomFacts, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const TRAINING = task({}, { id: jobIdSchema.parse("job-bbbbbbbbbbbb") });
const ON_B = { holders: held("inputs", B) };
const DONE = { runs: [run(1, "succeeded")] };

type Case = [string, Partial<TaskRecord>, online: SeenWorker[], string, Partial<TaskInfo>?];

const CASES: Case[] = [
  ["not handed over", {}, [A], "submitter, day 60"],
  ["kept", ON_B, [B], "keeper, day 60"],
  ["kept by an offline worker", ON_B, [A], "offline_workers inputs, day 60"],
  ["waiting for a training", ON_B, [B], "keeper, day Infinity", { after: [TRAINING.info.id] }],
  ["running", { runs: [run(1)] }, [A], "runner"],
  ["running on an offline worker", { runs: [run(1)] }, [B], "offline_workers run, day 60"],
  ["the same, with a backup", { ...ON_B, runs: [run(1)] }, [B], "keeper, day 60"],
  [
    "the same, but it must not restart",
    { ...ON_B, runs: [run(1)] },
    [B],
    "offline_workers run, day 60",
    { runs_max: 1 },
  ],
  ["finished", DONE, [A], "owner"],
  ["finished on an offline worker", DONE, [B], "offline_workers results, day Infinity"],
  ["the same, with a keeper that can repeat it", { ...ON_B, ...DONE }, [B], "keeper, day 60"],
  ["downloaded", { runs: [run(1, "succeeded", { is_fetched: true })] }, [], "nobody"],
  ["failed", { failure: "It has no model" }, [], "nobody"],
  ["cancelled", { request: "cancel" }, [], "nobody"],
];

for (const [name, record, online, expected, terms] of CASES) {
  Deno.test(`next step: ${name}`, () => {
    const own = task(record, terms);
    const step = nextStep(own, roomFacts(online.map(({ peer_id }) => peer_id), [own, TRAINING]));
    const have = "have" in step ? ` ${step.have}` : "";
    const until = "untilMs" in step ? `, day ${step.untilMs / DAY_MS}` : "";
    assert.equal(`${step.actor}${have}${until}`, expected);
  });
}

Deno.test("next step: a result on a worker that has left is called that, with the remedy", () => {
  const own = task(DONE);
  assert.equal(
    nextStepText(INFO.id, nextStep(own, roomFacts([], [own])), 10 * DAY_MS),
    "Its results are on a, which has left the room. Start that worker again with the same --name " +
      "and --folder.",
  );
});
