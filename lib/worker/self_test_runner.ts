/** Runs the self-test of a worker's trainer, and answers what its results mean for jobs. */

import { join } from "node:path";
import { systemClock } from "../os/clock.ts";
import type { JobSpec } from "../protocol/job/job_spec.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import type { Runner } from "../sleap/runner/runner.ts";
import type { Executables } from "../sleap/runner/runner_command.ts";
import { type Shortcut, SHORTCUTS } from "../sleap/runner/shortcut.ts";
import { trainersOf, withTrainer } from "../sleap/runner/trainer_choice.ts";
import { type TrialResult, tryTrainer } from "./trainer/trainer_trial.ts";
import { TrainerWatch, type TrainerWatchOptions } from "./trainer/trainer_watch.ts";
import type { WorkerOptions } from "./worker_options.ts";

/** The slots that a self-test shares with jobs. */
export interface TestedSlots extends Pick<TrainerWatchOptions, "isBusy" | "isUnused"> {
  /** Frees a slot's GPU, and disk space if the test needs it. */
  runOn(slot: number, test: () => Promise<TrialResult>): Promise<TrialResult>;
  /** A slot's results have changed. While there is a `refusal`, it must take no job. */
  changed(slot: number, refusal: string | undefined): void;
}

interface SelfTestOptions extends WorkerOptions {
  readonly executables: Executables;
}

/** A runner that has a self-test, with the test's job. */
interface Trial {
  readonly runner: Runner;
  readonly spec: JobSpec;
}

export class SelfTest implements AsyncDisposable {
  /** Absent if none of the worker's runners has a self-test. */
  readonly watch: TrainerWatch | undefined;
  readonly #options: SelfTestOptions;
  readonly #trial: Trial | undefined;
  readonly #versions: readonly (string | undefined)[];

  constructor(options: SelfTestOptions, slots: TestedSlots) {
    const { executables, log } = options;
    const trial = firstTrial(options.runners);
    this.#options = options;
    this.#trial = trial;
    this.#versions = trainersOf(executables).map(({ version }) => version);
    this.watch = trial && new TrainerWatch({
      slots: options.slots.map(({ device }) =>
        options.slots.length > 1 ? `GPU ${device?.gpu.index}` : undefined
      ),
      attempt: (slot, ended, version) =>
        slots.runOn(slot, () => this.#run(trial, { slot, ended, version })),
      isBusy: slots.isBusy,
      isUnused: slots.isUnused,
      runner: trial.runner.name,
      versions: this.#versions,
      clock: systemClock,
      log,
      changed: (slot, isTesting) => {
        const refusal =
          `The worker is testing ${trial.runner.name} and will accept jobs afterwards`;
        slots.changed(slot, isTesting ? refusal : undefined);
      },
    });
  }

  /** The versions that have failed, although others work. */
  get brokenVersions(): (string | undefined)[] {
    return this.#versions.filter((version) => this.watch?.faultOf(version) !== undefined);
  }

  /** Returns the watch over a runner's trainer, if that is the one that is tested. */
  watchOf(runner: string): TrainerWatch | undefined {
    return runner === this.#trial?.runner.name ? this.watch : undefined;
  }

  /** Returns the shortcuts that a job on these slots must not use. */
  shortcutsOff(slots: readonly number[], version: string | undefined): readonly Shortcut[] {
    if (!this.#options.usesShortcuts) return SHORTCUTS;
    return this.watch?.failedShortcuts(slots, version) ?? [];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.watch?.[Symbol.asyncDispose]();
  }

  #run(
    trial: Trial,
    { slot, ended, version }: { slot: number; ended: AbortSignal; version: string | undefined },
  ): Promise<TrialResult> {
    const { slots, folder, sandbox, executables } = this.#options;
    const { device, memoryMb = 0 } = slots[slot] ?? {};
    return tryTrainer({
      ...trial,
      folder: join(folder, "self-test", String(slot)),
      workerFolder: folder,
      executables: {
        ...withTrainer(executables, version),
        gpuUuids: device ? [device.gpu.uuid] : [],
        shortcutsOff: this.shortcutsOff([slot], version),
      },
      sandbox,
      bytecodeFolder: join(folder, "bytecode", this.#versions.length > 1 ? version ?? "" : ""),
      hasGpu: memoryMb > 0,
      ended,
    });
  }
}

function firstTrial(runners: readonly string[]): Trial | undefined {
  for (const name of runners) {
    const runner = runnerCalled(name);
    if (runner?.trial !== undefined) return { runner, spec: runner.trial };
  }
  return undefined;
}
