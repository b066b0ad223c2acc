/** Tests a run that succeeds although another keeper has recorded it as lost. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { taskState } from "../../lib/keeper/core/task_record.ts";
import { RoomKeeper } from "../../lib/keeper/room_keeper.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import {
  type FailoverOptions,
  FailoverService,
} from "../../lib/worker/failover/failover_service.ts";
import { selfOf } from "../net/link/hello_self.ts";
import { until, withFolder } from "../support/condition.ts";
import { WORKER } from "../support/linked_peers.ts";
import { run } from "./core/tasks.ts";
import { keeperOptions, KeeperScene, specOf } from "./keeper_scene.ts";

const ID = jobIdSchema.parse("job-first0000000");
const RECORD = { holders: [], runs: [run(1, "lost", { worker: WORKER.peerId })] };
const SUCCESS = {
  type: "job_done" as const,
  job_id: ID,
  sequence: 1,
  attempt: 1,
  duration_ms: 1,
  stopped_early: false,
  results: { files: [] },
};

/** A run has its folder before its verdict is written there. */
function createRunFolder(folder: string): Promise<void> {
  return Deno.mkdir(join(folder, "jobs", ID), { recursive: true });
}

Deno.test("a worker corrects the loss of its own run, but not for another member's run with that ID", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    const ann = selfOf("ann", "a", "client");
    const bob = selfOf("bob", "b", "client");
    await scene.offer(ann, ID, { record: RECORD });
    await createRunFolder(folder);
    const states = [bob, ann].map((owner) => {
      scene.keeper.resultUpdates.correctLoss(specOf(owner, ID), SUCCESS);
      return [...scene.keeper.tasks].map(taskState);
    });
    deepEqual(states, [["queued"], ["succeeded"]]);
  }));

Deno.test("a worker corrects the loss as soon as the run succeeds", () =>
  withFolder(async (folder) => {
    const options = keeperOptions(folder);
    const jobService = { uploads: options.uploads } as FailoverOptions["jobService"];
    const service = new FailoverService({ ...options, home: folder, jobService });
    await service.recover();
    try {
      const ann = selfOf("ann", "a", "client");
      await new KeeperScene(service.keeper).offer(ann, ID, { record: RECORD });
      await createRunFolder(folder);
      const started = { jobId: ID, slots: [0], owner: { client_id: ann.peerId } };
      service.observe({ type: "run", ...started, spec: specOf(ann, ID), reported: undefined });
      deepEqual([...service.keeper.tasks].map(taskState), ["queued"]);
      service.observe({ type: "note", event: SUCCESS, reported: undefined });
      deepEqual([...service.keeper.tasks].map(taskState), ["succeeded"]);
    } finally {
      await service.stop();
    }
  }));

for (const state of ["failed", "cancelled"] as const) {
  Deno.test(`a ${state} job finishes again when its lost first run succeeds`, () =>
    withFolder(async (folder) => {
      const endings: string[] = [];
      const keeper: RoomKeeper = new RoomKeeper({
        ...keeperOptions(folder),
        finished: (jobId) => void endings.push(...keeper.tasksOf(jobId).map(taskState)),
      });
      await keeper.recover();
      await using scene = new KeeperScene(keeper);
      const ann = selfOf("ann", "a", "client");
      await scene.offer(ann, ID, {
        record: {
          ...RECORD,
          runs: [...RECORD.runs, run(2, state)],
          ...(state === "cancelled" && { request: "cancel" }),
        },
      });
      await until("the first ending", () => endings.length > 0);
      await createRunFolder(folder);
      keeper.resultUpdates.correctLoss(specOf(ann, ID), SUCCESS);
      await until("the success", () => endings.length > 1);
      deepEqual(endings, [state, "succeeded"]);
    }));
}
