/** Starts one run of a job without a worker around it. */

import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { selfCommand } from "../../../lib/os/self_command.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import type { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { JobRun, type RunOrigin } from "../../../lib/worker/jobs/job_run.ts";
import { PythonPackage } from "../../../lib/worker/trainer/python_package.ts";
import { SUPERVISOR_PROGRAM } from "../../../lib/worker/trainer/supervisor_process.ts";

export function startRun(
  job: JobFolder,
  spec: JobSpec,
  { labels, trainer, python, prepare, gpuUuids = [] }:
    & { labels: ForeignLabels; trainer: string; python?: string; gpuUuids?: string[] }
    & Pick<Extract<RunOrigin, { type: "new" }>, "prepare">,
): JobRun {
  const silent = () => {};
  return new JobRun(job, spec, {
    labels,
    executables: {
      programs: { "sleap-nn": { path: trainer, ...python && { python } } },
      self: selfCommand(),
      stageRunner: selfCommand(SUPERVISOR_PROGRAM),
      gpuUuids,
    },
    pythonPackage: new PythonPackage({ folder: job.path, log: SILENT_LOG }),
    clock: systemClock,
    handlers: {
      progressed: () => {},
      started: silent,
      printed: silent,
      remarked: silent,
      epoch: silent,
      warned: silent,
      gpuUnneeded: silent,
      askedForMemory: silent,
    },
    from: {
      type: "new",
      prepare,
      checkGpus: () => Promise.resolve(undefined),
      takeGpus: () => Promise.resolve({ type: "free", usedMb: undefined }),
    },
  });
}

export const TRACKING: JobSpec = {
  kind: "track",
  runner: "sleap-nn",
  package: "fly.mp4",
  run_name: "fly",
  models: ["models/0"],
};
