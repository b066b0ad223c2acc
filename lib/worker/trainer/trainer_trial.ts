/**
 * The trainer's self-test: one training step on synthetic images, and the tracking of a video with
 * that model. An installed trainer may still not work, because its PyTorch can lack a library or the
 * kernels for this GPU, or because a patch in `lib/sleap/python` does not fit its packages.
 */

import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { MINUTE_MS } from "../../base/time.ts";
import type { JobFiles, RunPlan } from "../../files/jobs/run_folder.ts";
import { isOwnEntry } from "../../files/jobs/own_entries.ts";
import { describeFolder } from "../../files/transfer/file_digest.ts";
import { systemClock } from "../../os/clock.ts";
import { namesIn } from "../../os/folder_content.ts";
import { explainStartError } from "../../os/executable.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { writeSamplePackage } from "../../sleap/labels/training_package/label_writer.ts";
import { FailureLine } from "../../sleap/runner/failure_line.ts";
import { deviceIn, SELF_TEST_VARIABLE } from "../../sleap/runner/job_device.ts";
import {
  errorQuote,
  type MachineFault,
  machineFaultOf,
  READER_ADVICE,
  START_ADVICE,
  UNUSED_GPU_ADVICE,
} from "../../sleap/runner/machine_fault.ts";
import { isOutOfGpuMemory } from "../../sleap/runner/out_of_memory.ts";
import { patchNoticeIn } from "../../sleap/runner/patch_notice.ts";
import type { Runner, RunnerJob } from "../../sleap/runner/runner.ts";
import type { Executables, RunnerPaths } from "../../sleap/runner/runner_command.ts";
import { stagesCommand, stagesOf } from "../../sleap/runner/stage_command.ts";
import { trainersOf } from "../../sleap/runner/trainer_choice.ts";
import { PREDICTIONS_NAME } from "../../sleap/runner/training_field.ts";
import { cachesCommand } from "../../sleap/runner/warm_command.ts";
import { runPlanOf } from "./job_process.ts";
import { PlannedProcess } from "./planned_process.ts";
import { PythonPackage } from "./python_package.ts";
import type { Sandbox } from "./sandbox.ts";
import { TrainerOutput } from "./trainer_output.ts";
import TRIAL_VIDEO from "./trial_video.mp4.txt" with { type: "text" };
import { WarmSlot } from "./warm_slot.ts";

/**
 * Timeout for the test. On a busy shared disk, the first import of PyTorch takes minutes. Higher: a
 * hang is reported later; lower: a slow disk is mistaken for a fault.
 */
const TRIAL_MS = 15 * MINUTE_MS;

/** The line in which a training of sleap-nn 0.0.5 and later names its device. */
const NAMES_DEVICE = /Training on (\S{1,40}) accelerator/;

/** What sleap-nn prints once its imports have succeeded. */
const START_UP = /Input config:|Started training at|Training on /;

const TRIAL_JOB = "trial";
/** More than the sample's frames need, so that the training caches them as a job does. */
const FRAME_CACHE_BYTES = 2 ** 20;
const SANDBOX_ADVICE = "it fails only inside the sandbox, so the driver and sleap-nn work; add " +
  "the folders that it needs to the setting worker.sandbox_paths, or use `--sandbox off`";

/** Cache preparations by bytecode folder. The tests of all GPUs start together and share one. */
const preparations = new Map<string, Promise<unknown>>();

export type TrialResult =
  /**
   * `device` is the reported device, such as `cuda:0`. `complaint` is an error that may be specific
   * to the test, and so not the machine's fault. `notice` is from a patch that has turned itself off.
   */
  | {
    readonly state: "works";
    readonly device: string | undefined;
    readonly complaint?: string;
    readonly notice?: string;
  }
  | { readonly state: "fails"; readonly reason: string };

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

interface Trial extends TrialOptions {
  readonly pythonPackage: PythonPackage;
}

/** A failed trial, before it is known whether the sandbox is to blame. */
interface Failed extends Pick<MachineFault, "quote"> {
  readonly state: "fails";
  readonly advice?: string;
  readonly isLate?: true;
}
type Attempt = Extract<TrialResult, { state: "works" }> | Failed;

/**
 * Tests once. If that fails in the sandbox, it tests again without one. This is safe because it
 * runs no user's files, and it separates sandbox faults from driver or installation faults.
 *
 * @throws {Error} If the folder cannot be written.
 */
export async function tryTrainer(given: TrialOptions): Promise<TrialResult> {
  const { workerFolder: folder = given.folder, sandbox } = given;
  // If the package cannot be compiled, the worker logs that before its first job.
  const pythonPackage = new PythonPackage({ folder, sandbox, log: SILENT_LOG });
  const options = { ...given, pythonPackage };
  await prepareCaches(options);
  const inside = await attempt(options);
  const error = inside.state === "fails" ? inside.quote : inside.complaint;
  const mayBeSandbox = options.sandbox !== undefined && error !== undefined &&
    !("isLate" in inside) && !isOutOfGpuMemory(error) && !options.ended.aborted;
  if (!mayBeSandbox) return resultOf(inside);
  const outside = await attempt({ ...options, sandbox: undefined });
  const isBetter = outside.state === "works" &&
    (outside.complaint === undefined || inside.state === "fails");
  if (isBetter) return resultOf(fails(errorQuote(error), SANDBOX_ADVICE));
  return resultOf(inside.state === "fails" ? outside : inside);
}

