/**
 * The self-test's predictions: one by plain sleap-nn, and a batch of two with the shortcuts, which
 * must give the same results. They take turns on the GPU, which may be in exclusive mode.
 *
 * The video is in Base64, and `trial_video.py` describes it. It is just long enough to be tracked and
 * saved while it is predicted.
 */

import { Buffer } from "node:buffer";
import { join } from "node:path";
import { shortageIn } from "../../base/disk_shortage.ts";
import { errorMessage } from "../../base/error_message.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { formatDuration, MINUTE_MS, msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { removeTree } from "../../os/folder_content.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { LabelTable, rowsOf } from "../../sleap/labels/slp/label_table.ts";
import { withLabelsFile } from "../../sleap/labels/slp/labels_file.ts";
import { TRIAL_MODEL_VARIABLE } from "../../sleap/runner/job_device.ts";
import { isOutOfGpuMemory } from "../../sleap/runner/out_of_memory.ts";
import type { Stage } from "../../sleap/runner/runner.ts";
import type { RunnerPaths } from "../../sleap/runner/runner_command.ts";
import {
  isShortcutOff,
  PREDICTION_SHORTCUTS,
  type Shortcut,
  SHORTCUTS,
  SHORTCUTS_OFF_VARIABLE,
} from "../../sleap/runner/shortcut.ts";
import { stagesCommand, withWorkerVariables } from "../../sleap/runner/stage_command.ts";
import { trainersOf } from "../../sleap/runner/trainer_choice.ts";
import { PREDICTIONS_NAME } from "../../sleap/runner/training_field.ts";
import {
  type Comparison,
  differenceFrom,
  findFaultyShortcuts,
  TOLERANCES,
  type TrialColumns,
  withoutTracks,
  wrongPictureIn,
} from "../core/shortcut_verdict.ts";
import { runPlanOf } from "./job_process.ts";
import {
  type Attempt,
  fails,
  type Passed,
  pathsIn,
  type Trial,
  TRIAL_MS,
  tryPlan,
  writeTexts,
} from "./trial_step.ts";
import TRIAL_VIDEO from "./trial_video.mkv.txt" with { type: "text" };
import { WarmSlot } from "./warm_slot.ts";

const JOB = "trial";
/**
 * A prediction with shortcuts hangs if it takes this many times as long as the plain one with its
 * imports, and at least a minute. Lower: a burst of load turns a good shortcut off.
 */
const HANG_FACTOR = 3;

type Specs = Readonly<Record<"tracked" | "untracked", JobSpec>>;

export class TrialPredictions implements AsyncDisposable {
  readonly #options: Trial;
  readonly #specs: Specs;
  readonly #shortcuts: readonly Shortcut[];
  readonly #path: string;
  readonly #paths: RunnerPaths;
  readonly #warm: WarmSlot;
  readonly #disposed = new AbortController();
  readonly #since = systemClock.now();
  readonly #plain: Promise<Attempt>;
  /** The notice of a patch in the last comparison. */
  #notice: string | undefined;

