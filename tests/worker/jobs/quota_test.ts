/** Tests how a worker recovers from its user's disk quota. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant } from "../../../lib/base/time.ts";
import { WorkerStorage } from "../../../lib/files/jobs/worker_storage.ts";
import { FileCache } from "../../../lib/files/transfer/file_cache.ts";
import { FileDestination } from "../../../lib/files/transfer/file_destination.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { freeBytes } from "../../../lib/os/disk_space.ts";
import { bytesIn, namesIn } from "../../../lib/os/folder_content.ts";
import { StorageCleaner } from "../../../lib/worker/jobs/storage_cleaner.ts";
import { testWithSpace } from "../../../lib/worker/trial_space.ts";
import { begin, MIB, noise, outcome, write } from "../../files/transfer/transfer_scene.ts";
import { withFolder } from "../../support/condition.ts";
import { storedJobs, storeJob } from "./stored_job.ts";

const QUOTA = Object.assign(new Error("write failed"), { code: "EDQUOT" });
const CACHED = "a".repeat(64);
const SHARED = "b".repeat(64);

/** A worker on a disk with plenty of space, whose quota is used up while `isOver` holds. */
async function workerIn(folder: string, isOver: () => boolean = () => false) {
  storeJob(folder, "job-fetched0", { fetched: 1 });
  storeJob(folder, "job-running0", { end: null });
  storeJob(folder, "job-unfetched", { days: 80 });
  await write(folder, { [`cache/${CACHED}`]: noise(9), [`cache/${SHARED}`]: noise(9) });
  await write(folder, { "parts/a.whole": noise(9), "parts/b.part": noise(9) });
  await Deno.link(join(folder, "cache", SHARED), join(folder, "kept"));
  const time = { ms: 0 };
  const cleaner = new StorageCleaner(
    {
      storage: new WorkerStorage(folder),
      cache: new FileCache(join(folder, "cache"), 1e9),
      keepDays: 90,
      busyJobs: () => [],
      clock: { now: () => instant(time.ms), wallMs: () => Date.now() },
      checkClock: () => Promise.resolve(undefined),
      log: SILENT_LOG,
    },
    freeBytes,
    () => Promise.resolve(isOver()),
  );
  return { cleaner, time };
}

Deno.test("quota: it costs the cache, leftovers and fetched jobs, and nothing else", () =>
  withFolder(async (folder) => {
    const { cleaner, time } = await workerIn(folder);
    deepEqual(await Promise.all([cleaner.relieveQuota(), cleaner.relieveQuota()]), [true, true]);
    deepEqual(
      [
        storedJobs(folder),
        await namesIn(join(folder, "cache")),
        await namesIn(join(folder, "parts")),
      ],
      [["job-running0", "job-unfetched"], [SHARED], ["b.part"]],
    );
    time.ms += 60_000;
    equal(await cleaner.relieveQuota(), false);
  }));

Deno.test("quota: a failed run frees space only if its error or a test shows the quota", () =>
  withFolder(async (folder) => {
    let isOver = false;
    const { cleaner } = await workerIn(folder, () => isOver);
    deepEqual([await cleaner.cleanAfter("KeyError"), storedJobs(folder).length], [undefined, 3]);
    equal(await cleaner.cleanAfter("OSError: [Errno 122] Disk quota exceeded"), "quota");
    equal(storedJobs(folder).length, 2);
    isOver = true;
    equal(await cleaner.cleanAfter("PytorchStreamWriter failed writing file"), "quota");
    equal(await cleaner.isOverQuota(), true);
    isOver = false;
    equal(await cleaner.isOverQuota(), false);
  }));

Deno.test("quota: a self-test is repeated after cleaning, and otherwise names the quota", () =>
  withFolder(async (folder) => {
    const { cleaner } = await workerIn(folder);
    const works = { state: "works", device: "cpu" } as const;
    const test = () =>
      storedJobs(folder).length > 2 ? Promise.reject(QUOTA) : Promise.resolve(works);
    deepEqual(await testWithSpace(cleaner, test), works);
    const result = await testWithSpace(cleaner, () => Promise.reject(QUOTA));
    match(result.state === "fails" ? result.reason : "", /^Disk quota exceeded: free some space/);
  }));

Deno.test("quota: a run shares a stored input only if no copy can fit, and only if it is intact", () =>
  withFolder(async (folder) => {
    await write(join(folder, "stored"), { video: noise(1_000) });
    const { files: [entry] } = await describeFolder(join(folder, "stored"));
    ok(entry);
    const stored = join(folder, "stored", "video");
    const input = join(folder, "inputs", "video");
    const place = async (isRelieved: boolean) => {
      let isCopying = true;
      const destination = new FileDestination({
        folder: join(folder, "inputs"),
        partsFolder: join(folder, "parts"),
        stored: () => Promise.resolve(stored),
        relieveQuota() {
          isCopying = false;
          return Promise.resolve(isRelieved);
        },
      });
      destination.prepare();
      return await destination.copyLocal(entry, () => {
        if (isCopying) throw QUOTA;
      });
    };
    await rejects(place(true), QUOTA);
    deepEqual(await namesIn(join(folder, "inputs")), []);
    equal(await place(false), true);
    equal((await Deno.stat(input)).nlink, 2);
    // A trainer without a sandbox can write to its input, and so to the stored file.
    await Deno.writeFile(input, new Uint8Array(1_000));
    await Deno.remove(input);
    await rejects(place(false), QUOTA);
    deepEqual(await namesIn(join(folder, "inputs")), []);
  }));

/** Uploads a file that exceeds the quota after its first block. Returns how that ends, and whether data stays. */
async function upload(folder: string, isRelieved: boolean): Promise<[string, boolean]> {
  const from = join(folder, "from");
  const to = join(folder, "to");
  await write(from, { video: noise(9 * MIB) });
  const [sent] = await outcome(
    await begin(await describeFolder(from), {
      from,
      to,
      receive: {
        relieveQuota: () => Promise.resolve(isRelieved),
        progress(bytes) {
          if (bytes > 0) throw QUOTA;
        },
      },
    }),
  );
  return [sent, await bytesIn(to) > 0];
}

Deno.test("quota: an upload keeps its data and loses only its link if space was freed", () =>
  withFolder(async (folder) =>
    deepEqual(await upload(folder, true), ["The connection closed", true])
  ));

Deno.test("quota: an upload that cannot fit names the quota, and leaves nothing", () =>
  withFolder(async (folder) => {
    const [sent, hasData] = await upload(folder, false);
    match(sent, /The disk for .* has reached its quota; free some space and try again$/);
    equal(hasData, false);
  }));
