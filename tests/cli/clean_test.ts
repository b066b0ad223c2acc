/** Tests `clean` on the folders of a worker and a pool. */

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { DAY_MS } from "../../lib/base/time.ts";
import { enter } from "../../lib/cli/dispatch.ts";
import { recordClock } from "../../lib/files/jobs/clock_file.ts";
import { FileCache } from "../../lib/files/transfer/file_cache.ts";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import type { Task } from "../../lib/keeper/core/task_record.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { holdWorkerFolder } from "../../lib/worker/worker_folder.ts";
import { INFO, run, task } from "../keeper/core/tasks.ts";
import { withFolder } from "../support/condition.ts";
import { storedJobs, storeJob } from "../worker/jobs/stored_job.ts";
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
    storeJob(seat.path, "job-fetched1", { days: 100, fetched: 100 });
    storeJob(worker.path, "job-fetched0", { fetched: 0 });
    storeJob(worker.path, "job-running0", { end: null });
    const file = join(storeJob(worker.path, "job-unfetched", { days: 4_000 }).output, "best.ckpt");
    const entry = { path: "input", ...await digestFile(file) };
    const cache = new FileCache(join(worker.path, "cache"), 1e6);
    const upload = join(home, "upload");
    await Deno.copyFile(file, upload);
    await cache.add(entry, upload, 0);
    match(await clean(0, "--dry-run"), /Would free 2\.\d kB/);
    await Deno.remove(upload);

    match(await clean(0, "--dry-run"), /job-unfetched +1\.\d kB\n[^]*Would free 3\.\d kB/);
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
    await cache.add(entry, file, 0);
    equal(await cache.has(entry), true);

    await clean(0, "--discard", "job-unfetched");
    deepEqual(storedJobs(worker.path), ["job-running0"]);
  }));

Deno.test("clean measures what keepers hold, and keeps open tasks however old they are", () =>
  withFolder(async (home) => {
    using worker = await holdWorkerFolder(join(home, "workers", "box"), 0);
    const client = join(home, "jobs");
    const records = {
      "job-queued000000": {},
      "job-unfetched000": { runs: [run(1, "succeeded")] },
      "job-fetched00000": { runs: [run(1, "succeeded", { is_fetched: true })] },
    };
    const write = (path: string, text: string, days = 400) => {
      Deno.mkdirSync(dirname(path), { recursive: true });
      Deno.writeTextFileSync(path, text);
      const time = new Date(Date.now() - days * DAY_MS);
      for (const aged of [path, dirname(path)]) Deno.utimeSync(aged, time, time);
    };
    for (const folder of [worker.path, client]) {
      for (const [id, change] of Object.entries(records)) {
        const { info, record } = task(change, { id: jobIdSchema.parse(id) });
        const header = { info, room_id: "yhqssgzh3s4f", run_suffixes: "" };
        write(join(folder, "tasks", `${id}.jsonl`), `${JSON.stringify({ id, header, record })}\n`);
        write(join(folder, "copies", id, "input"), "x".repeat(100));
      }
    }
    write(join(client, "tasks", "job-future000000.jsonl"), `{"version":9}\n`);
    const recent = `${"a".repeat(64)}.part`;
    const old = `${"b".repeat(64)}.part`;
    write(join(worker.path, "parts", old), "x".repeat(10));
    write(join(worker.path, "parts", recent), "x".repeat(20), 0);

    const io = fakeIo({ env: { SLEAP_RTC_HOME: home } });
    equal(await enter(["clean", "--json"], io), 0, io.errLines.join());
    const { folders: [{ usage }] } = JSON.parse(io.outLines.join(""));
    const [journals, ...rest] = usage;
    deepEqual([journals.kind, journals.freed_bytes], ["records", 0]);
    deepEqual(
      new Set(rest.map((row: object) => Object.values(row).join(" "))),
      new Set(["live 100 0", "unfetched 100 0", "backups 100 0", "temporary 30 10"]),
    );
    const left = (...parts: string[]) => readdirSync(join(...parts)).toSorted();
    const open = ["job-queued000000", "job-unfetched000"];
    deepEqual(left(worker.path, "copies"), Object.keys(records).toSorted());
    deepEqual(left(worker.path, "parts"), [recent]);
    deepEqual(left(client, "copies"), open);
    deepEqual(left(client, "tasks"), ["job-future000000", ...open].map((id) => `${id}.jsonl`));
  }));

