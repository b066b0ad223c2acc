/** Tests which files a worker removes from its folder, and which it keeps. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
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
      keepDays: 90,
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
    storeJob(folder, "job-damaged0", { end: "nonsense", days: 30 });
    storeJob(folder, "job-fetched6", { days: 80, fetched: 6 });
    const kept = storedJobs(folder);
    storeJob(folder, "job-expired0", { days: 91 });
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
    storeJob(folder, "job-amodel00", { days: 80 });
    await sweepAt(folder, 0);
    match(await sweepAt(folder, 365), /the clock has jumped/);
    equal(await sweepAt(folder, 365), "");
    // The clock is corrected, and the job gets its ten remaining days.
    for (let day = 0.5; day < 10; day += 0.9) await sweepAt(folder, day);
    deepEqual(storedJobs(folder), ["job-amodel00"]);
    for (const day of [10.3, 11]) await sweepAt(folder, day);
    deepEqual(storedJobs(folder), []);
  }));

Deno.test("storage cleaner: results that a slow clock has dated outlive its correction", () =>
  withFolder(async (folder) => {
    storeJob(folder, "job-amodel00", { days: 9_000 });
    await sweepAt(folder, -9_000);
    await sweepAt(folder, 0);
    deepEqual(storedJobs(folder), ["job-amodel00"]);
  }));

jobServiceTests("storage cleaner")(
  "a download is recorded, and expiry is explained",
  WRITES,
  async (lab) => {
    const client = await lab.client();
    for (const job of [ONE, TWO]) {
      await client.run(job);
      await client.next("job_done", job);
    }
    await client.fetch(TWO, join(lab.folder, "home"));
    await lab.nextLife(() =>
      Promise.resolve(backdate(join(lab.jobFolder(ONE), "events.jsonl"), 91))
    );
    ok(await new JobFolder(join(lab.folder, "worker", "jobs"), TWO).fetchedMs());
    await eventually(
      "the expiry in the log",
      () => lab.warnings.find((line) => line.includes(ONE)),
    );
    const later = await lab.client();
    later.end.say({ type: "job_fetch", job_id: ONE });
    match((await later.next("transfer_failed")).reason, /expired after 90 days/);
    later.follow(ONE, 0);
    equal((await later.next("job_refused")).code, "unknown_job");
  },
);
