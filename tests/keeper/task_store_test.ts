/** Tests the journal of a job's tasks. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { TaskStore } from "../../lib/keeper/task_store.ts";
import { parentJobId } from "../../lib/protocol/job/task.ts";
import { selfOf } from "../net/link/hello_self.ts";
import { withFolder } from "../support/condition.ts";
import { run, task } from "./core/tasks.ts";

Deno.test("task store: the changes between two flushes become one line, with the header", () =>
  withFolder(async (folder) => {
    const store = new TaskStore(folder, SILENT_LOG);
    const [queued, done] = [task({}), task({ runs: [run(1, "succeeded")] })];
    const { roomId: room_id } = selfOf("laptop", "a", "client");
    store.describe({ info: queued.info, room_id, run_suffixes: "" });
    store.save(queued);
    store.save(done);
    store.flush();
    const jobId = parentJobId(done.info.id);
    const journal = await Deno.readTextFile(join(folder, "tasks", `${jobId}.jsonl`));
    equal(journal.trim().split("\n").length, 1);
    const read = new TaskStore(folder, SILENT_LOG).read(jobId);
    deepEqual(read.map(({ info, record }) => [info, record]), [[done.info, done.record]]);
  }));
