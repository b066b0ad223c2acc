/** Tests what a command does as a service: its status file, its wait for disks, and the journal. */

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync, fstatSync } from "node:fs";
import { join } from "node:path";
import { enter } from "../../../lib/cli/dispatch.ts";
import { openLog } from "../../../lib/cli/option/log_option.ts";
import { startService } from "../../../lib/cli/service/service_start.ts";
import { RunFolder } from "../../../lib/files/jobs/run_folder.ts";
import { awaitStart } from "../../../lib/service/service_readiness.ts";
import { readServiceStatus, writeServiceStatus } from "../../../lib/service/service_status.ts";
import { until, withFolder } from "../../support/condition.ts";
import { fakeIo } from "../fake_io.ts";

const ON_LINUX = { ignore: Deno.build.os !== "linux" };

Deno.test("service: a failed start records its error, and keeps the last worker", () =>
  withFolder(async (home) => {
    const path = join(home, "status.json");
    const worker = { name: "box", folder: "/scratch" };
    writeServiceStatus(path, { started_at_ms: 0, phase: { type: "ready" }, worker });
    const io = fakeIo({ env: { SLEAP_RTC_HOME: home } });
    equal(await enter(["--status-file", path, "worker"], io), 2);
    const message = io.errLines.at(-1)?.replace("Error: ", "");
    match(message ?? "", /Not in a room/);
    deepEqual(await readServiceStatus(path), {
      started_at_ms: performance.timeOrigin,
      phase: { type: "failed", message },
      worker,
    });
  }));

Deno.test("service: a start that never ends is reported", () =>
  withFolder(async (folder) => {
    let notices = 0;
    const outcome = await awaitStart({
      statusFile: join(folder, "status.json"),
      requestedAtMs: 0,
      launchMs: 0,
      isRunning: () => Promise.resolve(true),
      pause: () => Promise.resolve(),
      onSlow: () => notices++,
    });
    deepEqual([outcome.type, notices], ["failed", 1]);
  }));

Deno.test(
  "service: nothing is written before its disk is mounted",
  ON_LINUX,
  () =>
    withFolder(async (folder) => {
      const disk = join(folder, "disk");
      const path = join(folder, "status.json");
      await Deno.mkdir(disk);
      const io = fakeIo();
      const start = startService(["--status-file", path, "--await-mount", disk, "worker"], io);
      await until("the notice", () => io.errLines.length > 0);
      match(io.errLines.join(), /Waiting for \S+disk to be mounted/);
      equal(existsSync(path), false);
      // Like a mount, this puts another file system at the path.
      await Deno.remove(disk);
      await Deno.symlink("/proc", disk);
      deepEqual((await start).command, ["worker"]);
    }),
);

Deno.test("service: lines get a priority only if the journal reads them", ON_LINUX, async () => {
  const { dev, ino } = fstatSync(2);
  for (const [stream, start] of [[`${dev}:${ino}`, /^<4>\{/], ["0:0", /^\{/]] as const) {
    const io = fakeIo({ env: { JOURNAL_STREAM: stream } });
    const log = await openLog({ verbose: false, logLevel: undefined }, io, "info");
    log.write("warning", "The disk is nearly full");
    log[Symbol.dispose]();
    match(io.errLines.join(), start);
  }
});

Deno.test(
  "service: a worker with a new folder ends the trainers in its old one",
  ON_LINUX,
  () =>
    withFolder(async (root) => {
      const path = join(root, "status.json");
      const workerIn = (name: string) => ({ name: "box", folder: join(root, name) });
      const job = join(root, "old", "jobs", "job-aaaaaaaaaaaa");
      const run = new RunFolder(join(job, "run"));
      await Deno.mkdir(run.requestsFolder, { recursive: true });
      await Deno.writeTextFile(join(job, "job.json"), "{}");
      await Deno.symlink("old", join(root, "link"));
      using supervisor = new DisposableStack();
      supervisor.use(await run.lock());
      const io = fakeIo();
      const start = async (name: string) => {
        const service = await startService(["--status-file", path, "worker"], io);
        await service.io.reportServiceWorker?.(workerIn(name));
      };
      for (const name of ["old", "old", "link"]) await start(name);
      equal(await run.stopRequest(), undefined);

      const moved = start("new");
      await until("the stop request", () => existsSync(run.stopRequestFile));
      equal(await run.stopRequest(), "quit");
      deepEqual((await readServiceStatus(path))?.worker, workerIn("link"));
      supervisor.dispose();
      await moved;
      deepEqual((await readServiceStatus(path))?.worker, workerIn("new"));
      match(io.errLines.join(), /^Ended the run of job-a{12}\./);
    }),
);