/**
 * Writes the caches that a sandbox discards or forbids. This runs outside it, on no job's files. If an
 * import fails, the trial reports that.
 */
async function prepareCaches(options: Trial): Promise<void> {
  const { pythonPackage, sandbox, bytecodeFolder } = options;
  const python = testedPython(options);
  if (sandbox === undefined || python === undefined || bytecodeFolder === undefined) return;
  const running = preparations.get(bytecodeFolder) ??
    pythonPackage.addTo(runPlanOf(cachesCommand(python, bytecodeFolder), "/", 0), python)
      .then((plan) => runOnce(plan, options))
      .finally(() => preparations.delete(bytecodeFolder));
  preparations.set(bytecodeFolder, running);
  await running;
  const names = await namesIn(bytecodeFolder);
  const own = await Promise.all(names.map((name) => isOwnEntry("bytecode", bytecodeFolder, name)));
  sandbox.useBytecode(python, own.includes(true) ? bytecodeFolder : undefined);
}

function testedPython({ runner, executables }: TrialOptions): string | undefined {
  return runner.program && executables.programs[runner.program.name]?.python;
}

function resultOf(attempt: Attempt): TrialResult {
  if (attempt.state === "works") return attempt;
  const { quote, advice } = attempt;
  return { state: "fails", reason: advice === undefined ? quote : `${quote}: ${advice}` };
}

async function attempt(options: Trial): Promise<Attempt> {
  const { folder, executables, pythonPackage, sandbox } = options;
  await removeFolder(folder);
  await Deno.mkdir(join(folder, "output"), { recursive: true, mode: 0o700 });
  const jobs = join(folder, "jobs");
  const warm = new WarmSlot(join(folder, "warm"), {
    executables,
    pythonPackage,
    sandbox,
    jobs,
    clock: systemClock,
    log: SILENT_LOG,
  });
  try {
    const prediction = predictionOf(options);
    if (prediction !== undefined && PLATFORM.forksTrainers) {
      await Deno.mkdir(jobs);
      // Its imports take as long as the training, so they run beside it.
      await warm.startStandby(executables);
    }
    const trained = await train(options);
    const isTrained = trained.state === "works" && trained.complaint === undefined &&
      await hasModel(options);
    if (prediction === undefined || !isTrained) return trained;
    const predicted = await predict(prediction, warm, join(jobs, TRIAL_JOB), options);
    return predicted.state === "works"
      ? { ...trained, ...predicted, device: trained.device }
      : predicted;
  } finally {
    await warm.release(TRIAL_JOB, false);
    await warm.stop();
    await removeFolder(folder);
  }
}

/** A wrapper's Python is unknown, so its jobs run without patches, and only its training is tested. */
function predictionOf({ runner, executables }: TrialOptions): JobSpec | undefined {
  const [trainer] = trainersOf(executables);
  const spec = trainer?.python === undefined
    ? undefined
    : runner.trialPrediction?.(trainer.version);
  return spec && runner.jobOf(spec).refusal(executables) === undefined ? spec : undefined;
}

async function writeTexts({ texts }: RunnerJob, folder: string): Promise<void> {
  for (const { name, text } of texts) await Deno.writeTextFile(join(folder, name), text);
}

async function hasModel({ runner, spec, folder }: TrialOptions): Promise<boolean> {
  const { files } = await describeFolder(join(folder, "output"));
  return runner.jobOf(spec).lacking(files) === undefined;
}

async function train(options: Trial): Promise<Attempt> {
  const { runner, spec, folder, executables } = options;
  const job = runner.jobOf(spec);
  const labels = join(folder, spec.package);
  await writeSamplePackage(labels, { frames: 4, seed: 1, width: 64, height: 64 });
  await writeTexts(job, folder);
  const caching = { ...executables, frameCacheBytes: FRAME_CACHE_BYTES };
  const stages = stagesOf(job, pathsIn(folder, folder), caching);
  const plan = runPlanOf(stagesCommand(stages, "", executables), folder, 0);
  const [crash, trained] = await Promise.all([
    tryReader(labels),
    // A failure after training, such as in the evaluation on four images, is tolerated.
    tryPlan(plan, { inputs: [], outputs: [folder] }, () => hasModel(options), options),
  ]);
  return crash ?? trained;
}

/** The worker reads every job's labels and predictions itself. */
async function tryReader(labels: string): Promise<Failed | undefined> {
  await using reader = new ForeignLabels();
  try {
    await reader.requireSelfContained([labels]);
    return undefined;
  } catch (error) {
    return fails(errorQuote(errorMessage(error)), READER_ADVICE);
  }
}