Deno.test("clean keeps a downloaded model until the predictions that wait for it are over", () =>
  withFolder(async (home) => {
    using worker = await holdWorkerFolder(join(home, "workers", "box"), 0);
    using pool = await holdWorkerFolder(join(home, "pools", "hpc"), 0);
    using seat = await holdWorkerFolder(join(pool.path, "workers", "1"), 0);
    const model = jobIdSchema.parse("job-model0000000");
    const prediction = INFO.id;
    const save = ({ info, record }: Task) => {
      const line = {
        id: info.id,
        header: { info, room_id: "yhqssgzh3s4f", run_suffixes: "" },
        record,
      };
      for (const { path } of [worker, pool]) {
        Deno.mkdirSync(join(path, "tasks"), { recursive: true });
        Deno.writeTextFileSync(
          join(path, "tasks", `${info.id}.jsonl`),
          `${JSON.stringify(line)}\n`,
        );
      }
    };
    const leftByClean = async () => {
      equal(await enter(["clean"], fakeIo({ env: { SLEAP_RTC_HOME: home } })), 0);
      return [worker, seat].flatMap(({ path }) => storedJobs(path));
    };
    for (const { path } of [worker, seat]) storeJob(path, model, { days: 30, fetched: 30 });
    save(task({ runs: [run(1, "succeeded", { is_fetched: true })] }, { id: model }));
    save(task({}, { id: prediction, after: [model] }));
    deepEqual(await leftByClean(), [model, model]);
    save(task({ request: "cancel" }, { id: prediction, after: [model] }));
    deepEqual(await leftByClean(), []);
  }));

Deno.test("clean does not count the days since a worker last ran, unless a server confirms them", () =>
  withFolder(async (home) => {
    using worker = await holdWorkerFolder(join(home, "workers", "box"), 0);
    const { output } = storeJob(worker.path, "job-logonly0", { end: "job_failed", days: 365 });
    await Deno.remove(join(output, "best.ckpt"));
    await recordClock(worker.path, Date.now() - 365 * DAY_MS, SILENT_LOG);
    let serverMs = Date.now() - 365 * DAY_MS;
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => Response.json({ status: "ok", version: "0.2.0", timestamp: new Date(serverMs) }),
    );
    const room = {
      SLEAP_RTC_SERVER: `http://127.0.0.1:${server.addr.port}`,
      SLEAP_RTC_ROOM_ID: "yhqssgzh3s4f",
      SLEAP_RTC_ROOM_TOKEN: "a".repeat(26),
      SLEAP_RTC_ROOM_SECRET: "b".repeat(26),
    };
    const clean = async (env = {}) => {
      const io = fakeIo({ env: { SLEAP_RTC_HOME: home, ...env } });
      equal(await enter(["clean"], io), 0, io.errLines.join());
      return `${storedJobs(worker.path)}: ${io.errLines}`;
    };
    match(await clean(), /^job-logonly0: .*because there is no room/);
    match(await clean(room), /^job-logonly0: .*clock is .* ahead of the server's/);
    serverMs = Date.now();
    equal(await clean(room), ": ");
  }));

Deno.test("clean finds the folders of worker.slurm, also of its first version, whatever the data folder", () =>
  withFolder(async (home) => {
    const folders = [".local/share/sleap-rtc/slurm/41", ".sleap-rtc/slurm/7"].map((at) =>
      join(home, at)
    );
    for (const folder of folders) {
      using _worker = await holdWorkerFolder(folder, 0);
      storeJob(folder, "job-fetched0", { fetched: 0 });
      storeJob(folder, "job-unfetched");
      await Deno.mkdir(join(folder, "cache"));
      await Deno.writeTextFile(join(folder, "cache", "a".repeat(64)), "video");
    }
    const io = fakeIo({ env: { HOME: home, SLEAP_RTC_HOME: join(home, "scratch") } });
    equal(await enter(["clean"], io), 0, io.errLines.join());
    for (const folder of folders) {
      deepEqual(storedJobs(folder), ["job-unfetched"]);
      equal(existsSync(join(folder, "cache", "a".repeat(64))), false);
    }
  }));
