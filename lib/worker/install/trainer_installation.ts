/** Installs, tests and repairs a sleap-nn in the data folder. */

import { join } from "node:path";
import { UsageError } from "../../base/usage_error.ts";
import type { Variables } from "../../os/platform/environment.ts";
import { selfCommand } from "../../os/self_command.ts";
import { REPAIR_ADVICE } from "../../sleap/runner/machine_fault.ts";
import { isOutOfGpuMemory } from "../../sleap/runner/out_of_memory.ts";
import { patchWarning } from "../../sleap/runner/patch_notice.ts";
import { sleapNn } from "../../sleap/runner/sleap_nn.ts";
import {
  environmentProgram,
  type ManagedTrainer,
  managedTrainers,
} from "../trainer/managed_trainers.ts";
import { pythonOf } from "../../sleap/programs/trainer_python.ts";
import { tryTrainer } from "../trainer/trainer_trial.ts";
import { installedPackages, unsafeTorchOf } from "../trainer/trainer_version.ts";
import { createTrainerEnvironment } from "./trainer_environment.ts";
import { describeTrainerPlan, type TrainerPlan } from "./trainer_plan.ts";
import { type StoreOptions, TrainerStore } from "./trainer_store.ts";
import { Uv } from "./uv_program.ts";

export interface InstallOptions extends StoreOptions {
  /** The environment for uv. */
  readonly variables: Variables;
  /** Further variables for the self-test, as for jobs. */
  readonly passedVariables: readonly string[];
}

export interface InstallResult {
  readonly trainer: ManagedTrainer;
  /** `kept` if the version was already installed, and passed its self-test. */
  readonly outcome: "installed" | "replaced" | "kept";
}

/**
 * Makes the planned version available. If this fails or is interrupted, the installed versions are
 * unchanged.
 *
 * @throws {UsageError} If a download or the self-test fails.
 * @throws {Failure} If the disk is full.
 */
export async function installTrainer(
  plan: TrainerPlan,
  options: InstallOptions,
): Promise<InstallResult> {
  const { env, report, signal } = options;
  using store = await TrainerStore.open(options);
  const find = async () =>
    (await managedTrainers(env)).find(({ version }) => version === plan.version);
  const test = (folder: string) => selfTestFault(folder, plan, { ...options, store });
  const before = await find();
  try {
    if (before !== undefined && suits(before, plan) && await isUsable(before)) {
      const fault = await test(before.folder);
      if (fault === undefined) return { trainer: before, outcome: "kept" };
      report(`The installed sleap-nn ${plan.version} failed its self-test: ${fault}`);
    }
    report(`Installing ${describeTrainerPlan(plan)} in ${store.folder}`);
    const { system, version } = plan;
    const uv = await Uv.open({
      ...options,
      system,
      folder: store.folder,
      ownFolder: store.uvFolder,
    });
    const folder = store.newFolder(version);
    const build = await createTrainerEnvironment(folder, { uv, plan, report });
    const fault = await test(folder);
    if (fault !== undefined) {
      throw new UsageError(
        `sleap-nn ${version} failed its self-test and was not installed: ${fault}`,
      );
    }
    const installedAt = new Date().toISOString();
    await store.commit(folder, { version, build, installed_at: installedAt });
    const program = environmentProgram(folder, "sleap-nn");
    return {
      trainer: { version, program, build, folder, installedAt },
      outcome: before === undefined ? "installed" : "replaced",
    };
  } catch (error) {
    if (signal.aborted) {
      report("Nothing was installed. Run the command again; finished downloads are reused.");
    }
    throw error;
  } finally {
    await store.sweep();
  }
}

/** Any build suits a computer without a GPU, such as the login node of a cluster that needs CUDA. */
function suits({ build }: ManagedTrainer, plan: TrainerPlan): boolean {
  return build === plan.build || plan.build === "cpu" && plan.hardware !== undefined;
}

/** Someone may have installed another version into it with pip, and a worker refuses an unsafe PyTorch. */
async function isUsable({ program, version }: ManagedTrainer): Promise<boolean> {
  if (await unsafeTorchOf(program) !== undefined) return false;
  return (await installedPackages(program, sleapNn.name)).every((one) => one.version === version);
}

/**
 * Runs the self-test, and returns why it failed. It needs no sandbox, because it reads no user's
 * files. A worker repeats the test in its sandbox, on each GPU.
 */
async function selfTestFault(
  folder: string,
  { version, testGpu }: Pick<TrainerPlan, "version" | "testGpu">,
  options: InstallOptions & { readonly store: TrainerStore },
): Promise<string | undefined> {
  const { store, passedVariables, report, signal } = options;
  if (sleapNn.trial === undefined) throw new Error("The sleap-nn runner has no self-test");
  report(`Running a short training self-test with sleap-nn ${version}`);
  const path = environmentProgram(folder, "sleap-nn");
  const python = await pythonOf(path);
  const result = await tryTrainer({
    runner: sleapNn,
    spec: sleapNn.trial,
    folder: join(store.folder, "trial"),
    executables: {
      programs: { "sleap-nn": { path, version, ...(python && { python }) } },
      passedVariables,
      ...(testGpu === undefined ? { hidesGpus: true } : { gpuUuids: [testGpu] }),
      self: selfCommand(),
    },
    hasGpu: testGpu !== undefined,
    ended: signal,
  });
  signal.throwIfAborted();
  if (result.state === "works" && result.notice !== undefined) {
    report(patchWarning(`sleap-nn ${version}`, result.notice));
  }
  const fault = result.state === "works" ? result.lastError : result.reason;
  if (testGpu !== undefined && isOutOfGpuMemory(fault ?? "")) {
    report(
      "The GPU has too little free memory, so the test uses the CPU. A worker tests the GPU later.",
    );
    return await selfTestFault(folder, { version, testGpu: undefined }, options);
  }
  return fault?.replace(REPAIR_ADVICE, "try another version, or another --build");
}
