/** Simulates the cancellation of a large batch whose submitting command was killed. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { SECOND_MS } from "../../../../lib/base/time.ts";
import { isFinished, taskState } from "../../../../lib/keeper/core/task_record.ts";
import { taskIdIn } from "../../../../lib/protocol/job/task.ts";
import { INFO } from "../../../keeper/core/tasks.ts";
import { PLAN_CODE } from "./plan_code.ts";
import { PlanReferee } from "./plan_referee.ts";
import { type Role, SimHost } from "./sim_host.ts";
import { SimKeeper, type Stage } from "./sim_keeper.ts";
import { SimRoom } from "./sim_room.ts";

const VIDEOS = 3_000;
/** The submitter is killed when this many tasks have reached a worker. */
const HANDED_OVER = 1_000;
/** For a view of the room, and for the cancellation to travel. */
const SPREAD_S = 5;

Deno.test("plans: no video starts once a killed submitter's batch is cancelled", () => {
  const room = new SimRoom(1);
  const [keepers, referee] = [new Map<SimHost, SimKeeper>(), new PlanReferee(room)];
  const stage: Stage = { room, code: PLAN_CODE, referee, keepers, viewLag: 1, crash() {} };
  const add = (name: string, role: Role) => {
    const host = new SimHost(name, role, { machine: name, person: "ann" }, room.timeline);
    room.hosts.push(host);
    return host;
  };
  const start = (host: SimHost, options?: { drives: boolean }) => {
    host.boot();
    const keeper = new SimKeeper(host, stage);
    keepers.set(host, keeper);
    room.members.set(host, keeper);
    keeper.restore(options);
    return keeper;
  };
  const wait = (seconds: number) => {
    for (let left = seconds; left > 0; left--) {
      room.timeline.run(room.now + SECOND_MS);
      room.openLinks();
      for (const keeper of keepers.values()) keeper.tick();
      room.grant(() => {});
    }
  };
  const [worker, laptop] = [add("w1", "worker"), add("ann", "laptop")];
  const ids = Array.from({ length: VIDEOS }, (_, at) => taskIdIn(INFO.id, at + 1));
  const owner = { client_id: laptop.id, pass: { name: "ann", key: "", made_at: 0 } };
  start(worker);
  const submitter = start(laptop);
  for (const id of ids) {
    submitter.submit({ ...INFO, id, owner, count: VIDEOS, submitted_at_ms: room.wallMs });
  }
  while (worker.journal.size < HANDED_OVER) wait(1);
  keepers.delete(laptop);
  laptop.state = "off";
  room.closeLinks();
  wait(30);
  ok(worker.runs.length > 0 && worker.inputs.size > HANDED_OVER / 2);

  // As in `cancel`, this process does not take over the submission.
  const canceller = start(laptop, { drives: false });
  wait(1);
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
  wait(SPREAD_S);
  const started = worker.runs.length;
  wait(120);
  equal(worker.runs.length, started);
  deepEqual([worker.work, worker.inputs.size, room.requests.size], [undefined, 0, 0]);
  deepEqual(ids.flatMap((id) => canceller.scheduler.operationsOf(id)), []);
});
