/** Tests which files a worker removes from its folder, and which it keeps. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { JobId } from "../../../lib/base/id.ts";
import { DAY_MS, instant } from "../../../lib/base/time.ts";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { WorkerStorage } from "../../../lib/files/jobs/worker_storage.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import {
  StorageCleaner,
  type StorageCleanerOptions,
} from "../../../lib/worker/jobs/storage_cleaner.ts";
import { eventually, withFolder } from "../../support/condition.ts";
import { jobServiceTests, ONE, TWO, WRITES } from "./job_service_scene.ts";
import { backdate, storedJobs, storeJob } from "./stored_job.ts";

/** A cleaner on a full disk, where the cache and each job free one byte. */
function cleanerIn(
  folder: string,
  busy: readonly JobId[] = [],
  changes: Partial<StorageCleanerOptions> = {},
): StorageCleaner {
  const capacity = storedJobs(folder).length + 1;
  const cache = {
    reclaimableBytes: 1,
    refresh: () => Promise.resolve(),
    clear: () => Promise.resolve(0),
    makeRoom: (): Promise<void> => Promise.resolve(void (cache.reclaimableBytes = 0)),
  };
  const log = { write: (_level: string, message: string) => match(message, /^Removed .* job-/) };
  return new StorageCleaner(
    {
      storage: new WorkerStorage(folder),
      cache,
      keepDays: 7,
      busyJobs: () => busy,
      clock: systemClock,
      checkClock: () => Promise.resolve(undefined),
      log,
      ...changes,
    },
    () => Promise.resolve(capacity - storedJobs(folder).length - cache.reclaimableBytes),
  );
}

Deno.test("storage cleaner: a large batch does not evict an unfetched model", () =>
  withFolder(async (folder) => {
    storeJob(folder, "job-amodel00", { days: 8 });
    for (let video = 100; video < 310; video++) {
      storeJob(folder, `job-video${video}`, { fetched: 0 });
    }
    await cleanerIn(folder).sweep();
    deepEqual([storedJobs(folder)[0], storedJobs(folder).length], ["job-amodel00", 201]);
  }));

Deno.test("storage cleaner: jobs and partial uploads expire by their state", () =>
  withFolder(async (folder) => {
    const lost = storeJob(folder, "job-lostckpt", { end: "job_lost", days: 30, fetched: 30 });
    await Deno.mkdir(lost.shelf);
    await Deno.writeTextFile(join(lost.shelf, "checkpoint"), "");
    storeJob(folder, "job-running0", { end: null, days: 400 });
    backdate(storeJob(folder, "job-longrun0", { days: 89 }).path, 120);
    storeJob(folder, "job-failed00", { end: "job_failed", days: 89 });
    storeJob(folder, "job-damaged0", { end: "nonsense", days: 400 });
    storeJob(folder, "job-fetched6", { days: 80, fetched: 6 });
    const kept = storedJobs(folder);
    storeJob(folder, "job-fetched8", { days: 8, fetched: 8 });
    storeJob(folder, "job-cancel00", { end: "job_cancelled", days: 8 });
    await Deno.mkdir(join(folder, "jobs", "job-crashed0.trash"));
    await Deno.mkdir(join(folder, "parts"));
    const recent = `${"a".repeat(64)}.part`;
    const old = `${"b".repeat(64)}.part`;
    for (const name of [recent, old]) await Deno.writeTextFile(join(folder, "parts", name), "");
    backdate(join(folder, "parts", old), 2);
    await cleanerIn(folder).sweep();
    deepEqual([storedJobs(folder), await namesIn(join(folder, "parts"))], [kept, [recent]]);
  }));

Deno.test("storage cleaner: a full disk costs the cache, then fetched jobs, and nothing else", () =>
  withFolder(async (folder) => {
    const { jobId } = storeJob(folder, "job-download", { fetched: 5 });
    storeJob(folder, "job-running0", { end: null });
    storeJob(folder, "job-unfetched", { days: 80 });
    const kept = storedJobs(folder);
    storeJob(folder, "job-znewer00", { fetched: 1 });
    storeJob(folder, "job-zolder00", { fetched: 2 });
    const cleaner = cleanerIn(folder, [jobId]);
    await cleaner.measureIfBelow(1);
    equal(Math.floor(cleaner.reclaimableBytes / 1_000), 3);
    for (
      const [bytes, ...left] of [[1, "job-znewer00", "job-zolder00"], [2, "job-znewer00"], [
        99,
      ]] as const
    ) {
      await cleaner.makeRoom(bytes);
      deepEqual(storedJobs(folder), [...kept, ...left]);
    }
  }));

/** Sweeps as a new process whose clock is `days` ahead, and returns its log. */
async function sweepAt(folder: string, days: number, doubt?: string): Promise<string> {
  const lines: string[] = [];
  await cleanerIn(folder, [], {
    clock: { now: () => instant(0), wallMs: () => Date.now() + days * DAY_MS },
    checkClock: () => Promise.resolve(doubt),
    log: { write: (_level, message) => void lines.push(message) },
  }).sweep();
  return lines.join("\n");
}

