/** Summarizes the models, jobs and results that exist on only one worker. */

import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import { count } from "../../text/amount.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { jobIdSchema } from "../../protocol/name/name.ts";
import { isFinished, type Task, taskState } from "./task_record.ts";

/** Entries that a sentence names. JSON has all. */
const NAMED_MAX = 5;

export const singleCopySchema = z.object({
  /** `job`: the inputs of unfinished tasks. `results`: results that were not downloaded. */
  kind: z.enum(["model", "job", "results"]),
  id: jobIdSchema,
  /** The name of a published model. */
  name: z.string().nullable(),
  tasks: z.int().min(1),
});
/** A published model, or those tasks of one job that lack a second copy. */
export type SingleCopy = z.infer<typeof singleCopySchema>;

/** Returns the entry of a published model. */
export function modelCopy(id: JobId, name: string): SingleCopy {
  return { kind: "model", id, name, tasks: 1 };
}

/** Returns the entry of one task of a job. */
export function jobCopy(taskId: JobId, isDone: boolean): SingleCopy {
  return { kind: isDone ? "results" : "job", id: parentJobId(taskId), name: null, tasks: 1 };
}

/** Returns the entry of a task or publication. */
export function taskCopy(task: Task): SingleCopy {
  const { id, model } = task.info;
  return model ? modelCopy(id, model.name) : jobCopy(id, isFinished(taskState(task)));
}

/** Combines the tasks of each job. Models come first, since nobody can download or repeat them. */
export function groupCopies(copies: readonly SingleCopy[]): SingleCopy[] {
  const kinds = singleCopySchema.shape.kind.options;
  return [...Map.groupBy(copies, ({ kind, id }) => `${kind} ${id}`).values()]
    .flatMap((same) => same.slice(0, 1).map((first) => ({ ...first, tasks: same.length })))
    .sort((one, other) =>
      kinds.indexOf(one.kind) - kinds.indexOf(other.kind) || one.id.localeCompare(other.id)
    );
}

/** Returns a list such as `the model mice-v1, the results of job-x (3 tasks)`. */
export function copiesText(copies: readonly SingleCopy[]): string {
  const named = copies.slice(0, NAMED_MAX).map(({ kind, id, name, tasks }) => {
    const noun = { model: "the model", job: "the unfinished", results: "the results of" }[kind];
    return `${noun} ${name ?? id}${tasks > 1 ? ` (${count(tasks, "task")})` : ""}`;
  });
  const more = copies.length - named.length;
  return named.join(", ") + (more > 0 ? ` and ${more} more` : "");
}
