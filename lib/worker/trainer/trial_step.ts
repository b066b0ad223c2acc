/** Runs one process of the trainer's self-test, and judges its exit and its output. */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { MINUTE_MS } from "../../base/time.ts";
import type { JobFiles, RunPlan } from "../../files/jobs/run_folder.ts";
import { onDeadline } from "../../os/deadline.ts";
import { explainStartError } from "../../os/executable.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { FailureLine } from "../../sleap/runner/failure_line.ts";
import { deviceIn, SELF_TEST_VARIABLE } from "../../sleap/runner/job_device.ts";
import {
  errorQuote,
  type MachineFault,
  machineFaultOf,
  START_ADVICE,
  UNUSED_GPU_ADVICE,
} from "../../sleap/runner/machine_fault.ts";
import { isOutOfGpuMemory } from "../../sleap/runner/out_of_memory.ts";
import { patchNoticeIn } from "../../sleap/runner/patch_notice.ts";
import type { Runner, RunnerJob } from "../../sleap/runner/runner.ts";
import type { Executables, RunnerPaths } from "../../sleap/runner/runner_command.ts";
import {
  type Shortcut,
  type ShortcutFault,
  shortcutFaultIn,
  survivedCrashIn,
} from "../../sleap/runner/shortcut.ts";
import { PlannedProcess } from "./planned_process.ts";
import type { PythonPackage } from "./python_package.ts";
import type { Sandbox } from "./sandbox.ts";
import { TrainerOutput } from "./trainer_output.ts";

/**
 * Timeout for the test. On a busy shared disk, the first import of PyTorch takes minutes. Higher: a
 * hang is reported later; lower: a slow disk is mistaken for a fault.
 */
export const TRIAL_MS = 15 * MINUTE_MS;

/** The line in which a training of sleap-nn 0.0.5 and later names its device. */
const NAMES_DEVICE = /Training on (\S{1,40}) accelerator/;

/** What sleap-nn prints once its imports have succeeded. */
const START_UP = /Input config:|Started training at|Training on /;

/** A test, or a step of it, that has found no fault of the machine. */
export interface Passed {
  readonly state: "works";
  /** The reported device, such as `cuda:0`. */
  readonly device: string | undefined;
  /** An error that is not known to be the machine's fault. */
  readonly lastError?: string;
  /** The line of a patch that has turned itself off. */
  readonly notice?: string;
  readonly shortcutFaults?: readonly ShortcutFault[];
  /** The reasons of crashes and hangs with the shortcuts that did not recur. */
  readonly shortcutIncidents?: readonly string[];
  /** The line in which a step says that it has replaced a shortcut's dead process. */
  readonly survivedCrash?: string;
}

export interface TrialOptions {
  /** The runner whose program is tested. */
  readonly runner: Runner;
  /** The job to train: the runner's `trial`. */
  readonly spec: JobSpec;
  /** A scratch folder, recreated for the test and removed afterwards. */
  readonly folder: string;
  /** The folder of the worker whose Python package is tested. By default, `folder` gets a copy. */
  readonly workerFolder?: string;
  readonly executables: Executables;
  /** If absent, the test runs without a sandbox. */
  readonly sandbox?: Sandbox | undefined;
  /** Keeps Python's bytecode for sandboxed jobs, if the installation is read-only and has none. */
  readonly bytecodeFolder?: string;
  /** Whether the worker offers a GPU. A trainer that does not find it would train for weeks. */
  readonly hasGpu: boolean;
  /** Aborting it ends the test, and its result must then be ignored. */
  readonly ended: AbortSignal;
  /** Overrides the timeout. */
  readonly limitMs?: number;
}

export interface Trial extends TrialOptions {
  readonly pythonPackage: PythonPackage;
}

/** A failed trial, before it is known whether the sandbox is to blame. */
export interface Failed extends Pick<MachineFault, "quote"> {
  readonly state: "fails";
  readonly advice?: string;
  readonly isLate?: true;
}
export type Attempt = Passed | Failed;

export function testedPython({ runner, executables }: TrialOptions): string | undefined {
  return runner.program && executables.programs[runner.program.name]?.python;
}

export async function writeTexts({ texts }: RunnerJob, folder: string): Promise<void> {
  for (const { name, text } of texts) await Deno.writeTextFile(join(folder, name), text);
}

