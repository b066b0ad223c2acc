/** Assigns a job's GPUs to its stages, and combines the stages into one process. */

import { GPUS_VARIABLE } from "./job_device.ts";
import {
  type Executables,
  gpuCount,
  NO_CUDA_DEVICES,
  type RunnerCommand,
  type RunnerPaths,
} from "./runner_command.ts";
import type { RunnerJob, Stage } from "./runner.ts";
import { SHORTCUTS_OFF_VARIABLE } from "./shortcut.ts";

/**
 * Returns the stages of `job`, restricted to its GPUs.
 *
 * @throws {Error} As {@linkcode RunnerJob.stages}.
 */
export function stagesOf(
  job: RunnerJob,
  paths: RunnerPaths,
  executables: Executables,
): readonly Stage[] {
  return job.stages(paths, executables).map((stage) => ({
    ...stage,
    command: withWorkerVariables(executables, stage.command),
  }));
}

/**
 * Adds the worker's variables, and those of the wrapper script around the command's Python. GPUs are
 * selected by UUID, because CUDA numbers them by speed.
 */
export function withWorkerVariables(
  executables: Omit<Executables, "self">,
  command: RunnerCommand,
): RunnerCommand {
  const { gpuUuids = [], hidesGpus = false, passedVariables = [] } = executables;
  const { shortcutsOff = [] } = executables;
  const { inherit, set } = command.environment;
  const visible = hidesGpus ? NO_CUDA_DEVICES : gpuUuids.join(",");
  const count = gpuCount(executables);
  const own = {
    ...visible !== "" && { CUDA_VISIBLE_DEVICES: visible },
    ...count > 0 && { [GPUS_VARIABLE]: String(count) },
    ...shortcutsOff.length > 0 && { [SHORTCUTS_OFF_VARIABLE]: shortcutsOff.join(",") },
  };
  const { python, wrapper } = Object.values(executables.programs)
    .find(({ path, python }) => [path, python].includes(command.executable)) ?? {};
  return {
    ...command,
    environment: {
      inherit,
      ...passedVariables.length > 0 && { passed: passedVariables },
      set: { ...set, ...own },
      ...python && { python },
      ...wrapper && { wrapper },
    },
  };
}

/**
 * Returns one command that runs all stages, so that there is one process to supervise, stop and
 * adopt. A single stage runs directly, unless it is a training that may be repeated. So does a first
 * stage that can run the others.
 *
 * @param plan The file that holds the result of {@linkcode stagesOf}.
 */
export function stagesCommand(
  stages: readonly Stage[],
  plan: string,
  executables: Executables,
): RunnerCommand {
  return directStage(stages)?.command ?? planCommand(stages, ["--plan", plan], executables);
}

/**
 * Returns the command that takes over if a stage that runs directly is out of GPU memory. Most
 * predictions never need it, so they do not pay for the start of another process.
 */
export function takeoverCommand(
  stages: readonly Stage[],
  plan: string,
  executables: Executables,
): RunnerCommand | undefined {
  const { size = 1 } = directStage(stages)?.retry ?? {};
  return size > 1 ? planCommand(stages, ["--plan", plan, "--retry"], executables) : undefined;
}

/**
 * Returns the command that takes over if a prediction that runs directly fails in another way. It
 * repeats the prediction, or saves its frames. The exit code must be appended to its last argument.
 */
export function recoveryCommand(
  stages: readonly Stage[],
  plan: string,
  executables: Executables,
): RunnerCommand | undefined {
  const { records } = directStage(stages) ?? {};
  return records && planCommand(stages, ["--plan", plan, "--failed-with="], executables);
}

function directStage([first, ...others]: readonly Stage[]): Stage | undefined {
  if (first === undefined || first.retry?.folder !== undefined) return undefined;
  const command = others.length === 0 ? first.command : first.wholeJob;
  return command && { ...first, command };
}

function planCommand(
  stages: readonly Stage[],
  options: readonly string[],
  { self, stageRunner = self, passedVariables }: Executables,
): RunnerCommand {
  const environments = stages.map(({ command }) => command.environment);
  const { python, wrapper } = environments.find(({ python }) => python) ?? {};
  return {
    executable: stageRunner.executable,
    args: [...stageRunner.leading, "job-stages", ...options],
    environment: {
      inherit: [...new Set([...environments.flatMap(({ inherit }) => inherit), "DENO_DIR"])],
      ...passedVariables && { passed: passedVariables },
      set: Object.assign({}, ...environments.map(({ set }) => set)),
      ...python && { python },
      ...wrapper && { wrapper },
    },
  };
}
