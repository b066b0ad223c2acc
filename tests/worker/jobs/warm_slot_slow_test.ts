/**
 * Tests that the tasks of a job share a process that has already imported a probe, in place of sleap-nn.
 */

import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { ALONE_VARIABLE } from "../../../lib/sleap/runner/memory_request.ts";
import { WARNINGS_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { pythonCommand } from "../../../lib/sleap/runner/runner_command.ts";
import { RERUN_NOTICE } from "../../../lib/sleap/runner/stage_title.ts";
import { LISTEN_MS, WarmSlot } from "../../../lib/worker/trainer/warm_slot.ts";
import { PythonPackage } from "../../../lib/worker/trainer/python_package.ts";
import { lacks } from "../../requirements.ts";
import { eventually, until, withFolder } from "../../support/condition.ts";
import { holdTimers } from "../../support/held_timers.ts";
import { pythonWith } from "../trainer/python_stand_in.ts";
import { isAlive } from "../trainer/trainer_scene.ts";
import { OTHER } from "./job_service_scene.ts";
import {
  CRASHES,
  FAILS,
  INVITE,
  PRINTED,
  PROBE,
  SINGLE,
  SUCCEEDS,
  task,
  test,
  WAITS,
} from "./warm_scene.ts";

test("only the tasks of one job and owner share it, and each sees only itself", async (scene) => {
  const client = await scene.lab.client();
  const first = await scene.predict(client, task(1));
  const pid = await scene.warmPid();
  ok(scene.lab.service.pids.includes(pid));
  await Deno.writeTextFile(join(scene.lab.folder, "package"), "second video");
  deepEqual(await scene.predict(client, task(2)), {
    import: first.import,
    is_fork: true,
    calls: 1,
    input: "second",
    is_input_writable: false,
    jobs: [task(2)],
  });
  deepEqual(new Set(scene.log(task(2))), PRINTED);
  const other = await scene.lab.client(OTHER);
  const ofOtherOwner = await scene.predict(other, task(3));
  equal(isAlive(pid), false);
  const ofOtherJob = await scene.predict(other, task(1, "b"));
  equal(new Set([first.import, ofOtherOwner.import, ofOtherJob.import]).size, 3);
  await scene.predict(other, SINGLE);
  await until("a job without tasks to end the process", () => !existsSync(scene.warmFolder));
});

for (const isSandboxed of [true, false]) {
  const how = isSandboxed ? "with a sandbox" : "without a sandbox";
  test(`a task fails, crashes, is cancelled and refuses to stop ${how}`, async (scene) => {
    const client = await scene.lab.client();
    await scene.start(client, task(1), FAILS);
    match((await client.next("job_failed")).reason, /exited with code 3.*ValueError: no frames/);
    await scene.start(client, task(2), CRASHES);
    match((await client.next("job_failed")).reason, /killed by SIGKILL/);
    await scene.start(client, task(3), WAITS);
    const pid = await scene.warmPid();
    client.endJob("job_cancel", task(3));
    await client.next("job_cancelled");
    equal(isAlive(pid), false);
    await scene.start(client, task(4), WAITS);
    Deno.kill(await scene.warmPid(), "SIGKILL");
    const log = () => scene.log(task(4)).join("\n");
    await until("its repeat", () => /killed by SIGKILL.*Continuing.*begun/s.test(log()));
    client.endJob("job_cancel", task(4));
    await client.next("job_cancelled");
    await scene.start(client, task(5), WAITS, { next_predictions: [{}] });
    client.endJob("job_stop", task(5));
    match((await client.next("job_refused")).reason, /it consists of several predictions/);
    await Deno.writeTextFile(join(scene.packages, "sleap_nn", "go"), "");
    await scene.result(client, task(5));
  }, { isSandboxed });
}

for (const isSandboxed of [true, false]) {
  const how = isSandboxed ? "with a sandbox" : "without a sandbox";
  test(`each job takes a standby of its own ${how}`, async (scene) => {
    scene.lab.service.keepStandbys(() => true);
    const first = await scene.standby();
    const own = await scene.predict(await scene.lab.client(), SINGLE);
    const second = await scene.standby(first);
    equal(isAlive(first), false);
    const other = await scene.lab.client(OTHER);
    const ofOther = await scene.predict(other, task(1));
    deepEqual([own.is_fork, ofOther.is_fork, await scene.warmPid()], [true, true, second]);
    notEqual(ofOther.import, own.import);
    if (isSandboxed) deepEqual([own.jobs, ofOther.jobs], [[SINGLE], [task(1)]]);
    equal((await scene.predict(other, task(2))).import, ofOther.import);
  }, { isSandboxed });
}

const HUNGRY_QUALITY = {
  "numpy.py": `
import os, signal
if "${ALONE_VARIABLE}" not in os.environ:
    signal.raise_signal(signal.SIGKILL)
print("measured")
raise SystemExit
`,
};

test("a quality stage that is killed runs again alone", async (scene) => {
  await scene.predict(await scene.lab.client(), task(1));
  deepEqual(new Set(scene.log(task(1))), PRINTED.union(new Set([RERUN_NOTICE, "measured"])));
}, { files: HUNGRY_QUALITY });

/** The quality stage of the first task lasts until the test lets it end. */
const SLOW_QUALITY = {
  "numpy.py": `
import os, sys, time
while "t1/" in sys.argv[-1] and not os.path.exists(os.path.dirname(__file__) + "/measured"):
    time.sleep(0.01)
raise SystemExit
`,
};

for (const isSandboxed of [true, false]) {
  const how = isSandboxed ? "with a sandbox" : "without a sandbox";
  test(
    `a task in a CPU slot shares it with the next, and outlasts its failure ${how}`,
    async (scene) => {
      const client = await scene.lab.client();
      const isFree = () => scene.lab.statuses.at(-1) === "available";
      await scene.start(client, task(1), SUCCEEDS);
      const pid = await scene.warmPid();
      await until("the GPU", isFree);
      const second = await scene.predict(client, task(2));
      await scene.start(client, task(3), FAILS);
      await client.next("job_failed", task(3));
      notEqual((await scene.predict(client, task(4))).import, second.import);
      ok(isAlive(pid));
      client.follow(task(1), 0);
      await Deno.writeTextFile(join(scene.packages, "measured"), "");
      equal((await scene.result(client, task(1))).import, second.import);
      deepEqual(new Set(scene.log(task(1))), PRINTED);
      equal(isAlive(pid), false);
    },
    { isSandboxed, files: SLOW_QUALITY, cpuSlotCount: 1 },
  );
}

test("a process that no longer fits is replaced although the tasks overlap", async (scene) => {
  const client = await scene.lab.client();
  await scene.start(client, task(1), SUCCEEDS);
  await until("the GPU", () => scene.lab.statuses.at(-1) === "available");
  const invite = join(scene.packages, INVITE);
  await Deno.writeTextFile(`${invite}.new`, "second");
  await Deno.rename(`${invite}.new`, invite);
  await scene.predict(client, task(2));
  const third = await scene.predict(client, task(3));
  equal((await scene.predict(client, task(4))).import, third.import);
}, { files: { ...SLOW_QUALITY, [INVITE]: "first" }, cpuSlotCount: 1 });

/** The server starts only when the test lets it. */
const LATE_START = {
  "late.pth": "import late",
  "late.py": `
import os, sys, time
while "sleap_nn.cli" in sys.argv and not os.path.exists(os.path.dirname(__file__) + "/start"):
    time.sleep(0.01)
`,
};

test("a process that starts late still serves the job's later tasks", async (scene) => {
  const client = await scene.lab.client();
  using timers = holdTimers(LISTEN_MS);
  const first = scene.predict(client, task(1));
  await until("the wait", () => scene.lab.service.pids.length > 0 && timers.pending > 0);
  timers.fire();
  equal((await first).is_fork, false);
  await Deno.writeTextFile(join(scene.packages, "start"), "");
  equal((await scene.predict(client, task(2))).is_fork, true);
}, { files: LATE_START });

test("a stop while the quality is measured keeps the predictions", async (scene) => {
  const client = await scene.lab.client();
  await scene.start(client, task(1), SUCCEEDS);
  await until("the stage", () => scene.log(task(1)).includes("Measuring the quality"));
  client.endJob("job_stop", task(1));
  equal((await scene.result(client, task(1))).is_fork, true);
}, { files: SLOW_QUALITY });

test("a failure to measure the quality is only logged", async (scene) => {
  await scene.predict(await scene.lab.client(), task(1));
  match(scene.log(task(1)).join("\n"), /The quality was not measured, because that step failed/);
}, { files: { "numpy.py": "raise MemoryError" } });

test("a standby ends when it is not wanted, and when its worker leaves", async (scene) => {
  let isWanted = true;
  scene.lab.service.keepStandbys(() => isWanted);
  const first = await scene.standby();
  isWanted = false;
  await until("its end", () => !isAlive(first) && !existsSync(scene.warmFolder));
  equal((await scene.predict(await scene.lab.client(), SINGLE)).is_fork, false);
  isWanted = true;
  const second = await scene.standby(first);
  await scene.lab.nextLife();
  equal(isAlive(second), false);
});

test("a standby is not used once a secret that it hides was replaced", async (scene) => {
  scene.lab.service.keepStandbys(() => true);
  const pid = await scene.standby();
  const invite = join(scene.packages, INVITE);
  await Deno.writeTextFile(`${invite}.new`, "second");
  await Deno.rename(`${invite}.new`, invite);
  equal((await scene.predict(await scene.lab.client(), SINGLE)).is_fork, false);
  equal(isAlive(pid), false);
}, { files: { [INVITE]: "first" } });

test("a process is not used once a package was upgraded", async (scene) => {
  const client = await scene.lab.client();
  await scene.predict(client, task(1));
  await Deno.mkdir(join(scene.packages, "sleap_io-9.0.dist-info"));
  equal((await scene.predict(client, task(2))).is_fork, false);
  match(scene.log(task(2)).join("\n"), /process has ended; starting a new one/);
});

test("a standby that fails is reported, and predictions start their own Python", async (scene) => {
  scene.lab.service.keepStandbys(() => true);
  const warning = await eventually("a warning", () => scene.lab.warnings.pop());
  match(warning, /standby Python has ended: OSError: no library.*tries again in 10/);
  equal((await scene.predict(await scene.lab.client(), SINGLE)).is_fork, false);
}, { files: { "wandb.py": "raise OSError('no library')" } });

test("a task survives a restart of the worker", async (scene) => {
  await scene.start(await scene.lab.client(), task(1), WAITS);
  const pid = await scene.warmPid();
  await scene.lab.nextLife();
  await until("the worker to own the process", () => scene.lab.service.pids.includes(pid));
  const client = await scene.lab.client();
  client.follow(task(1), 0);
  await Deno.writeTextFile(join(scene.packages, "sleap_nn", "go"), "");
  const first = await scene.result(client, task(1));
  equal(isAlive(pid), false);
  notEqual((await scene.predict(client, task(2))).import, first.import);
});

test(
  "a configuration is parsed once for each text and job, and callers get copies",
  async (scene) => {
    const client = await scene.lab.client();
    for (const [id, parsed] of [[task(1), 2], [task(2), 0], [task(1, "b"), 2]] as const) {
      await scene.predict(client, id);
      ok(scene.log(id).includes(`loaded a a b, parsed ${parsed}`), scene.log(id).join("\n"));
      equal([...Deno.readDirSync(join(scene.warmFolder, "shared", "configs"))].length, 2);
    }
  },
  {
    files: {
      "omegaconf.py": `
class OmegaConf:
    parsed = 0
    def load(path):
        OmegaConf.parsed += 1
        return [open(path).read()]
`,
      "sleap_nn/cli.py": `${PROBE}
run_plainly = run_order
def run_order(order, options):
    from omegaconf import OmegaConf
    loaded = []
    for text in "aab":
        with open("output/config", "w") as file:
            file.write(text)
        loaded.append(OmegaConf.load("output/config").pop())
    print("loaded", " ".join(loaded) + ", parsed", OmegaConf.parsed)
    run_plainly(order, options)
`,
    },
  },
);

test("tasks start their own Python if the imports fail", async (scene) => {
  const client = await scene.lab.client();
  await scene.predict(client, task(1));
  match(scene.log(task(1)).join("\n"), /process has ended|cannot share a Python process/);
  await until("the worker to notice", () => scene.lab.service.pids.length === 0);
  await scene.predict(client, task(2));
  match(scene.log(task(2)).join("\n"), /cannot share a Python process.*OSError: no library/);
}, { files: { "wandb.py": "raise OSError('no library')" } });

Deno.test("warm process: it ends when it is idle", {
  ignore: Deno.build.os !== "linux" || lacks("python"),
}, () =>
  withFolder(async (folder) => {
    const { python } = await pythonWith(folder, {});
    const executables = { programs: { "sleap-nn": { path: python, python } } };
    const problems: string[] = [];
    const warn = (problem: string) => void problems.push(problem);
    const log = { write: (_level: string, text: string) => warn(text) };
    const pythonPackage = new PythonPackage({ folder, log });
    const options = {
      executables,
      pythonPackage,
      jobs: folder,
      clock: systemClock,
      log,
      idleMs: 1,
    };
    const slot = new WarmSlot(join(folder, "warm"), options);
    slot.claim(task(1), { id: "a job", hasSiblings: true });
    const stages = [{ title: "Nothing", command: pythonCommand(python, ["-c", "pass"]) }];
    const { pid } = await slot.attach(stages, new JobFolder(folder, task(1)), warn) ?? {};
    ok(pid !== undefined && isAlive(pid));
    await slot.release(task(1), true);
    await until("its end", () => !isAlive(pid));
    await slot.stop();
    deepEqual(problems, []);
  }));

/** The export fails in the given way, and the stage after it succeeds. */
const exportsWith = (fault: string) => ({
  "numpy.py": `
import os, sys
from pathlib import Path
predictions = Path("output/predictions.slp")
assert "is_fork" in predictions.read_text()
if '"nwb"' in sys.argv[1]:
    ${fault}
else:
    Path("output/measured").touch()
raise SystemExit
`,
});
const EXPORT_FAULTS = {
  "cannot be copied": "os.mkfifo('output/a.nwb')",
  "damages earlier results": "predictions.write_text(''); sys.exit(1)",
  "removes earlier results": "predictions.unlink(); sys.exit(1)",
};
/** A job without a model runs under `job-stages`, with one client for each stage. */
const STAGE_RUNNERS = {
  "one client": {},
  "job-stages": { models: [], options: { tracking: true } },
};

for (const [what, fault] of Object.entries(EXPORT_FAULTS)) {
  for (const [runner, more] of Object.entries(STAGE_RUNNERS)) {
    test(`an export that ${what} loses only itself, under ${runner}`, async (scene) => {
      const client = await scene.lab.client();
      await scene.start(client, task(1), SUCCEEDS, { export: ["nwb"], ...more });
      const { stage_outcomes: outcomes } = await client.next("job_done", task(1));
      deepEqual(outcomes?.map(({ code }) => code), ["export_failed"]);
      const output = join(scene.lab.jobFolder(task(1)), "output");
      match(Deno.readTextFileSync(join(output, "predictions.slp")), /"is_fork": true/);
      deepEqual(
        [...Deno.readDirSync(output)].map(({ name }) => name).sort(),
        ["measured", "predictions.slp", WARNINGS_NAME],
      );
      match(Deno.readTextFileSync(join(output, WARNINGS_NAME)), /^The nwb export is missing.*\n$/);
    }, { files: exportsWith(fault) });
  }
}

test("a task that has outlived its process keeps that folder across a restart", async (scene) => {
  const client = await scene.lab.client();
  await scene.predict(client, task(1));
  const pid = await scene.warmPid();
  await Deno.mkdir(join(scene.packages, "sleap_io-9.0.dist-info"));
  await scene.start(client, task(2), WAITS);
  await until("the process to end", () => !isAlive(pid));
  await scene.lab.nextLife();
  ok(existsSync(join(scene.warmFolder, "shared")));
  const next = await scene.lab.client();
  next.follow(task(2), 0);
  await Deno.writeTextFile(join(scene.packages, "sleap_nn", "go"), "");
  await scene.result(next, task(2));
  equal(existsSync(scene.warmFolder), false);
});
