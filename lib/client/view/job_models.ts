/** Names the models that a training makes, and finds those that a finished one lacks. */

import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { modelTypes, type RequestInfo } from "../../results/provenance.ts";
import { type Task, taskState } from "../../keeper/core/task_record.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { cleanText } from "../../text/terminal_text.ts";

/** One model of a job. */
export interface JobModel {
  /** Its type, such as `centroid`, or its setting in a sweep. Names may repeat. */
  readonly name: string;
  /** The task that trains it. One task may train several, in order. */
  readonly taskId: JobId;
  readonly epochsMax: number | undefined;
}

/** The models that a finished training lacks. */
export interface MissingModels {
  readonly names: readonly string[];
  /** The command that trains only those. */
  readonly command: string;
}

/** Returns the models of a job, or of one of its tasks. A job without parts needs its `facts`. */
export function jobModels(
  id: JobId,
  tasks: readonly Task[],
  details: RequestInfo | undefined,
): JobModel[] {
  const epochsMax = (index: number) => details?.model_epochs_max?.[index] ?? undefined;
  if (tasks[0]?.info.part === undefined) {
    return modelTypes(details).map((name, at) => ({ name, taskId: id, epochsMax: epochsMax(at) }));
  }
  return tasks.filter(({ info }) => kindTraits(info.kind).trains).map(({ info }, index) => ({
    name: info.name,
    taskId: info.id,
    epochsMax: info.part?.role === "model" && info.id !== id ? epochsMax(index) : undefined,
  }));
}

/**
 * Returns the index of the model that `--model` names: by its name, or by its number from 1.
 *
 * @throws {UsageError} If no model matches, or several do.
 */
export function findModel(text: string, names: readonly string[], jobId: JobId): number {
  const fold = (name: string) => name.trim().toLowerCase().replace(/[\s-]+/g, "_");
  const [index, ...others] = [...names.keys()].filter((at) => fold(names[at] ?? "") === fold(text));
  if (index !== undefined && others.length === 0) return index;
  const number = /^\s*\d+\s*$/.test(text) ? Number(text) : 0;
  if (number >= 1 && number <= names.length) return number - 1;
  if (names.length === 0) throw new UsageError(`${jobId} has no named models. Remove --model.`);
  const problem = index === undefined ? "no model" : "several models";
  const choices = names.map((name, at) => `${at + 1} (${name})`).join(", ");
  throw new UsageError(
    cleanText(`${jobId} has ${problem} named \`${text}\`. Give a name or a number: ${choices}.`),
  );
}

/**
 * Returns the models that a finished pair lacks. The runs of a sweep are alternatives, so none is missed.
 *
 * @param resultPaths The files of a task that trains several models and has ended early, if known.
 */
export function missingModels(
  jobId: JobId,
  tasks: readonly Task[],
  models: readonly JobModel[],
  resultPaths: readonly string[] | undefined,
): MissingModels | undefined {
  const role = tasks[0]?.info.part?.role;
  if (models.length < 2 || role === "variant") return undefined;
  if (role === undefined && resultPaths === undefined) return undefined;
  const isMissing = ({ name, taskId }: JobModel, index: number) =>
    role === undefined
      ? !resultPaths?.some((path) =>
        path.endsWith(".ckpt") && path.includes(`.${index + 1}.${name}/`)
      )
      : tasks.some((task) =>
        task.info.id === taskId && ["failed", "cancelled"].includes(taskState(task))
      );
  const missing = [...models.entries()].filter(([index, model]) => isMissing(model, index));
  if (missing.length === 0 || missing.length === models.length) return undefined;
  const options = missing.map(([index, { name }]) => {
    const isUnique = models.filter((model) => model.name === name).length === 1;
    return `--model ${isUnique && /^\w+$/.test(name) ? name : index + 1}`;
  });
  return {
    names: missing.map(([, { name }]) => name),
    command: `sleap-rtc rerun ${jobId} ${options.join(" ")}`,
  };
}

/** Returns the sentences that name the missing models, and the command that trains them. */
export function missingText({ names, command }: MissingModels): string {
  const [what, them] = names.length === 1 ? ["model was", "that one"] : ["models were", "those"];
  return `The ${names.join(" and ")} ${what} not trained. To train only ${them}: ${command}`;
}