Deno.test("storage cleaner: nothing expires while the server disagrees, but a surplus goes", () =>
  withFolder(async (folder) => {
    storeJob(folder, "job-amodel00");
    for (let video = 100; video < 301; video++) {
      storeJob(folder, `job-video${video}`, { fetched: 0 });
    }
    match(await sweepAt(folder, 365, "the clock is wrong"), /are kept, because the clock is wrong/);
    deepEqual([storedJobs(folder)[0], storedJobs(folder).length], ["job-amodel00", 201]);
  }));

Deno.test("storage cleaner: a jump of the clock expires nothing, even if the server shares it", () =>
  withFolder(async (folder) => {
    storeJob(folder, "job-amodel00", { days: 3, fetched: 3 });
    await sweepAt(folder, 0);
    match(await sweepAt(folder, 365), /the clock has jumped/);
    equal(await sweepAt(folder, 365), "");
    // The clock is corrected, and the job gets its four remaining days.
    for (let day = 0.5; day < 4; day += 0.9) await sweepAt(folder, day);
    deepEqual(storedJobs(folder), ["job-amodel00"]);
    for (const day of [4.1, 5]) await sweepAt(folder, day);
    deepEqual(storedJobs(folder), []);
  }));

Deno.test("storage cleaner: results that a slow clock has dated outlive its correction", () =>
  withFolder(async (folder) => {
    storeJob(folder, "job-amodel00", { days: 9_000, fetched: 9_000 });
    await sweepAt(folder, -9_000);
    await sweepAt(folder, 0);
    deepEqual(storedJobs(folder), ["job-amodel00"]);
  }));

Deno.test("storage cleaner: only a download lets results and checkpoints expire", () =>
  withFolder(async (folder) => {
    const days = 4_000;
    storeJob(folder, "job-amodel00", { days });
    storeJob(folder, "job-failed00", { days, end: "job_failed" });
    storeJob(folder, "job-fetched0", { days, fetched: days });
    await storeJob(folder, "job-inpart00", { days, fetched: days }).markOmitted();
    const lost = storeJob(folder, "job-lost0000", { days, end: "job_lost", fetched: days });
    await Deno.rename(lost.output, lost.shelf);
    for (const [id, age] of [["job-oldlog00", 91], ["job-newlog00", 89]] as const) {
      const { output } = storeJob(folder, id, { days: age, end: "job_failed" });
      await Deno.remove(join(output, "best.ckpt"));
    }
    await sweepAt(folder, 0);
    deepEqual(storedJobs(folder), [
      "job-amodel00",
      "job-failed00",
      "job-inpart00",
      "job-lost0000",
      "job-newlog00",
    ]);
  }));

Deno.test("storage cleaner: says whose results fill the disk, and what to type", () =>
  withFolder(async (folder) => {
    storeJob(folder, "job-fetched0", { fetched: 0 });
    equal(await cleanerIn(folder, []).describeUnfetched(), "");
    for (
      const [id, client_id, bytes] of [
        ["job-aaaaaaaaaaaa", "desk", 1e6],
        ["job-bbbbbbbbbbbb", "laptop", 2e6],
        ["job-cccccccccccc", "laptop", 5e6],
      ] as const
    ) {
      const { path, output } = storeJob(folder, id);
      await Deno.writeTextFile(join(path, "job.json"), JSON.stringify({ client_id }));
      await Deno.writeFile(join(output, "best.ckpt"), new Uint8Array(bytes));
    }
    equal(
      await cleanerIn(folder, []).describeUnfetched(),
      ". It keeps results that nobody has downloaded: " +
        "7.0 MB of @laptop (job-cccccccccccc and 1 other job), 1.0 MB of @desk (job-aaaaaaaaaaaa). " +
        "Their owners can download them with `sleap-rtc results JOB`, " +
        "or run `sleap-rtc clean --discard JOB` on the worker to delete them",
    );
  }));

jobServiceTests("storage cleaner")(
  "a download is recorded, and other results are served after years",
  WRITES,
  async (lab) => {
    const client = await lab.client();
    for (const job of [ONE, TWO]) {
      await client.run(job);
      await client.next("job_done", job);
    }
    await client.fetch(TWO, join(lab.folder, "home"));
    await lab.nextLife(async () => {
      ok(await new JobFolder(join(lab.folder, "worker", "jobs"), TWO).fetchedMs());
      for (const job of [ONE, TWO]) backdate(join(lab.jobFolder(job), "events.jsonl"), 4_000);
      backdate(join(lab.jobFolder(TWO), "fetched"), 4_000);
    });
    await eventually("the sweep", () => !existsSync(lab.jobFolder(TWO)) || undefined);
    await (await lab.client()).fetch(ONE, join(lab.folder, "later"));
    deepEqual(readdirSync(join(lab.folder, "later")), readdirSync(join(lab.folder, "home")));
  },
);
