/** Tests what a command does between the end of its tasks and its own. */

import { deepEqual, rejects } from "node:assert/strict";
import type { JobContext } from "../../../lib/client/connection/job_context.ts";
import { Following } from "../../../lib/client/follow/following.ts";
import { Failure } from "../../../lib/base/failure.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { INFO, task } from "../../keeper/core/tasks.ts";

Deno.test("a split job that fails on this computer waits until a worker has recorded that", async () => {
  const failed = task({ failure: "Its model was withdrawn" });
  const operations = [{ type: "replicate" }];
  const checks: boolean[] = [];
  const keeper = {
    scheduler: { get: () => failed, operationsOf: () => operations },
    onChange: () => new DisposableStack(),
    tasksOf: () => [failed],
    waitFor(_subject: string, isDone: () => boolean) {
      checks.push(isDone());
      operations.pop();
      checks.push(isDone());
      return Promise.resolve();
    },
  };
  const options = { signal: new AbortController().signal, log: SILENT_LOG };
  const context = { keeper, options } as unknown as JobContext;
  const target = { outputFolder: "results", layout: undefined };
  await using following = new Following(INFO.id, context, target, { watch() {} });
  const failure = new Failure("job_failed", "The job failed in shard 2 of 2");
  following.delivery.step = () => Promise.reject(failure);
  await rejects(following.end(), failure);
  deepEqual(checks, [false, true]);
});