export function pathsIn(folder: string, inputs: string): RunnerPaths {
  return {
    inputOf: (path) => join(inputs, path),
    output: join(folder, "output"),
    texts: inputs,
    names: join(folder, "names.json"),
  };
}

/**
 * Runs one step of the test, and judges it.
 *
 * @param isTolerated Whether the step has passed although its exit code is not 0.
 * @param isKnownToStart Whether an earlier step has shown that the trainer starts.
 */
export async function tryPlan(
  step: RunPlan,
  files: Pick<JobFiles, "inputs" | "outputs">,
  isTolerated: () => boolean | Promise<boolean>,
  options: Trial,
  isKnownToStart = false,
): Promise<Attempt> {
  const environment = { ...step.environment, [SELF_TEST_VARIABLE]: "1" };
  const plan = await options.pythonPackage.addTo({ ...step, environment }, testedPython(options));
  let confined: RunPlan | undefined;
  try {
    confined = await options.sandbox?.confine(plan, { programs: [], ...files });
  } catch (error) {
    return fails(errorMessage(error));
  }
  const run = await runOnce(confined ?? plan, options);
  if (run.isLate) return { ...fails("the self-test timed out"), isLate: true };
  const { lastError, device, exitCode, notice, survivedCrash, shortcutFaults = [] } = run;
  if (exitCode === undefined) return fails(lastError);
  const isWell = exitCode === 0 || await isTolerated();
  if (!isWell) {
    if (lastError === "") return fails("it exited without an error message");
    const fault = machineFaultOf(lastError, exitCode);
    if (fault !== undefined) return fails(fault.quote, fault.advice);
    if (!run.hasStarted && !isKnownToStart && !isOutOfGpuMemory(lastError)) {
      return fails(errorQuote(lastError), START_ADVICE);
    }
  }
  if (!options.hasGpu || device !== "cpu") {
    return {
      state: "works",
      device,
      ...(isWell ? {} : { lastError }),
      ...(notice && { notice }),
      ...(survivedCrash && { survivedCrash }),
      ...(shortcutFaults.length > 0 && { shortcutFaults }),
    };
  }
  return fails("PyTorch cannot find the GPU and would train on the CPU", UNUSED_GPU_ADVICE);
}

interface Run {
  /** Undefined if the program cannot be executed. */
  readonly exitCode: number | undefined;
  /** Whether sleap-nn has printed its start-up output. */
  readonly hasStarted: boolean;
  readonly isLate: boolean;
  readonly lastError: string;
  readonly device: string | undefined;
  /** The first line of a patch that has turned itself off. */
  readonly notice?: string | undefined;
  readonly survivedCrash?: string | undefined;
  readonly shortcutFaults?: readonly ShortcutFault[];
}

/** Runs the plan to completion, and kills any processes that it leaves. */
export async function runOnce(
  plan: RunPlan,
  { ended, limitMs = TRIAL_MS }: TrialOptions,
): Promise<Run> {
  const lastError = new FailureLine();
  const faults = new Map<Shortcut, ShortcutFault>();
  let device: string | undefined;
  let notice: string | undefined;
  let survivedCrash: string | undefined;
  let hasStarted = false;
  let process: PlannedProcess;
  try {
    process = await PlannedProcess.start(plan);
  } catch (error) {
    const lastError = await explainStartError(plan.executable, error);
    return { exitCode: undefined, hasStarted, isLate: false, lastError, device };
  }
  const outputs = [process.stdout, process.stderr].map((stream) =>
    new TrainerOutput(stream, ({ text }) => {
      device ??= NAMES_DEVICE.exec(text)?.[1] ?? deviceIn(text);
      hasStarted ||= START_UP.test(text);
      notice ??= patchNoticeIn(text);
      survivedCrash ??= survivedCrashIn(text);
      const fault = shortcutFaultIn(text);
      if (fault !== undefined) faults.set(fault.shortcut, fault);
      if (stream === process.stderr) lastError.push(text);
    })
  );
  const reading = Promise.all(outputs.map((output) => output.read()));
  using deadline = onDeadline(limitMs, ended, () => process.kill());
  const { code } = await process.status;
  process.kill();
  await reading;
  return {
    exitCode: code,
    hasStarted,
    isLate: deadline.isLate,
    lastError: lastError.text,
    device,
    notice,
    survivedCrash,
    shortcutFaults: [...faults.values()],
  };
}

export function fails(quote: string, advice?: string): Failed {
  return { state: "fails", quote, ...(advice && { advice }) };
}