  private constructor(options: Trial, specs: Specs) {
    const { folder, executables, ended } = options;
    const jobs = join(folder, "jobs");
    this.#options = { ...options, ended: AbortSignal.any([ended, this.#disposed.signal]) };
    this.#specs = specs;
    this.#shortcuts = PREDICTION_SHORTCUTS.filter((name) =>
      !isShortcutOff(executables, name) && (PLATFORM.forksTrainers || name !== "warm_fork")
    );
    this.#path = join(jobs, JOB);
    this.#paths = pathsIn(this.#path, join(this.#path, "inputs"));
    const warm = { ...options, jobs, clock: systemClock, log: SILENT_LOG };
    this.#warm = new WarmSlot(join(folder, "warm"), warm);
    Deno.mkdirSync(this.#paths.texts, { recursive: true });
    const video = this.#paths.inputOf(specs.tracked.package);
    Deno.writeFileSync(video, Buffer.from(TRIAL_VIDEO, "base64"));
    this.#plain = this.#predict(specs.tracked, [], options.limitMs ?? TRIAL_MS);
    // An error waits for `finish`.
    Promise.allSettled([this.#plain]);
  }

  /**
   * Starts a standby, and the plain prediction, which waits for its model. Returns `undefined` for a
   * plain trainer: its Python is unknown, so its jobs run without patches or shortcuts.
   */
  static async begin(options: Trial): Promise<TrialPredictions | undefined> {
    const { runner, executables } = options;
    const [trainer] = trainersOf(executables);
    if (trainer?.python === undefined || runner.trialPrediction === undefined) return undefined;
    const tracked = runner.trialPrediction(true);
    const untracked = runner.trialPrediction(false);
    if (runner.jobOf(tracked).refusal(executables) !== undefined) return undefined;
    const begun = new TrialPredictions(options, { tracked, untracked });
    if (begun.#shortcuts.includes("warm_fork")) await begun.#warm.startStandby(executables);
    return begun;
  }

  /** Predicts with the model in the training's `output`. Only plain sleap-nn can fail the test. */
  async finish(output: string): Promise<Attempt> {
    const { run_name: model } = this.#options.spec;
    await renamePath(join(output, model), this.#paths.inputOf(model));
    const plain = await this.#plain;
    const located = (error: string) => `${error} (in a prediction)`;
    if (plain.state === "fails") return { ...plain, quote: located(plain.quote) };
    const expected = plain.lastError ?? await this.#read();
    if (typeof expected === "string") return { ...plain, lastError: located(expected) };
    const wrong = wrongPictureIn(expected);
    if (wrong !== undefined) return fails(located(wrong));
    return { ...plain, ...await this.#testShortcuts(expected) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposed.abort();
    await Promise.allSettled([this.#plain]);
    await this.#warm.release(JOB, false);
    await this.#warm.stop();
  }

  async #testShortcuts(plain: TrialColumns): Promise<Partial<Passed>> {
    const plainMs = msBetween(this.#since, systemClock.now());
    const limitMs = Math.min(Math.max(MINUTE_MS, HANG_FACTOR * plainMs), TRIAL_MS);
    const search = findFaultyShortcuts(this.#shortcuts);
    let step = search.next();
    while (!step.done) {
      if (this.#options.ended.aborted) return {};
      const comparison = await this.#compare(step.value, plain, limitMs);
      const error = comparison.type === "failed" ? comparison.reason : "";
      // A full GPU or disk says nothing about a shortcut.
      if (isOutOfGpuMemory(error) || shortageIn(error) !== undefined) return { lastError: error };
      await this.#warm.release(JOB, comparison.type === "equal");
      step = search.next(comparison);
    }
    const { faults, incidents } = step.value;
    return {
      ...faults.length > 0 && { shortcutFaults: faults },
      ...incidents.length > 0 && { shortcutIncidents: incidents },
      ...this.#notice && { notice: this.#notice },
    };
  }

  async #compare(
    on: readonly Shortcut[],
    plain: TrialColumns,
    limitMs: number,
  ): Promise<Comparison> {
    const { tracked, untracked } = this.#specs;
    this.#notice = undefined;
    for (const spec of [tracked, untracked]) {
      if (spec === untracked) await this.#warm.release(JOB, true);
      const run = await this.#predict(spec, on, limitMs);
      if (run.state === "fails") {
        const late = `a prediction did not finish within ${formatDuration(limitMs)}`;
        return { type: "failed", reason: run.isLate ? late : run.quote };
      }
      const [reported] = run.shortcutFaults ?? [];
      if (reported !== undefined) return { type: "reported", ...reported };
      const saved = run.lastError ?? run.survivedCrash ?? await this.#read();
      if (typeof saved === "string") return { type: "failed", reason: saved };
      const difference = differenceFrom(spec === tracked ? plain : withoutTracks(plain), saved);
      if (difference !== undefined) {
        return { type: "differs", reason: `the results differ from sleap-nn's (${difference})` };
      }
      this.#notice ??= run.notice;
    }
    return { type: "equal" };
  }

  /** Runs the prediction stage as a task of a batch does, with only the shortcuts `on`. */
  async #predict(spec: JobSpec, on: readonly Shortcut[], limitMs: number): Promise<Attempt> {
    const { runner, executables } = this.#options;
    const path = this.#path;
    const paths = this.#paths;
    await removeTree(paths.output);
    await Deno.mkdir(paths.output);
    const job = runner.jobOf(spec);
    await writeTexts(job, paths.texts);
    const shortcutsOff = SHORTCUTS.filter((name) => !on.includes(name));
    // A fork gets its task's variables, so all comparisons can share the standby and its imports.
    let stages: readonly Stage[] = job.stages(paths, { ...executables, shortcutsOff }).slice(0, 1)
      .map((stage) => ({ ...stage, command: withWorkerVariables(executables, stage.command) }));
    const visibleFiles = { inputs: [paths.texts], outputs: [paths.output] };
    if (on.includes("warm_fork")) {
      let fault = "";
      this.#warm.claim(JOB, { id: JOB, hasSiblings: true });
      const task = { jobId: JOB, path, output: paths.output, visibleFiles };
      const shared = await this.#warm.attach(stages, task, (remark) => fault = remark);
      if (shared === undefined) return fails(fault);
      // Each comparison loads the model itself.
      if (spec === this.#specs.tracked) await shared.modelHolder?.unload();
      if (on.includes("kept_model")) await shared.modelHolder?.reuseForks();
      stages = shared.stages;
      visibleFiles.outputs.push(shared.folder);
    }
    const plan = await runPlanOf(stagesCommand(stages, "", executables), path, 0);
    const environment = {
      ...plan.environment,
      [SHORTCUTS_OFF_VARIABLE]: shortcutsOff.join(","),
      [TRIAL_MODEL_VARIABLE]: paths.inputOf(this.#options.spec.run_name),
    };
    const options = { ...this.#options, limitMs };
    return await tryPlan({ ...plan, environment }, visibleFiles, () => false, options, true);
  }

  /** Returns the last prediction's results, or why it has none. */
  async #read(): Promise<TrialColumns | string> {
    const path = join(this.#paths.output, PREDICTIONS_NAME);
    if (!pathExistsSync(path)) return "it saved no file";
    return await withLabelsFile(path, "r", (file) => {
      const columns: Record<string, number[]> = {};
      for (const [table, tolerances] of Object.entries(TOLERANCES)) {
        for (const name of Object.keys(tolerances)) {
          columns[`${table}.${name}`] = [...rowsOf(LabelTable.open(file, table), [name])].flat();
        }
      }
      return columns;
    }).catch(errorMessage);
  }
}
