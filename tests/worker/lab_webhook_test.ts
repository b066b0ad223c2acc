/** Tests how the worker with the lab's webhook remembers its posts. */

import { deepEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { DAY_MS } from "../../lib/base/time.ts";
import { namesIn } from "../../lib/os/folder_content.ts";
import { newJobId } from "../../lib/os/random_ids.ts";
import { LabWebhook } from "../../lib/worker/lab_webhook.ts";
import { until, withFolder } from "../support/condition.ts";

Deno.test("a post is remembered although the worker's clock is days ahead of its disk's", () =>
  withFolder(async (home) => {
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response(),
    );
    const [folder, job_id, now] = [join(home, "notified"), newJobId(), Date.now];
    const [expired, longAgo] = [join(folder, newJobId()), new Date(now() - 3 * DAY_MS)];
    await Deno.mkdir(folder);
    await Deno.writeTextFile(expired, "");
    await Deno.utime(expired, longAgo, longAgo);
    using stack = new DisposableStack();
    stack.defer(() => Date.now = now);
    Date.now = () => now() + 60 * DAY_MS;

    const url = new URL(`http://127.0.0.1:${server.addr.port}/`);
    const webhook = new LabWebhook({ url, home, log: SILENT_LOG, tasksOf: () => [], send() {} });
    const notice = {
      job_id,
      person: "ann",
      run_name: "mice",
      succeeded: 1,
      failed: 0,
      cancelled: 0,
    };
    webhook.hear({ type: "job_finished", notice });
    await until("the removal of the expired marker", () => !existsSync(expired));
    await webhook.stop();
    deepEqual((await namesIn(folder)).toSorted(), [job_id, `${job_id}.lock`]);
  }));