/**
 * Predicts with the trained model as a job does: in a fork of the standby, if it can have one. The
 * video is H.264, in Base64, from `tests/fixtures/generate.py`. It is just long enough to be tracked
 * while it is predicted, which takes the most patches.
 */
async function predict(
  spec: JobSpec,
  warm: WarmSlot,
  path: string,
  options: Trial,
): Promise<Attempt> {
  const { runner, folder, executables } = options;
  const inputs = join(path, "inputs");
  const paths = pathsIn(path, inputs);
  await Deno.mkdir(paths.output, { recursive: true });
  await renamePath(join(folder, "output"), inputs);
  await Deno.writeFile(paths.inputOf(spec.package), Buffer.from(TRIAL_VIDEO, "base64"));
  const job = runner.jobOf(spec);
  await writeTexts(job, paths.texts);
  const own = stagesOf(job, paths, executables).slice(0, 1);
  const visibleFiles = { inputs: [inputs], outputs: [paths.output] };
  warm.claim(TRIAL_JOB, PLATFORM.forksTrainers ? { id: TRIAL_JOB, hasSiblings: false } : undefined);
  const task = { jobId: TRIAL_JOB, path, output: paths.output, visibleFiles };
  // A standby that cannot start is no fault of the machine. Jobs then start their own Python too.
  const shared = await warm.attach(own, task, () => {});
  const plan = runPlanOf(stagesCommand(shared?.stages ?? own, "", executables), path, 0);
  const outputs = [paths.output, ...shared ? [shared.folder] : []];
  const tried = await tryPlan(plan, { inputs: [inputs], outputs }, () => false, options, true);
  const located = (error: string) => `${error} (in a prediction)`;
  if (tried.state === "fails") return { ...tried, quote: located(tried.quote) };
  const isSaved = existsSync(join(paths.output, PREDICTIONS_NAME));
  const complaint = tried.complaint ?? (isSaved ? undefined : "it saved no file");
  return complaint === undefined ? tried : { ...tried, complaint: located(complaint) };
}

function pathsIn(folder: string, inputs: string): RunnerPaths {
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
async function tryPlan(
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
  const { complaint, device, exitCode, notice } = run;
  if (exitCode === undefined) return fails(complaint);
  const isWell = exitCode === 0 || await isTolerated();
  if (!isWell) {
    if (complaint === "") return fails("it exited without an error message");
    const fault = machineFaultOf(complaint, exitCode);
    if (fault !== undefined) return fails(fault.quote, fault.advice);
    if (!run.hasStarted && !isKnownToStart && !isOutOfGpuMemory(complaint)) {
      return fails(errorQuote(complaint), START_ADVICE);
    }
  }
  if (!options.hasGpu || device !== "cpu") {
    return { state: "works", device, ...(isWell ? {} : { complaint }), ...(notice && { notice }) };
  }
  return fails("PyTorch cannot find the GPU and would train on the CPU", UNUSED_GPU_ADVICE);
}

interface Run {
  /** Undefined if the program cannot be executed. */
  readonly exitCode: number | undefined;
  /** Whether sleap-nn has printed its start-up output. */
  readonly hasStarted: boolean;
  readonly isLate: boolean;
  readonly complaint: string;
  readonly device: string | undefined;
  /** The first line of a patch that has turned itself off. */
  readonly notice?: string | undefined;
}

/** Runs the plan to completion, and kills any processes that it leaves. */
async function runOnce(
  plan: RunPlan,
  { ended, limitMs = TRIAL_MS }: TrialOptions,
): Promise<Run> {
  const complaint = new FailureLine();
  let device: string | undefined;
  let notice: string | undefined;
  let hasStarted = false;
  let process: PlannedProcess;
  try {
    process = new PlannedProcess(plan);
  } catch (error) {
    const complaint = await explainStartError(plan.executable, error);
    return { exitCode: undefined, hasStarted, isLate: false, complaint, device };
  }
  const outputs = [process.stdout, process.stderr].map((stream) =>
    new TrainerOutput(stream, ({ text }) => {
      device ??= NAMES_DEVICE.exec(text)?.[1] ?? deviceIn(text);
      hasStarted ||= START_UP.test(text);
      notice ??= patchNoticeIn(text);
      if (stream === process.stderr) complaint.push(text);
    })
  );
  const reading = Promise.all(outputs.map((output) => output.read()));
  let isLate = false;
  const end = () => process.kill();
  const timer = setTimeout(() => {
    isLate = true;
    end();
  }, limitMs);
  ended.addEventListener("abort", end, { once: true });
  if (ended.aborted) end();
  try {
    const { code } = await process.status;
    end();
    await reading;
    return { exitCode: code, hasStarted, isLate, complaint: complaint.text, device, notice };
  } finally {
    clearTimeout(timer);
    ended.removeEventListener("abort", end);
  }
}

function fails(quote: string, advice?: string): Failed {
  return { state: "fails", quote, ...(advice && { advice }) };
}

async function removeFolder(folder: string): Promise<void> {
  try {
    await Deno.remove(folder, { recursive: true });
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
