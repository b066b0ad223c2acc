/** Defines `--install-trainer`, and installs sleap-nn for a worker or pool that finds none. */

import { message } from "@optique/core/message";
import { sleapNn } from "../../sleap/runner/sleap_nn.ts";
import { isSupported } from "../../sleap/runner/sleap_nn_version.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { Config, Environment } from "../../settings/config.ts";
import { CLUSTER_BUILD } from "../../worker/core/torch_build.ts";
import type { InstallResult } from "../../worker/install/trainer_installation.ts";
import {
  describeTrainerPlan,
  planTrainer,
  type TrainerPlan,
  type TrainerRequest,
} from "../../worker/install/trainer_plan.ts";
import { managedTrainers } from "../../worker/trainer/managed_trainers.ts";
import { findProgram } from "../../sleap/programs/trainer_search.ts";
import { installedPackage } from "../../worker/trainer/trainer_version.ts";
import type { Io } from "../terminal/io.ts";
import { toggle } from "../terminal/toggle.ts";

/** `--install-trainer`. */
export const installTrainerOption = toggle(
  "--install-trainer",
  message`If no supported sleap-nn is found, install it in the data folder without asking`,
);

/** The options of a worker or pool that decide whether and what to install. */
export interface TrainerFlags {
  readonly installTrainer: boolean;
  readonly runners: readonly string[];
  readonly json: boolean;
  /** The worker's `--gpu`. Absent for a pool, whose GPUs are on other computers. */
  readonly gpus?: readonly number[];
}

/** Whether the runners need sleap-nn, and none is named, or installed or found in a supported version. */
export async function lacksTrainer(
  runners: readonly string[],
  config: Config,
  env: Environment,
): Promise<boolean> {
  const isNeeded = runners.length === 0 || runners.includes(sleapNn.name);
  const isNamed = config.get("worker.sleap_nn") !== undefined;
  if (!isNeeded || isNamed || sleapNn.program === undefined) return false;
  if ((await managedTrainers(env)).some(({ version }) => isSupported(version))) return false;
  const found = await findProgram(sleapNn.program, env);
  if (found === undefined) return true;
  const installed = await installedPackage(found, sleapNn.name);
  return installed !== undefined && !isSupported(installed.version);
}

/**
 * Installs sleap-nn if there is none, and the flag or the user at a terminal allows it. Otherwise the
 * worker's setup reports that it is missing.
 */
export async function offerTrainer(flags: TrainerFlags, config: Config, io: Io): Promise<void> {
  const ask = io.isErrTerminal && !flags.json ? io.ask : undefined;
  if (!flags.installTrainer && ask === undefined) return;
  if (!await lacksTrainer(flags.runners, config, io.env)) return;
  const request = requestFor(flags, config);
  const plan = await planTrainer(request, io);
  if (request.build !== undefined) {
    io.err(
      `The nodes' GPUs are unknown here, so the pool chooses the ${request.build} build, for Volta ` +
        "to Blackwell. For older GPUs, run `sleap-rtc trainer install` on a node.",
    );
  }
  if (!flags.installTrainer) {
    io.err(
      cleanText(
        `No supported sleap-nn was found. This computer can use ${describeTrainerPlan(plan)}.`,
      ),
    );
    const answer = await ask?.("Install it in sleap-rtc's data folder? [y/N] ", {
      isSecret: false,
    });
    if (!/^y(es)?$/i.test(answer ?? "")) return;
  }
  io.reportService?.({ phase: { type: "installing_trainer" } });
  io.err(installedText(await runInstallation(plan, config, io)));
}

/** Installs the plan, with progress on standard error. */
export async function runInstallation(
  plan: TrainerPlan,
  config: Config,
  io: Io,
): Promise<InstallResult> {
  const { installTrainer } = await import("../../worker/install/trainer_installation.ts");
  return await installTrainer(plan, {
    env: io.env,
    variables: Deno.env.toObject(),
    passedVariables: config.get("worker.pass_variables")?.value ?? [],
    report: (line) => io.err(cleanText(line)),
    signal: io.interruption(),
  });
}

/** Describes the result of an installation in a sentence. */
export function installedText({ trainer: { version, build }, outcome }: InstallResult): string {
  const state = outcome === "kept" ? "is already installed" : "is installed";
  return cleanText(`sleap-nn ${version} (${build}) ${state} and passed its self-test.`);
}

function requestFor({ gpus }: TrainerFlags, config: Config): TrainerRequest {
  const hasNoGpu = config.get("worker.gpu_memory_mb")?.value === 0 && !gpus?.length;
  if (hasNoGpu) return { gpus: "none" };
  return gpus === undefined ? { gpus: "none", build: CLUSTER_BUILD } : { gpus };
}
