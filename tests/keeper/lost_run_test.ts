/** Tests a run that succeeds although another keeper has recorded it as lost. */

import { deepEqual } from "node:assert/strict";
import { taskState } from "../../lib/keeper/core/task_record.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { selfOf } from "../net/link/hello_self.ts";
import { withFolder } from "../support/condition.ts";
import { WORKER } from "../support/linked_peers.ts";
import { run } from "./core/tasks.ts";
import { KeeperScene, specOf } from "./keeper_scene.ts";

Deno.test("a worker corrects the loss of its own run, but not for another member's run with that ID", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    const id = jobIdSchema.parse("job-first0000000");
    const [ann, bob] = [selfOf("ann", "a", "client"), selfOf("bob", "b", "client")];
    const runs = [run(1, "lost", { worker: WORKER.peerId })];
    await scene.offer(ann, id, { record: { holders: [], runs } });
    const success = {
      type: "job_done" as const,
      job_id: id,
      sequence: 1,
      attempt: 1,
      duration_ms: 1,
      stopped_early: false,
      results: { files: [] },
    };
    const states = [bob, ann].map((owner) => {
      scene.keeper.correctLoss(specOf(owner, id), success);
      return [...scene.keeper.tasks].map(taskState);
    });
    deepEqual(states, [["queued"], ["succeeded"]]);
  }));
