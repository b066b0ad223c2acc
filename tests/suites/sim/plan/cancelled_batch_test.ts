/** Simulates the cancellation of a large batch whose submitting command was killed, or still uploads. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { isFinished, taskState } from "../../../../lib/keeper/core/task_record.ts";
import { taskIdIn } from "../../../../lib/protocol/job/task.ts";
import { INFO } from "../../../keeper/core/tasks.ts";
import { ScriptedStage } from "./scripted_stage.ts";

const VIDEOS = 3_000;
/** The submitter is killed when this many tasks have reached a worker. */
const HANDED_OVER = 1_000;
/** For a view of the room, and for the cancellation to travel. */
const SPREAD_S = 5;

Deno.test("plans: no video starts once a killed submitter's batch is cancelled", () => {
  const stage = new ScriptedStage();
  const { room, referee } = stage;
  const worker = stage.add("w1", "worker");
  const laptop = stage.add("ann", "laptop");
  const ids = Array.from({ length: VIDEOS }, (_, at) => taskIdIn(INFO.id, at + 1));
  const owner = { client_id: laptop.id, pass: { name: "ann", key: "", made_at: 0 } };
  stage.start(worker);
  const submitter = stage.start(laptop);
  for (const id of ids) {
    submitter.submit({ ...INFO, id, owner, count: VIDEOS, submitted_at_ms: room.wallMs });
  }
  while (worker.journal.size < HANDED_OVER) stage.wait(1);
  stage.crash(laptop);
  stage.wait(30);
  ok(worker.runs.length > 0 && worker.inputs.size > HANDED_OVER / 2);

  // As in `cancel`, this process does not take over the submission.
  const canceller = stage.start(laptop, { drives: false });
  stage.wait(1);
  const open = [...canceller.scheduler.tasks].filter((task) => !isFinished(taskState(task)));
  for (const { info } of open) referee.of(info).isCancelled = true;
  canceller.step({
    type: "batch",
    inputs: open.map(({ info: { id } }) => ({
      type: "record_update",
      id,
      record: { request: "cancel" },
    })),
  });
  stage.wait(SPREAD_S);
  const started = worker.runs.length;
  stage.wait(120);
  equal(worker.runs.length, started);
  deepEqual([worker.work, worker.inputs.size, room.requests.size], [undefined, 0, 0]);
  deepEqual(ids.flatMap((id) => canceller.scheduler.operationsOf(id)), []);
});

for (const how of ["cancel", "stop"] as const) {
  Deno.test(`plans: after a ${how} from another computer, no further video of a batch starts`, () => {
    const stage = new ScriptedStage();
    const { room, referee } = stage;
    const worker = stage.add("w1", "worker");
    const laptop = stage.add("ann", "laptop");
    const ids = [1, 2, 3, 4].map((number) => taskIdIn(INFO.id, number));
    const first = taskIdIn(INFO.id, 1);
    const owner = { client_id: laptop.id, pass: { name: "ann", key: "", made_at: 0 } };
    const infos = ids.map((id) => ({ ...INFO, id, owner, count: 4, submitted_at_ms: room.wallMs }));
    const keeper = stage.start(worker);
    const submitter = stage.start(laptop);
    for (const info of infos.slice(0, 1)) submitter.submit(info);
    while (worker.runs.length === 0) stage.wait(1);

    // The laptop is away, so only the worker can refuse the videos that it sends later.
    stage.crash(laptop);
    for (const info of infos) referee.of(info).isCancelled = true;
    keeper.step({ type: "record_update", id: first, record: { request: how, job_request: how } });
    stage.wait(SPREAD_S);
    laptop.journal.clear();
    const returned = stage.start(laptop);
    for (const info of infos.slice(1)) returned.submit(info);
    stage.wait(120);

    equal(worker.runs.length, 1);
    const states = [...returned.scheduler.tasks].map(taskState);
    deepEqual(states, ["cancelled", "cancelled", "cancelled"]);
    equal(worker.runs[0]?.end?.state, how === "stop" ? "succeeded" : "cancelled");
  });
}
