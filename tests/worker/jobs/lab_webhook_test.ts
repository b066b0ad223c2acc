/** Tests how the worker with the lab's webhook remembers its posts. */

import { deepEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { JobId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { DAY_MS } from "../../../lib/base/time.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import type { JobNotification } from "../../../lib/net/notification/webhook.ts";
import { CORRECT_AFTER_MS, LabWebhook } from "../../../lib/worker/jobs/lab_webhook.ts";
import { until, withFolder } from "../../support/condition.ts";
import { holdTimers } from "../../support/held_timers.ts";

const LOCAL = { hostname: "127.0.0.1", port: 0, onListen() {} };

function finished(job_id: JobId, state: string) {
  const counts = { succeeded: 0, failed: 0, cancelled: 0, [state]: 1 };
  const notice = { job_id, person: "ann", run_name: "mice", ...counts };
  return { type: "job_finished", notice } as const;
}

Deno.test("a post is remembered although the worker's clock is days ahead of its disk's", () =>
  withFolder(async (home) => {
    await using server = Deno.serve(LOCAL, () => new Response());
    const folder = join(home, "notified");
    const job_id = newJobId();
    const now = Date.now;
    const expired = join(folder, newJobId());
    const longAgo = new Date(now() - 3 * DAY_MS);
    await Deno.mkdir(folder);
    await Deno.writeTextFile(expired, "");
    await Deno.utime(expired, longAgo, longAgo);
    using stack = new DisposableStack();
    stack.defer(() => Date.now = now);
    Date.now = () => now() + 60 * DAY_MS;

    const url = new URL(`http://127.0.0.1:${server.addr.port}/`);
    const webhook = new LabWebhook({ url, home, log: SILENT_LOG, tasksOf: () => [], send() {} });
    webhook.hear(finished(job_id, "succeeded"));
    await until("the removal of the expired marker", () => !existsSync(expired));
    await webhook.stop();
    deepEqual((await namesIn(folder)).toSorted(), [job_id, `${job_id}.lock`]);
  }));

for (const first of ["failed", "cancelled"]) {
  Deno.test(`a late result corrects a ${first} post once, and nothing else is posted again`, () =>
    withFolder(async (home) => {
      const posts: JobNotification[] = [];
      await using server = Deno.serve(LOCAL, async (request) => {
        posts.push(await request.json());
        return new Response();
      });
      const url = new URL(`http://127.0.0.1:${server.addr.port}/`);
      const late = newJobId();
      const done = newJobId();
      const upgraded = newJobId();
      await Deno.mkdir(join(home, "notified"));
      await Deno.writeTextFile(join(home, "notified", upgraded), "");
      const notices = [
        [upgraded, "succeeded"],
        [done, "succeeded"],
        [done, first],
        [late, first],
        [late, "succeeded"],
        [late, first],
      ] as const;
      const errors: string[] = [];
      const log = { write: (_level: string, text: string) => void errors.push(text) };
      for (const _start of ["first", "after a restart"]) {
        const webhook = new LabWebhook({ url, home, log, tasksOf: () => [], send() {} });
        for (const [job_id, state] of notices) webhook.hear(finished(job_id, state));
        const isMarked = (id: JobId) => {
          const marker = join(home, "notified", id);
          return existsSync(marker) && Deno.readTextFileSync(marker) === "done";
        };
        await until("both successes", () => [late, done].every(isMarked));
        // A further post would be aborted here, and logged.
        await webhook.stop();
      }
      const statuses = (id: JobId) =>
        posts.flatMap((post) => post.job_id === id ? post.status : []);
      deepEqual([late, done, upgraded].map(statuses), [[first, "done"], ["done"], []]);
      deepEqual(errors, []);
    }));
}

Deno.test("late results correct the count of a failed batch, once for each burst", () =>
  withFolder(async (home) => {
    const posts: JobNotification[] = [];
    await using server = Deno.serve(LOCAL, async (request) => {
      posts.push(await request.json());
      return new Response();
    });
    const url = new URL(`http://127.0.0.1:${server.addr.port}/`);
    const webhook = new LabWebhook({ url, home, log: SILENT_LOG, tasksOf: () => [], send() {} });
    const { notice } = finished(newJobId(), "failed");
    const hear = (succeeded: number) =>
      webhook.hear({
        type: "job_finished",
        notice: { ...notice, succeeded, failed: 10 - succeeded },
      });
    using timers = holdTimers(CORRECT_AFTER_MS);
    hear(2);
    await until("the first post", () => posts.length === 1);
    for (const succeeded of [2, 5, 9, 3]) hear(succeeded);
    await until("the correction", () => (timers.fire(), posts.length === 2));
    await webhook.stop();
    deepEqual(posts.map(({ text }) => /\d+ of 10/.exec(text)?.[0]), ["2 of 10", "9 of 10"]);
  }));

Deno.test("a post has a job's name only if it was given", () =>
  withFolder(async (home) => {
    const texts: string[] = [];
    await using server = Deno.serve(LOCAL, async (request) => {
      texts.push((await request.json()).text);
      return new Response();
    });
    const url = new URL(`http://127.0.0.1:${server.addr.port}/`);
    const webhook = new LabWebhook({ url, home, log: SILENT_LOG, tasksOf: () => [], send() {} });
    const derived = finished(newJobId(), "succeeded");
    const given = finished(newJobId(), "succeeded");
    webhook.hear(derived);
    await until("the first post", () => texts.length === 1);
    webhook.hear({ ...given, notice: { ...given.notice, is_named: true } });
    await until("the second post", () => texts.length === 2);
    await webhook.stop();
    deepEqual(texts, [
      `${derived.notice.job_id} done (ann)`,
      `${given.notice.job_id} done: mice (ann)`,
    ]);
  }));
