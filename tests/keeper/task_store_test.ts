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
    const queued = task({});
    const done = task({ runs: [run(1, "succeeded")] });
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

Deno.test("task store: a deferred record is written at once, and shares the next flush", () =>
  withFolder(async (folder) => {
    using restore = new DisposableStack();
    const { syncDataSync } = Deno.FsFile.prototype;
    restore.defer(() => void (Deno.FsFile.prototype.syncDataSync = syncDataSync));
    let flushes = 0;
    Deno.FsFile.prototype.syncDataSync = () => void flushes++;
    const store = new TaskStore(folder, SILENT_LOG);
    const done = task({ runs: [run(1, "succeeded")] });
    const save = (one: typeof done, defersFlush: boolean) => {
      store.save(one, { defersFlush });
      store.write(Infinity);
      return flushes;
    };
    store.describe({
      info: done.info,
      room_id: selfOf("laptop", "a", "client").roomId,
      run_suffixes: "",
    });
    equal(save(task(), true), 1, "the first record has the header");
    equal(save(done, true), 1);
    deepEqual(new TaskStore(folder, SILENT_LOG).read(done.info.id), [done]);
    equal(save(done, false), 2);
    store.flush();
    equal(save(done, true), 2);
    store.flush();
    equal(flushes, 3);
    save(done, true);
    await store.forget(done.info.id, [done.info.id]);
    store.flush();
    equal(store.hasJournal(done.info.id), false);
  }));
