/** The commands that shorten the start of sleap-nn: caches, and a process that has imported it. */

import type { Manifest } from "../../protocol/job/manifest.ts";
import { programArgs } from "./python_entry.ts";
import type { Stage } from "./runner.ts";
import { type Executables, pythonCommand, type RunnerCommand } from "./runner_command.ts";
import { withWorkerVariables } from "./stage_command.ts";
import { orderArgs, stageOrder } from "./stage_order.ts";
import { lossNotice, RERUN_NOTICE, stoppedNotice } from "./stage_title.ts";
import { trainersOf } from "./trainer_choice.ts";

/** What a prediction imports. The last ones are imported only while it runs. */
export const PREDICTION_MODULES = [
  "sleap_nn.cli",
  "sleap_nn.legacy_predict",
  "sleap_nn.inference.run",
  "sleap_nn.inference.loaders",
  "sleap_nn.training.lightning_modules",
  "sleap_nn.data.custom_datasets",
  "sleap_nn.export.cli",
  "sleap_io.io.main",
  "sleap_io.io.slp",
  "sleap_io.model.centroid",
  "omegaconf._impl",
  "fsspec.implementations.chained",
  "pytorch_lightning",
  "wandb",
  "av",
  "av.subtitles.stream",
  "rich._emoji_codes",
  "sleap_nn.inference.centroid_convert",
  "sleap_nn.inference.layers.exported",
  "torch.utils.serialization",
  "sleap_rtc_worker.prediction.job",
] as const;

/** The additional imports of a training. */
const TRAINING_MODULES = ["torch", "torch._dynamo", "lightning.pytorch", "hydra", "sleap_nn.train"];

/** Writes bytecode and the font list. Bytecode goes to `folder` if the installation is read-only. */
export function cachesCommand(python: string, folder: string): RunnerCommand {
  const modules = [...TRAINING_MODULES, ...PREDICTION_MODULES];
  return pythonCommand(python, [...programArgs("prepare_caches"), folder, ...modules]);
}

/** The line that the server prints once clients can connect. */
export const LISTENING = "listening";
/** The line that it prints once a client no longer has to wait. */
export const IMPORTED = "imported";
/** Its answer to each request to end the reused forks, once the idle ones have exited. */
export const MODEL_UNLOADED = "unloaded";

/** Returns the server that a prediction with these programs and GPUs would start, if any. */
export function standbyCommand(
  executables: Executables,
  folder: string,
): RunnerCommand | undefined {
  const python = trainersOf(executables)[0]?.python;
  if (python === undefined) return undefined;
  return withWorkerVariables(executables, pythonCommand(python, serverArgs(folder)));
}

/** Returns the server for these stages, or `undefined` if none is a program for a trainer's Python. */
export function serverCommand(
  stages: readonly Stage[],
  executables: Pick<Executables, "programs" | "otherTrainers">,
  folder: string,
): RunnerCommand | undefined {
  const trainers = trainersOf(executables);
  const first = stages.find(({ command }) =>
    trainers.some(({ python }) => isProgramFor(python, command))
  );
  return first && { ...first.command, args: serverArgs(folder) };
}

function serverArgs(folder: string): string[] {
  return [...programArgs("warm_server"), folder, ...PREDICTION_MODULES];
}

/**
 * Makes each Python program among the stages run in a fork of the server. If the first is followed only
 * by optional programs without a GPU, its client runs those too, which saves starting `job-stages`.
 * A first stage without a GPU needs `job-stages`, which repeats it if it is killed.
 *
 * @param output The task's output folder, if the server cannot write to it.
 */
export function clientStages(
  stages: readonly Stage[],
  server: RunnerCommand,
  { folder, output }: { readonly folder: string; readonly output?: string | undefined },
): Stage[] {
  const isForked = ({ command }: Stage) => isProgramFor(server.executable, command);
  const client = (first: Stage, others: readonly Stage[] = []) => ({
    ...first.command,
    args: clientArgs([first, ...others], folder, output),
    environment: {
      ...first.command.environment,
      inherit: [
        ...new Set([first, ...others].flatMap(({ command }) => command.environment.inherit)),
      ],
    },
  });
  const others = stages.slice(1);
  const areOptional = others.length > 0 &&
    others.every((stage) => stage.isCpuOnly && stage.optional && !stage.isCleanup);
  return stages.map((stage, index) => {
    if (!isForked(stage)) return stage;
    const whole = index === 0 && areOptional && !stage.isCpuOnly &&
      { wholeJob: client(stage, others) };
    return { ...stage, ...whole, command: client(stage) };
  });
}

/**
 * Returns the digests that save `kept_model.py` from hashing each task's copy of the model.
 *
 * @param inputs The folder of the files in `manifest`.
 */
export function weightDigests(
  inputs: string,
  manifest: Manifest | undefined,
): Record<string, string> {
  const weights = (manifest?.files ?? []).filter(({ path }) => /\.(ckpt|safetensors)$/.test(path));
  return Object.fromEntries(weights.map(({ path, sha256 }) => [`${inputs}/${path}`, sha256]));
}

function clientArgs(
  stages: readonly Stage[],
  server: string,
  output: string | undefined,
): string[] {
  const [, ...args] = orderArgs("warm_client", {
    server,
    output: output ?? null,
    stages: stages.map(({ records: _records, ...stage }) => stageOrder(stage)),
    notices: {
      rerun: RERUN_NOTICE,
      killed: lossNotice("", "SIGKILL"),
      failed: lossNotice("", "{end}"),
      stopped: stoppedNotice(""),
    },
  });
  // The client needs no installed package, so it starts without `site`.
  return ["-Sc", ...args];
}

function isProgramFor(python: string | undefined, { executable, args }: RunnerCommand): boolean {
  return executable === python && args[0] === "-c";
}
