/**
 * The trainer's self-test: one training step on synthetic images, and predictions of a video with
 * that model. An installed trainer may still not work, because its PyTorch can lack a library or the
 * kernels for this GPU, or because a patch in `lib/sleap/python` does not fit its packages.
 */

import { join } from "node:path";
import { shortageIn } from "../../base/disk_shortage.ts";
import { errorMessage } from "../../base/error_message.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { isOwnEntry } from "../../files/jobs/own_entries.ts";
import { describeFolder } from "../../files/transfer/file_digest.ts";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { writeSamplePackage } from "../../sleap/labels/sample/label_writer.ts";
import { CLOSED_PATH_ADVICE, errorQuote, READER_ADVICE } from "../../sleap/runner/machine_fault.ts";
import { isOutOfGpuMemory } from "../../sleap/runner/out_of_memory.ts";
import { STOP_REQUEST_VARIABLE } from "../../sleap/runner/python_entry.ts";
import { stagesCommand, stagesOf, withWorkerVariables } from "../../sleap/runner/stage_command.ts";
import { cachesCommand } from "../../sleap/runner/warm_command.ts";
import { runPlanOf } from "./job_process.ts";
import { PythonPackage } from "./python_package.ts";
import { TrialPredictions } from "./trial_predictions.ts";
import {
  type Attempt,
  type Failed,
  fails,
  type Passed,
  pathsIn,
  runOnce,
  testedPython,
  type Trial,
  type TrialOptions,
  tryPlan,
  writeTexts,
} from "./trial_step.ts";

/** More than the sample's frames need, so that the training caches them as a job does. */
const FRAME_CACHE_BYTES = 2 ** 20;
/** Enough for two loader processes, which a training on a GPU checks as a job does. */
const LOADER_BYTES = 2 ** 29;
const SANDBOX_ADVICE = "it fails only inside the sandbox, so the driver and sleap-nn work; add " +
  "the folders that it needs to the setting worker.sandbox_paths, or use `--sandbox off`";

/** Cache preparations by bytecode folder. The tests of all GPUs start together and share one. */
const preparations = new Map<string, Promise<unknown>>();

export type TrialResult = Passed | { readonly state: "fails"; readonly reason: string };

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
  const error = inside.state === "fails" ? inside.quote : inside.lastError;
  const mayBeSandbox = options.sandbox !== undefined && error !== undefined &&
    !("isLate" in inside) && !isOutOfGpuMemory(error) && !options.ended.aborted;
  const isExplained = inside.state === "fails" && inside.advice === CLOSED_PATH_ADVICE;
  if (!mayBeSandbox || isExplained) return resultOf(inside, options);
  const outside = await attempt({ ...options, sandbox: undefined });
  const isBetter = outside.state === "works" &&
    (outside.lastError === undefined || inside.state === "fails");
  if (isBetter) return resultOf(fails(errorQuote(error), SANDBOX_ADVICE), options);
  return resultOf(inside.state === "fails" ? outside : inside, options);
}

/**
 * Writes the caches that a sandbox discards or forbids. This runs outside it, on no job's files. If an
 * import fails, the trial reports that.
 */
async function prepareCaches(options: Trial): Promise<void> {
  const { pythonPackage, sandbox, bytecodeFolder } = options;
  const python = testedPython(options);
  if (sandbox === undefined || python === undefined || bytecodeFolder === undefined) return;
  const command = withWorkerVariables(options.executables, cachesCommand(python, bytecodeFolder));
  const running = preparations.get(bytecodeFolder) ??
    runPlanOf(command, "/", 0)
      .then((plan) => pythonPackage.addTo(plan, python))
      .then((plan) => runOnce(plan, options))
      .finally(() => preparations.delete(bytecodeFolder));
  preparations.set(bytecodeFolder, running);
  await running;
  const names = await namesIn(bytecodeFolder);
  const own = await Promise.all(names.map((name) => isOwnEntry("bytecode", bytecodeFolder, name)));
  sandbox.useBytecode(python, own.includes(true) ? bytecodeFolder : undefined);
}

/** Any error is a fault, unless a full GPU or disk explains it, or a plain trainer has made it. */
function resultOf(attempt: Attempt, options: TrialOptions): TrialResult {
  if (attempt.state === "works") {
    const { lastError: error } = attempt;
    const isExcused = error === undefined || testedPython(options) === undefined ||
      isOutOfGpuMemory(error) || shortageIn(error) !== undefined;
    return isExcused ? attempt : { state: "fails", reason: errorQuote(error) };
  }
  const { quote, advice } = attempt;
  return { state: "fails", reason: advice === undefined ? quote : `${quote}: ${advice}` };
}

async function attempt(options: Trial): Promise<Attempt> {
  const { folder } = options;
  await removeTree(folder);
  await Deno.mkdir(join(folder, "output"), { recursive: true, mode: 0o700 });
  try {
    // Their imports take as long as the training, so they run beside it.
    await using predictions = await TrialPredictions.begin(options);
    const trained = await train(options);
    const isTrained = trained.state === "works" && trained.lastError === undefined &&
      await hasModel(options);
    if (predictions === undefined || !isTrained) return trained;
    const predicted = await predictions.finish(join(folder, "output"));
    if (predicted.state === "fails") return predicted;
    const shortcutFaults = [trained, predicted].flatMap((step) => step.shortcutFaults ?? []);
    const faults = shortcutFaults.length > 0 && { shortcutFaults };
    return { ...trained, ...predicted, ...faults, device: trained.device };
  } finally {
    await removeTree(folder);
  }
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
  const memory = { frameCacheBytes: FRAME_CACHE_BYTES, loaderBytes: LOADER_BYTES };
  const stages = stagesOf(job, pathsIn(folder, folder), { ...executables, ...memory });
  const plain = await runPlanOf(stagesCommand(stages, "", executables), folder, 0);
  // Only a training that can be stopped gets our hook, which starts the loader processes.
  const environment = { ...plain.environment, [STOP_REQUEST_VARIABLE]: join(folder, "stop") };
  const plan = { ...plain, environment };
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
