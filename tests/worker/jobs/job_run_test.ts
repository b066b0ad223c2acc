/** Tests ending a run whose preparation hangs, as on an unresponsive disk. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { within } from "../../../lib/os/deadline.ts";
import { selfCommand } from "../../../lib/os/self_command.ts";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import type { Verdict } from "../../../lib/worker/core/slot/slot_input.ts";
import { JobRun } from "../../../lib/worker/jobs/job_run.ts";
import { withFolder } from "../../support/condition.ts";
import { jobOf, SPEC } from "./job_service_lab.ts";

const STOPPED: Verdict = { type: "failed", exitCode: null, reason: "The worker was stopped" };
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
      const silent = () => {};
      await using labels = new ForeignLabels();
      const run = new JobRun(job, SPEC, {
        labels,
        executables: {
          programs: { "sleap-nn": { path: "/no/such/trainer" } },
          self: selfCommand(),
        },
        clock: systemClock,
        handlers: {
          started: silent,
          printed: silent,
          remarked: silent,
          epoch: silent,
          warned: silent,
          gpuUnneeded: silent,
        },
        from: {
          type: "new",
          prepare: (ended) => within(new Promise<never>(() => {}), 3_600_000, "late", ended),
          gpuMemoryUsedMb: Promise.resolve(undefined),
        },
      });
      end(run);
      deepEqual(await within(run.verdict, 5_000, "The verdict waits for the disk"), verdict);
      equal(run.trainer, undefined);
      await rejects(Deno.stat(join(job.path, "run")), Deno.errors.NotFound);
    }));
}
