/** Tests ending a run whose preparation hangs or fails, whose trainer is writing its result, or ignores its GPU. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { within } from "../../../lib/os/deadline.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { ForeignLabels, ReaderCrashed } from "../../../lib/sleap/labels/foreign_labels.ts";
import { readWarnings } from "../../../lib/sleap/labels/result_warnings.ts";
import { CPU_FALLBACK } from "../../../lib/sleap/runner/job_device.ts";
import { EXPORT_REVISION } from "../../../lib/sleap/runner/prediction_export.ts";
import type { Verdict } from "../../../lib/worker/core/slot/slot_input.ts";
import { isTrainerInUse } from "../../../lib/worker/install/trainer_store.ts";
import { ABANDON_AFTER_MS, type JobRun } from "../../../lib/worker/jobs/job_run.ts";
import { until, withFolder } from "../../support/condition.ts";
import { holdTimers } from "../../support/held_timers.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";
import { jobOf, SPEC } from "./job_service_lab.ts";
import { startRun, TRACKING } from "./run_scene.ts";

const STOPPED: Verdict = { type: "lost", reason: "The worker was stopped" };
const ends: [string, (run: JobRun) => void, Verdict][] = [
  ["cancelled", (run) => run.end("cancel"), { type: "cancelled" }],
  ["ended with its worker", (run) => run.end("quit"), STOPPED],
  ["left by its worker", (run) => run.leave(), STOPPED],
];
for (const [what, end, verdict] of ends) {
  Deno.test(`job run: a hung disk does not block a job that is ${what}, and no trainer starts`, () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.path);
      await using labels = new ForeignLabels();
      const run = startRun(job, SPEC, {
        labels,
        trainer: "/no/such/trainer",
        prepare: (ended) => within(new Promise<never>(() => {}), 3_600_000, "late", ended),
      });
      end(run);
      deepEqual(await within(run.verdict, HANG_MS, "The verdict waits for the disk"), verdict);
      equal(run.trainer, undefined);
      await rejects(Deno.stat(join(job.path, "run")), Deno.errors.NotFound);
    }));
}

Deno.test({
  name: "job run: a prediction that is stopped while it writes its file has no result",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.output, { recursive: true });
      const trainer = join(folder, "sleap-nn");
      const half = join(job.output, "predictions.slp");
      const script = `#!/bin/sh\necho half > '${half}'\nexec sleep 60\n`;
      await Deno.writeTextFile(trainer, script, { mode: 0o755 });
      await using labels = new ForeignLabels();
      const prepare = () => Promise.resolve(job.pathsWith(new Map()));
      const run = startRun(job, TRACKING, { labels, trainer, prepare });
      await until("the half-written file", () => existsSync(half));
      run.end("stop");
      const reason = "The trainer was stopped before it wrote a complete result";
      deepEqual(await run.verdict, { type: "failed", exitCode: 130, reason, hasNoResult: true });
    }),
});

Deno.test({
  name:
    "job run: a stopped training keeps its installation while it runs, and no half-written prediction",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      const installation = { folder: join(folder, "sleap-nn-0.3.5-abcdef") };
      const trainer = join(installation.folder, "bin", "sleap-nn");
      for (const path of [job.output, dirname(trainer)]) {
        await Deno.mkdir(path, { recursive: true });
      }
      const script =
        `#!/bin/sh\ncd '${job.output}'\nif [ "$1" = train ]; then echo 1 > best.ckpt; ` +
        "else echo half > predictions.slp; exec sleep 60; fi\n";
      await Deno.writeTextFile(trainer, script, { mode: 0o755 });
      await using labels = new ForeignLabels();
      const prepare = () => Promise.resolve(job.pathsWith(new Map()));
      await Deno.writeTextFile(job.pathsWith(new Map()).names, "[]");
      const run = startRun(job, { ...SPEC, predict: true }, { labels, trainer, prepare });
      await until("the half-written file", () => existsSync(join(job.output, "predictions.slp")));
      const isInUse = await isTrainerInUse(installation);
      run.end("stop");
      const verdict = await run.verdict;
      const files = verdict?.type === "done" && verdict.results.files.map(({ path }) => path);
      deepEqual([isInUse, files], [true, ["best.ckpt"]]);
      equal(await isTrainerInUse(installation), false);
    }),
});

const RECORDS = "sleap-rtc-checkpoint.bin";
const recordings: [what: string, spec: JobSpec, script: string, wanted: string[]][] = [
  ["a whole prediction", TRACKING, `touch predictions.slp ${RECORDS}`, ["predictions.slp"]],
  [
    "a training's second prediction",
    SPEC,
    "touch best.ckpt predictions.2.slp sleap-rtc-checkpoint.2.bin",
    ["best.ckpt", "predictions.2.slp"],
  ],
  ["a prediction that leaves nothing else", TRACKING, `touch ${RECORDS}`, [RECORDS]],
  ["a failed prediction", TRACKING, `touch ${RECORDS}; exit 1`, [RECORDS]],
];
for (const [what, spec, script, wanted] of recordings) {
  Deno.test(`job run: the output of ${what} is ${wanted.join(" and ")}`, {
    ignore: Deno.build.os === "windows",
  }, () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.output, { recursive: true });
      const paths = job.pathsWith(new Map());
      await Deno.writeTextFile(paths.names, "[]");
      const trainer = join(folder, "sleap-nn");
      const text = `#!/bin/sh\ncd '${job.output}'\n${script}\n`;
      await Deno.writeTextFile(trainer, text, { mode: 0o755 });
      await using labels = new ForeignLabels();
      const prepare = () => Promise.resolve(paths);
      const verdict = await startRun(job, spec, { labels, trainer, prepare }).verdict;
      const listed = verdict?.type === "done" && verdict.results.files.map(({ path }) => path);
      deepEqual(listed, wanted.includes(RECORDS) ? false : wanted);
      deepEqual(readdirSync(job.output).toSorted(), wanted);
    }));
}

const terminations: [what: string, script: string][] = [
  ["dies of SIGTERM", "kill -TERM $$"],
  ["answers SIGTERM as Lightning does", "echo '[rank: 0] Received SIGTERM: 15' >&2"],
];
for (const [what, script] of terminations) {
  Deno.test(`job run: a trainer that ${what} is lost, although only it got the signal`, {
    ignore: Deno.build.os === "windows",
  }, () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.output, { recursive: true });
      const trainer = join(folder, "sleap-nn");
      const text = `#!/bin/sh\ntouch '${job.output}/best.ckpt'\n${script}\n`;
      await Deno.writeTextFile(trainer, text, { mode: 0o755 });
      await using labels = new ForeignLabels();
      const prepare = () => Promise.resolve(job.pathsWith(new Map()));
      deepEqual(await startRun(job, SPEC, { labels, trainer, prepare }).verdict, {
        type: "lost",
        reason: "The trainer was ended by SIGTERM",
      });
    }));
}

Deno.test({
  name: "job run: a run on a failed GPU is lost even if its trainer never exits",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.output, { recursive: true });
      const trainer = join(folder, "sleap-nn");
      await Deno.writeTextFile(trainer, "#!/bin/sh\nexec sleep 600\n", { mode: 0o755 });
      await using labels = new ForeignLabels();
      const prepare = () => Promise.resolve(job.pathsWith(new Map()));
      const run = startRun(job, SPEC, { labels, trainer, prepare, gpuUuids: ["GPU-a"] });
      await until("the trainer", () => run.trainer !== undefined);
      const supervisor = await job.run.supervisor();
      ok(supervisor);
      // A frozen supervisor reports no exit, like one whose trainer is stuck in the driver.
      Deno.kill(supervisor.pid, "SIGSTOP");
      try {
        using timers = holdTimers(ABANDON_AFTER_MS);
        run.loseGpu("GPU-b", "Another GPU has failed");
        run.loseGpu("GPU-a", "GPU 0 has failed");
        timers.fire();
        deepEqual(await run.verdict, {
          type: "lost",
          reason: "GPU 0 has failed",
          suspect: "GPU-a",
        });
      } finally {
        Deno.kill(supervisor.pid, "SIGCONT");
        await until("the supervisor's exit", () => !existsSync(`/proc/${supervisor.pid}`));
      }
    }),
});

const devices: [device: string, gpuUuids: string[], wanted: string][] = [
  ["cuda:0", ["GPU-a"], "cuda"],
  ["cpu", [], "cpu"],
  ["cpu", ["GPU-a"], CPU_FALLBACK],
];
for (const [device, gpuUuids, wanted] of devices) {
  Deno.test(`job run: a plain trainer on ${device}, with ${gpuUuids.length} GPUs`, {
    ignore: Deno.build.os === "windows",
  }, () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.output, { recursive: true });
      const trainer = join(folder, "sleap-nn");
      const work = wanted === CPU_FALLBACK ? "exec sleep 600" : `touch '${job.output}/done'`;
      const script = `#!/bin/sh\necho 'Training on ${device} accelerator'\n${work}\n`;
      await Deno.writeTextFile(trainer, script, { mode: 0o755 });
      await using labels = new ForeignLabels();
      const prepare = () => Promise.resolve(job.pathsWith(new Map()));
      const verdict = await startRun(job, TRACKING, { labels, trainer, prepare, gpuUuids }).verdict;
      equal(verdict?.type === "done" ? verdict.device : verdict?.reason, wanted);
    }));
}

const revisions: [what: string, spec: JobSpec, edit: string, wanted: number | undefined][] = [
  ["that exports", { ...TRACKING, export: ["csv"] }, "", EXPORT_REVISION],
  ["without exports", TRACKING, "", undefined],
  [
    "with an earlier release's plan",
    { ...TRACKING, export: ["csv"] },
    "s/export_revision/other/",
    undefined,
  ],
];
for (const [what, spec, edit, wanted] of revisions) {
  Deno.test(`job run: a run ${what} has the export revision ${wanted}`, {
    ignore: Deno.build.os === "windows",
  }, () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.output, { recursive: true });
      const trainer = join(folder, "sleap-nn");
      const script =
        `#!/bin/sh\nsed -i.old '${edit}' '${job.run.path}/plan.json'\ntouch '${job.output}/done'\n`;
      await Deno.writeTextFile(trainer, script, { mode: 0o755 });
      await using labels = new ForeignLabels();
      const prepare = () => Promise.resolve(job.pathsWith(new Map()));
      const verdict = await startRun(job, spec, { labels, trainer, prepare }).verdict;
      equal(verdict?.type === "done" ? verdict.exportRevision : verdict, wanted);
    }));
}

const readerErrors: [string, JobSpec, Error, "failed" | "done"][] = [
  ["a prediction whose reader crashes fails", TRACKING, new ReaderCrashed("crashed"), "failed"],
  ["a prediction that cannot be edited has a warning", TRACKING, new Error("read-only"), "done"],
  ["a training whose reader crashes has a warning", SPEC, new ReaderCrashed("crashed"), "done"],
];
for (const [what, spec, error, wanted] of readerErrors) {
  Deno.test(
    `job run: ${what}`,
    { ignore: Deno.build.os === "windows" },
    () =>
      withFolder(async (folder) => {
        const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
        await Deno.mkdir(job.output, { recursive: true });
        const paths = job.pathsWith(new Map());
        await Deno.writeTextFile(paths.names, "[]");
        const trainer = join(folder, "sleap-nn");
        const script = `#!/bin/sh\ncd '${job.output}'\ntouch predictions.slp best.ckpt\n`;
        await Deno.writeTextFile(trainer, script, { mode: 0o755 });
        await using labels = new ForeignLabels();
        labels.translatePaths = () => Promise.reject(error);
        const prepare = () => Promise.resolve(paths);
        const real = { ...spec, runner: "sleap-nn", config_content: "model_config: {}" };
        const verdict = await startRun(job, spec === SPEC ? real : spec, {
          labels,
          trainer,
          prepare,
        })
          .verdict;
        if (wanted === "failed") {
          const crash = { type: "failed", exitCode: null, reason: "crashed", isReaderCrash: true };
          return deepEqual(verdict, crash);
        }
        ok(verdict?.type === "done", JSON.stringify(verdict));
        const [warning = ""] = await readWarnings({ ...verdict.results, folder: job.output });
        match(warning, /still contain the worker's paths/);
      }),
  );
}

const preparationErrors: [code: string, attempts: number, wanted: Verdict["type"]][] = [
  ["EIO", 2, "done"],
  ["ESTALE", 2, "done"],
  ["EACCES", 1, "failed"],
];
for (const [code, wantedAttempts, wanted] of preparationErrors) {
  Deno.test(`job run: after one ${code} in its preparation, a job ends as ${wanted}`, {
    ignore: Deno.build.os === "windows",
  }, () =>
    withFolder(async (folder) => {
      const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
      await Deno.mkdir(job.output, { recursive: true });
      const trainer = join(folder, "sleap-nn");
      await Deno.writeTextFile(trainer, `#!/bin/sh\ntouch '${job.output}/best.ckpt'\n`, {
        mode: 0o755,
      });
      await using labels = new ForeignLabels();
      let attempts = 0;
      const prepare = () => {
        attempts++;
        if (attempts > 1) return Promise.resolve(job.pathsWith(new Map()));
        return Promise.reject(Object.assign(new Error("The share failed"), { code }));
      };
      const verdict = await startRun(job, SPEC, { labels, trainer, prepare }).verdict;
      deepEqual([verdict?.type, attempts], [wanted, wantedAttempts]);
    }));
}
