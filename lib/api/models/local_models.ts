/** Finds the trained models on this computer, and joins the two steps of a pair. */

import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import { downloadPlace } from "../../client/job/job_records.ts";
import { type Provenance, PROVENANCE_NAME, readProvenance } from "../../client/job/provenance.ts";
import { modifiedMs, namesIn, pathKind } from "../../os/folder_content.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { decodeNames } from "../../protocol/name/name_encoding.ts";
import { areSameStage, isSecondStep } from "../../sleap/config/model_pipeline.ts";
import {
  findModels,
  modelFacts,
  type TrainedModelFolder,
} from "../../sleap/labels/model_folder.ts";
import { readModelMetrics } from "../../sleap/labels/model_metrics.ts";
import { RUNNERS } from "../../sleap/runner/registry.ts";
import type { LocalStore } from "../connection/local_store.ts";

/** One trained model in its folder. */
export interface ModelStep extends TrainedModelFolder {
  readonly runner: string;
  readonly type: string;
  readonly trainerVersion: string | undefined;
  /** Its folder's name without the type and frame count, or else its run name. */
  readonly name: string;
  readonly runName: string | undefined;
  readonly jobId: JobId | undefined;
  readonly trainedAtMs: number;
  readonly labelledFrames: number | undefined;
  readonly errorMedianPx: number | undefined;
}

/** A model or a pair. A pair has the facts of its second step, which predicts the body parts. */
export interface LocalModel extends Omit<ModelStep, keyof TrainedModelFolder | "type"> {
  readonly steps: readonly ModelStep[];
}

/** A training that was submitted from this computer. */
export interface SubmittedTraining {
  readonly jobId: JobId;
  readonly runName: string;
  readonly submittedAtMs: number;
  /** Where its results go. */
  readonly folder: string;
}

/** The models of one installation. */
export class LocalModels {
  readonly #store: LocalStore;
  readonly #warn: (note: string) => void;
  /** Configurations and metrics are slow to parse, and the dashboard asks again and again. */
  readonly #known = new Map<string, { readonly changedMs: number; readonly step: ModelStep }>();

  /** @param warn Called for each file or folder that is skipped because it cannot be read. */
  constructor(store: LocalStore, warn: (note: string) => void) {
    this.#store = store;
    this.#warn = warn;
  }

  /** Returns the models in a project, or else in all that have received a download, newest first. */
  async list(project: string | undefined): Promise<LocalModel[]> {
    const steps = new Map<string, ModelStep>();
    for (const root of await this.#roots(project && resolve(project))) {
      try {
        for (const step of await this.stepsIn(root)) {
          steps.set(await Deno.realPath(step.folder), step);
        }
      } catch (error) {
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
        const changedMs = await modifiedMs(model.folder) ?? 0;
        const known = this.#known.get(model.folder);
        const step = known?.changedMs === changedMs
          ? known.step
          : await describeStep(model, name, this.#warn);
        this.#known.set(model.folder, { changedMs, step });
        steps.push(step);
      }
      if (steps.length > 0) break;
    }
    return steps;
  }

  /** Returns the trainings that are not known to have failed, newest first. */
  async trainings(): Promise<SubmittedTraining[]> {
    const found: SubmittedTraining[] = [];
    for (
      const { job_id, run_name, submitted_at_ms, tasks } of await this.#store.submissions(
        this.#warn,
      )
    ) {
      const [task] = tasks;
      if (task?.request_facts?.options["kind"] !== "train") continue;
      const { standing = "" } = await this.#store.runs.find(task.id) ?? {};
      if (["failed", "cancelled", "lost"].includes(standing)) continue;
      const runName = decodeNames(run_name);
      found.push({
        jobId: job_id,
        runName,
        submittedAtMs: submitted_at_ms,
        folder: task.output_folder,
      });
    }
    return found;
  }

