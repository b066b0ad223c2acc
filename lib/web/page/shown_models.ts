/** Joins what workers report about a job's models with what its results contain. Pure. */

import type { PageDetail, PageResults, PageTraining, ResultSource } from "./job_model.ts";
import type { PageJobModel, PagePoint } from "./model.ts";

/** The results of each task by its ID. Null if they were downloaded, and have been moved since. */
export type TaskResults = Readonly<Record<string, PageResults | null>>;

/** One model, with its progress and its results. */
export interface ShownModel extends PageJobModel {
  readonly key: string;
  readonly training: PageTraining | undefined;
  /** Its task, if the job belongs to this person. */
  readonly source: ResultSource | undefined;
}

/** Returns the models of a job in order. Results may hold models that no worker reports any more. */
export function shownModels({ job, sources }: PageDetail, results: TaskResults): ShownModel[] {
  return [...Map.groupBy(job.models, ({ taskId }) => taskId)].flatMap(([taskId, reported]) => {
    const trainings = results[taskId]?.trainings ?? [];
    const source = sources.find((one) => one.taskId === taskId);
    const [first] = reported;
    if (first === undefined) return [];
    const length = Math.max(reported.length, trainings.length);
    const matched = trainingsInOrder(reported, trainings);
    return Array.from({ length }, (_, index): ShownModel => {
      const training = matched[index];
      const number = index + 1;
      const model = reported[index] ?? { ...first, number, name: "", progress: "", curve: [] };
      const curve = completeCurve(training?.curve ?? [], model.curve);
      const isNamed = model.name !== "" && model.name !== `Model ${number}`;
      return {
        ...model,
        key: `${taskId} ${number}`,
        name: isNamed ? model.name : training?.type || (length > 1 ? `Model ${number}` : ""),
        progress: model.progress || (curve.length > 0 ? `Epoch ${curve.at(-1)?.[0]}` : ""),
        curve,
        training,
        source,
      };
    });
  });
}

/** Returns the deepest folder that has the downloaded results of all tasks. Empty if there is none. */
export function resultsFolder(results: TaskResults): string {
  const [first = [], ...others] = Object.values(results)
    .flatMap((one) => one?.folder ? [one.folder.split(/(?=[\\/])/)] : []);
  const end = first.findIndex((part, depth) => others.some((other) => other[depth] !== part));
  return (end < 0 ? first : first.slice(0, end)).join("");
}

/** A model that was skipped has no results, so types are matched where they are known. */
function trainingsInOrder(
  models: readonly PageJobModel[],
  trainings: readonly PageTraining[],
): readonly (PageTraining | undefined)[] {
  const byType = models.map(({ name }) => trainings.find(({ type }) => type === name));
  return trainings.every((training) => byType.includes(training)) ? byType : trainings;
}

/** sleap-nn's log lacks the last training loss. The worker has it, with the same validation loss. */
function completeCurve(
  saved: readonly PagePoint[],
  reported: readonly PagePoint[],
): readonly PagePoint[] {
  if (saved.length === 0) return reported;
  return saved.map((point) =>
    point[1] === null
      ? reported.find(([epoch, , val]) => epoch === point[0] && val === point[2]) ?? point
      : point
  );
}
