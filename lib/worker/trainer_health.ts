/** Judges whether a worker's trainer is fit for jobs: by its self-test, its files and its runs. */

import type { PeerId } from "../base/id.ts";
import type { Executables } from "../sleap/runner/runner_command.ts";
import type { Shortcut } from "../sleap/runner/shortcut.ts";
import type { Verdict } from "./core/slot/slot_input.ts";
import { reviewRun } from "./failure_review.ts";
import type { FolderGuard } from "./folder_guard.ts";
import type { TrainerFaults } from "./jobs/job_collaborators.ts";
import type { EndedRun } from "./jobs/job_executor.ts";
import { SelfTest, type TestedSlots } from "./self_test_runner.ts";
import { withheldAdvice } from "./trainer/job_variables.ts";
import { TrainerChanges, type TrainerChangesOptions } from "./trainer/trainer_changes.ts";
import type { WorkerOptions } from "./worker_options.ts";

export interface TrainerHealthOptions extends WorkerOptions, TrainerChangesOptions {
  readonly self: PeerId;
  readonly executables: Executables;
  readonly folderGuard: FolderGuard | undefined;
}

export class TrainerHealth {
  readonly selfTest: SelfTest;
  readonly changes: TrainerChanges;
  readonly #options: TrainerHealthOptions;
  readonly #withheldAdvice: string | undefined;

  constructor(options: TrainerHealthOptions, slots: TestedSlots) {
    const { executables, log } = options;
    this.#options = options;
    this.#withheldAdvice = withheldAdvice(executables.passedVariables ?? [], Deno.env.toObject());
    if (this.#withheldAdvice !== undefined) log.write("info", `Note: ${this.#withheldAdvice}`);
    this.selfTest = new SelfTest(options, slots);
    this.changes = new TrainerChanges(options);
  }

  /** Returns the reasons why a runner, or that version of its trainer, must get no jobs. */
  faultsOf(runner: string, version: string | undefined): TrainerFaults {
    const watch = this.selfTest.watchOf(runner);
    return {
      trainerFault: watch?.fault ?? watch?.faultOf(version),
      trainerChange: this.changes.refusalOf(runner, version),
    };
  }

  /** Returns the shortcuts that a job on these slots must not use. */
  shortcutsOff(slots: readonly number[], version: string | undefined): readonly Shortcut[] {
    return this.selfTest.shortcutsOff(slots, version);
  }

  /** Returns the verdict to report for a run, which depends on whether the machine was at fault. */
  async review(run: EndedRun): Promise<Verdict> {
    const { self, mounts, folderGuard } = this.#options;
    await folderGuard?.check();
    const watch = this.selfTest.watchOf(run.spec.runner);
    return await reviewRun(run, { self, mounts, withheldAdvice: this.#withheldAdvice, watch });
  }

  /** The inputs of a job on these slots could not be written, so the machine may be at fault. */
  diskFailed(slots: readonly number[]): void {
    this.selfTest.watch?.failed(slots, true);
  }
}
