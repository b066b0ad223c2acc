/** `clean` on the folders of a worker and a pool. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { enter } from "../../lib/cli/entrance.ts";
import { WorkerStorage } from "../../lib/runtime/jobs/worker_storage.ts";
import { FileCache } from "../../lib/runtime/transfer/file_cache.ts";
import { digestFile } from "../../lib/runtime/transfer/file_digest.ts";
import { holdWorkerFolder } from "../../lib/runtime/worker_folder.ts";
import { withFolder } from "../runtime/condition.ts";
import { storedJobs, storeJob } from "../runtime/jobs/stored_job.ts";
import { fakeIo } from "./fake_io.ts";

Deno.test("clean frees caches and fetched jobs of running workers, and other results only by name", () =>
  withFolder(async (home) => {
    const clean = async (code: number, ...args: string[]) => {
      const io = fakeIo({ env: { SLEAP_RTC_HOME: home } });
      equal(await enter(["clean", ...args], io), code, io.errLines.join());
      return [...io.outLines, ...io.errLines].join("\n");
    };
    match(await clean(0), /No job data/);
    using worker = await holdWorkerFolder(join(home, "workers", "box"), 0);
    using pool = await holdWorkerFolder(join(home, "pools", "hpc"), 0);
    using seat = await holdWorkerFolder(join(pool.path, "workers", "1"), 0);
    await new WorkerStorage(worker.path).saveKeepDays(365);
    storeJob(seat.path, "job-expired0", { days: 100 });
    storeJob(worker.path, "job-fetched0", { fetched: 0 });
    storeJob(worker.path, "job-running0", { end: null });
    const file = join(storeJob(worker.path, "job-unfetched", { days: 100 }).output, "best.ckpt");
    const entry = { path: "input", ...await digestFile(file) };
    const cache = new FileCache(join(worker.path, "cache"), 1e6);
    await cache.keep(entry, file, 0);

    match(await clean(0, "--dry-run"), /job-unfetched .* expires \d{4}-[^]*Would free 3\.\d kB/);
    match(await clean(2, "--discard", "job-running0"), /still active/);
    match(await clean(2, "--discard", "job-unknown0"), /No worker on this computer/);
    match(await clean(2, "--folder", join(worker.path, "cache")), /not\sa\sworker's\sfolder/);
    deepEqual([storedJobs(worker.path).length, await cache.has(entry)], [3, true]);

    const { folders: [{ usage }] } = JSON.parse(await clean(0, "--json"));
    deepEqual(usage.at(-1), { kind: "cache", bytes: 1_000, freed_bytes: 1_000 });
    deepEqual([storedJobs(worker.path), storedJobs(seat.path)], [
      ["job-running0", "job-unfetched"],
      [],
    ]);
    equal(await cache.has(entry), false);
    await cache.keep(entry, file, 0);
    deepEqual([await cache.has(entry), cache.bytes], [true, 1_000]);

    await clean(0, "--discard", "job-unfetched");
    deepEqual(storedJobs(worker.path), ["job-running0"]);
  }));