  /** Returns the entries of `models` folders, and the folders that `--output` has named. */
  async #roots(project: string | undefined): Promise<Set<string>> {
    const projects = new Set(project === undefined ? [] : [project]);
    const roots = new Set<string>();
    for (const record of await this.#store.runs.list(this.#warn)) {
      const { folder, layout } = downloadPlace(record);
      const isTraining = (record.request_facts?.options["kind"] ?? "train") === "train";
      if (record.home === undefined || !isTraining) continue;
      if (layout === undefined && isWithin(project ?? folder, folder)) roots.add(folder);
      if (layout !== undefined && project === undefined) projects.add(folder);
    }
    for (const folder of projects) {
      const models = join(folder, "models");
      for (const name of await pathKind(models) === "folder" ? await namesIn(models) : []) {
        if (!name.startsWith(".")) roots.add(join(models, name));
      }
      // Job records expire, but provenance records stay with the results.
      for (const name of await namesIn(folder)) {
        if (existsSync(join(folder, name, PROVENANCE_NAME))) roots.add(join(folder, name));
      }
    }
    return roots;
  }
}

/**
 * Returns each step as a model, or as part of a pair, newest first. A job's steps are a pair unless it
 * is a sweep. SLEAP trains the steps separately, so a second step also joins a lone centroid model that
 * was trained just before it on equally many frames.
 */
export function groupSteps(steps: readonly ModelStep[]): LocalModel[] {
  const byAge = steps.toSorted((one, other) =>
    one.trainedAtMs - other.trainedAtMs || compareSteps(one, other) ||
    one.folder.localeCompare(other.folder, "en", { numeric: true })
  );
  const pipelines: ModelStep[][] = [];
  let single: ModelStep | undefined;
  for (const job of Map.groupBy(byAge, (step) => step.jobId ?? step.folder).values()) {
    const [first, second, ...more] = job;
    const isContinued = first !== undefined && second === undefined &&
      single?.type === "centroid" &&
      isSecondStep(first.type) && first.labelledFrames !== undefined &&
      first.labelledFrames === single.labelledFrames;
    const isPair = first && second && more.length === 0 && !areSameStage(first.type, second.type);
    if (isContinued) pipelines.at(-1)?.push(first);
    else pipelines.push(...isPair ? [job] : job.map((step) => [step]));
    single = second === undefined && !isContinued ? first : undefined;
  }
  return pipelines.flatMap((pipeline) => modelOf(pipeline) ?? []).toReversed();
}

/** Returns the model that consists of these steps, or `undefined` if there are none. */
export function modelOf(given: readonly ModelStep[]): LocalModel | undefined {
  const steps = given.toSorted(compareSteps);
  const last = steps.at(-1);
  if (last === undefined) return undefined;
  const { folder: _folder, names: _names, type: _type, ...facts } = last;
  return { ...facts, steps };
}

function compareSteps(one: ModelStep, other: ModelStep): number {
  return Number(isSecondStep(one.type)) - Number(isSecondStep(other.type));
}

async function describeStep(
  model: TrainedModelFolder,
  runner: string,
  warn: (note: string) => void,
): Promise<ModelStep> {
  const { folder, names } = model;
  const { type = runner, trainerVersion } = await modelFacts(model);
  const files = (await namesIn(folder)).map((path) => ({ path }));
  const [metrics] = await readModelMetrics({ folder, files }, warn);
  const { job_id: runId = "", request } = await provenanceOf(folder) ?? {};
  const given = request?.options["run_name"];
  const runName = typeof given === "string" ? decodeNames(given) : undefined;
  const [, stem, frames] = /^(.+?)(?:\.[a-z_]+)?\.n=(\d+)/.exec(basename(folder)) ?? [];
  const submittedAtMs = Date.parse(request?.submitted_at ?? "");
  const written = await Promise.all(names.map((name) => modifiedMs(join(folder, name))));
  return {
    ...model,
    runner,
    type,
    trainerVersion,
    name: stem ?? runName ?? basename(folder),
    runName,
    jobId: isJobId(runId) ? parentJobId(runId) : undefined,
    trainedAtMs: submittedAtMs || Math.max(0, ...written.map((atMs) => atMs ?? 0)),
    labelledFrames: request?.labelled_frames ?? (frames === undefined ? undefined : Number(frames)),
    errorMedianPx: metrics?.error_median_px ?? undefined,
  };
}

/** With `--output`, one record above the models' folders describes them all. */
async function provenanceOf(folder: string): Promise<Provenance | undefined> {
  const own = await readProvenance(join(folder, PROVENANCE_NAME));
  const shared = own ? undefined : await readProvenance(join(dirname(folder), PROVENANCE_NAME));
  const isListed = shared?.results.some(({ path }) => path.startsWith(`${basename(folder)}/`));
  return isListed ? shared : own;
}
