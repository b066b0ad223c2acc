/** Finds the projects, trained models and unfinished trainings on this computer. */

import { homedir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { badInput } from "../../base/usage_error.ts";
import type { JobId } from "../../base/id.ts";
import { isSystemFile } from "../../base/system_file.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { jointStamp } from "../../os/disk/file_stamp.ts";
import { modelTypes } from "../../results/provenance.ts";
import { isPublicFolder, namesIn, pathKind } from "../../os/folder_content.ts";
import { ancestorsOf, isWithin, pathKey } from "../../os/platform/paths.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { findModels } from "../../sleap/labels/model_folder.ts";
import { RUNNERS } from "../../sleap/runner/registry.ts";
import { isPredictionsFile, PROVENANCE_NAME } from "../../sleap/runner/result_files.ts";
import type { SavedRun } from "../local/local_tasks.ts";
import type { LocalStore } from "../local/local_store.ts";
import { groupSteps, type LocalModel, type ModelStep, OUTCOME_FAULTS } from "./core/local_model.ts";
import type { OpenTraining } from "./core/name_meaning.ts";
import { describeStep } from "./model_step.ts";

/** The models of one installation. */
export class LocalModels {
  readonly #store: LocalStore;
  readonly #warn: (note: string) => void;
  /** Configurations and metrics are slow to parse, and the dashboard asks again and again. */
  readonly #known = new Map<string, { readonly stamp: string; readonly step: ModelStep }>();

  /** @param warn Called for each file or folder that is skipped because it cannot be read. */
  constructor(store: LocalStore, warn: (note: string) => void) {
    this.#store = store;
    this.#warn = warn;
  }

  /**
   * Returns the models in a project, or else in all that have received a download, newest first.
   *
   * @param needsAll Whether a folder that cannot be read is an error. It may hold the newest model.
   * @throws {UsageError} If it is.
   */
  async list(project: string | undefined, { needsAll = false } = {}): Promise<LocalModel[]> {
    const steps = new Map<string, ModelStep>();
    for (const root of await this.#roots(project && resolve(project))) {
      try {
        for (const step of await this.stepsIn(root)) {
          steps.set(await Deno.realPath(step.folder), step);
        }
      } catch (error) {
        if (needsAll) {
          throw badInput(
            `Cannot tell which model in ${root} is the newest: ${errorMessage(error)}. ` +
              "Fix that, or name the model's folder.",
          );
        }
        this.#warn(`Skipped ${root}: ${errorMessage(error)}`);
      }
    }
    return groupSteps([...steps.values()]);
  }

  /**
   * Returns the models in and below a folder.
   *
   * @throws {InputRefused} If one cannot be read.
   */
  async stepsIn(folder: string): Promise<ModelStep[]> {
    const steps: ModelStep[] = [];
    for (const { name, modelFiles } of await pathKind(folder) === "folder" ? RUNNERS : []) {
      for (const model of modelFiles ? await findModels(resolve(folder), modelFiles) : []) {
        const stamp = await modelStamp(model.folder);
        const known = this.#known.get(model.folder);
        const step = known !== undefined && known.stamp === stamp
          ? known.step
          : await describeStep(model, name, { tasks: this.#store.tasks, warn: this.#warn });
        if (stamp !== undefined) this.#known.set(model.folder, { stamp, step });
        steps.push(step);
      }
      if (steps.length > 0) break;
    }
    return steps;
  }

  /** Returns the trainings whose models have not all arrived, for one project or else for all. */
  async trainings(project: string | undefined): Promise<OpenTraining[]> {
    const trainings: OpenTraining[] = [];
    for (const submission of await this.#submittedTrainings()) {
      const { job_id: jobId, run_name, submitted_at_ms, tasks } = submission;
      const [task] = tasks;
      const { runner, predict } = task?.request_facts?.options ?? {};
      if (task === undefined || !savesTo(project, task)) continue;
      const types = modelTypes(task.request_facts);
      // The prediction of a split training is its last task.
      const entries = predict === true && tasks.length > 1 ? tasks.slice(0, -1) : tasks;
      const isSweep = entries.length > Math.max(1, types.length);
      const parts = await Promise.all(entries.map(({ id }) => this.#progressOf(id)));
      if (parts.every(({ isHere }) => isHere)) continue;
      const isRunning = isSweep && parts.some(({ isHere, fault }) => !isHere && !fault);
      trainings.push({
        jobId,
        runName: decodeNames(run_name),
        runner: String(runner),
        types,
        isSweep,
        submittedAtMs: submitted_at_ms,
        fault: isRunning ? undefined : parts.find(({ fault }) => fault)?.fault,
      });
    }
    return trainings;
  }

  /** Returns `folder` if it has models or awaits some, or else the project that it lies in. */
  async projectOf(folder: string): Promise<string> {
    const own = outsideModels(folder);
    const hasModels = (await this.list(own)).length + (await this.trainings(own)).length > 0;
    return hasModels ? own : await this.projectAround(own) ?? own;
  }

  /**
   * Returns the nearest project at or above `folder`. The search ends below the home folder, whose
   * models would otherwise pass for those of everything in it. It also ends below a folder such as
   * `/tmp`, which any program's `.slp` file would turn into a project.
   */
  async projectAround(folder: string, home = homedir()): Promise<string | undefined> {
    const submissions = await this.#submittedTrainings();
    const destinations = submissions.flatMap(({ tasks: [task] }) =>
      task?.layout ? task.output_folder : []
    );
    for (const [depth, candidate] of ancestorsOf(folder).entries()) {
      if (depth > 0 && pathKey(candidate) === pathKey(home)) break;
      if (destinations.includes(candidate)) return candidate;
      if (depth > 0 && await isPublicFolder(candidate)) break;
      if (await this.#isProject(candidate)) return candidate;
    }
    return undefined;
  }

  #submittedTrainings(): ReturnType<LocalStore["submissions"]> {
    return this.#store.submissionsWhere(({ isTraining }) => isTraining, this.#warn);
  }

  /** A damaged record must not hide the other models. */
  async #progressOf(id: JobId): Promise<{ isHere: boolean; fault: string | undefined }> {
    const local = await this.#store.tasks.read(id).catch((error: unknown) =>
      this.#warn(errorMessage(error))
    );
    const state = local?.state;
    const fault = state === "failed" || state === "cancelled" ? OUTCOME_FAULTS[state] : undefined;
    return { isHere: local?.download === "here", fault };
  }

  /** A `models` folder alone makes no project: it needs labels beside it, or a model from a job. */
  async #isProject(folder: string): Promise<boolean> {
    // SLEAP exports packages into `models`.
    if (basename(folder) === "models") return false;
    const names = await namesIn(folder).catch((error: unknown): string[] => {
      if (error instanceof Deno.errors.PermissionDenied) return [];
      throw error;
    });
    // A model's folder has copies of the labels.
    if (names.some((name) => /^training_config\./.test(name))) return false;
    const labels = names.filter((name) => /\.slp$/i.test(name) && !isPredictionsFile(name));
    if (labels.some((name) => !/\.pkg\.slp$/i.test(name))) return true;
    if (labels.length === 0 && !names.includes("models")) return false;
    const steps = (await this.list(folder)).flatMap(({ steps }) => steps);
    return steps.some((step) =>
      labels.length > 0 || step.jobId !== undefined && isWithin(join(folder, "models"), step.folder)
    );
  }

  /** Returns the entries of `models` folders, and the folders that `--output` has named. */
  async #roots(project: string | undefined): Promise<Set<string>> {
    const projects = new Set(project === undefined ? [] : [project]);
    const roots = new Set<string>();
    const runs = await this.#store.tasks.trainingRuns(this.#warn);
    for (const { folder, layout } of runs.flatMap(({ saved }) => saved ?? [])) {
      if (layout === undefined && isWithin(project ?? folder, folder)) roots.add(folder);
      if (layout !== undefined && project === undefined) projects.add(folder);
    }
    for (const folder of projects) {
      const models = join(folder, "models");
      for (const name of await pathKind(models) === "folder" ? await namesIn(models) : []) {
        if (!name.startsWith(".") && !isSystemFile(name)) roots.add(join(models, name));
      }
      // Job records expire, but provenance records stay with the results.
      for (const name of await namesIn(folder)) {
        if (isVisibleSync(join(folder, name, PROVENANCE_NAME))) roots.add(join(folder, name));
      }
    }
    return roots;
  }
}

/**
 * Returns a text that changes with any file that describes a model, or `undefined` if one has no stamp.
 * The folder's own stamp would miss a file that is rewritten in place, and the record of a pair,
 * which lies beside the folder.
 */
async function modelStamp(folder: string): Promise<string | undefined> {
  const files = (await namesIn(folder)).map((name) => join(folder, name));
  return await jointStamp([folder, join(dirname(folder), PROVENANCE_NAME), ...files]);
}

/** Returns the absolute path of `folder`, or of its parent if it is a project's `models` folder. */
export function outsideModels(folder: string): string {
  const path = resolve(folder);
  return basename(path) === "models" ? dirname(path) : path;
}

/** Returns whether a training's results go to the project, or to an `--output` folder within it. */
function savesTo(
  project: string | undefined,
  { output_folder, layout }: Pick<SavedRun, "output_folder" | "layout">,
): boolean {
  if (project === undefined) return true;
  return layout ? pathKey(project) === pathKey(output_folder) : isWithin(project, output_folder);
}
