/** Lists the models of a job with their progress, whether they share a task or have one each. Pure. */

import type { JobModel } from "../client/view/job_models.ts";
import { countText, phaseName, phaseShare } from "../client/view/phase_text.ts";
import type { JobView } from "../client/view/task_view.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { share } from "../text/amount.ts";
import type { PhaseProgress } from "../protocol/job/progress.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { givenName } from "../protocol/job/shared_name.ts";
import type { ProgressSummary } from "../protocol/link/progress_message.ts";
import { cleanText } from "../text/terminal_text.ts";
import type { PageJob, PageJobModel } from "./page/model.ts";
import { type ShownJob, type ShownRoom, summaryOf } from "./shown_job.ts";

/** Models of one task that are shown. A worker may report any number. */
const MODELS_MAX = 16;

/** The displayed state and worker of a task. */
export type TaskLabels = Pick<PageJob, "state" | "worker">;

/** Returns whether a task trains. The kind of other people's tasks and of old jobs is unknown. */
export function isTraining(task: JobView, room: ShownRoom): boolean {
  const { curve = [], epochs_max = null } = summaryOf(task, room) ?? {};
  return kindTraits(task.kind).trains || Boolean(task.epochs) || curve.length > 0 ||
    epochs_max !== null;
}

/** Returns the models of a job in order. A job that does not train has none. */
export function modelProgressOf(
  shown: ShownJob,
  room: ShownRoom,
  labelsOf: (task: JobView) => TaskLabels,
): PageJobModel[] {
  const planned = shown.job.models ?? [];
  const models = shown.tasks.filter((task) => isTraining(task, room)).flatMap((task, index) => {
    const part = {
      name: task.input ?? givenName(summaryOf(task, room)) ?? task.jobId,
      taskId: task.jobId,
      epochsMax: planned[index]?.epochsMax,
    };
    return modelsOfTask(task, task === shown.job ? planned : [part], room, labelsOf(task));
  });
  // A sweep over a pair has each setting twice.
  return models.map((model, index) =>
    models.some((other) => other !== model && other.name === model.name)
      ? { ...model, name: `${model.name} (${index + 1})` }
      : model
  );
}

function modelsOfTask(
  task: JobView,
  planned: readonly JobModel[],
  room: ShownRoom,
  labels: TaskLabels,
): PageJobModel[] {
  const latest = summaryOf(task, room);
  const summaries = [...room.earlierModels.get(task.jobId) ?? [], ...latest ? [latest] : []];
  const length = Math.min(Math.max(1, planned.length, latest?.model ?? 1), MODELS_MAX);
  return Array.from({ length }, (_, index): PageJobModel => {
    const number = index + 1;
    const summary = summaries.findLast(({ model }) => model === number);
    const state = stateOf(number, task, latest) ?? labels.state;
    const isCurrent = number === (latest?.model ?? 1);
    const max = latest?.epochs_max ?? planned[index]?.epochsMax;
    return {
      taskId: jobOfRunId(task.jobId),
      number,
      name: cleanText(planned[index]?.name ?? (length > 1 ? `Model ${number}` : "")),
      state,
      worker: labels.worker,
      failure: cleanText(state === labels.state ? task.failure ?? "" : ""),
      ...isCurrent && task.position !== undefined
        ? { progress: `Number ${task.position} in the queue`, share: null }
        : isCurrent && state === "running" && latest?.current && !latest.is_diverged
        ? pagePhase(latest.current)
        : epochProgress(summary, max, state),
      curve: summary?.curve.map(({ epoch, train, val }) => [epoch, train, val] as const) ?? [],
    };
  });
}

/** Returns the state of a model if it differs from its task's. A task trains its models in order. */
function stateOf(
  number: number,
  { state }: JobView,
  latest: ProgressSummary | undefined,
): PageJobModel["state"] | undefined {
  const current = latest?.model ?? 1;
  const isPredicting = state === "running" &&
    !["loading", "training", "evaluating", undefined].includes(latest?.current?.phase);
  if (number < current || (number === current && isPredicting)) return "done";
  if (number === current) return undefined;
  if (!isPredicting && (state === "running" || state === "queued")) return "queued";
  return latest === undefined ? undefined : "not trained";
}

/** Describes a phase without its time left, for which the page has a place of its own. */
export function pagePhase(progress: PhaseProgress): Pick<PageJobModel, "progress" | "share"> {
  const text = [phaseName(progress), countText(progress)].filter(Boolean).join(": ");
  return {
    progress: text.replace(/^./, (first) => first.toUpperCase()),
    share: phaseShare(progress) ?? null,
  };
}

function epochProgress(
  summary: ProgressSummary | undefined,
  max: number | undefined,
  state: PageJobModel["state"],
): Pick<PageJobModel, "progress" | "share"> {
  const epoch = summary?.curve.at(-1)?.epoch ?? 0;
  const isKnown = summary !== undefined || state === "queued" || state === "away";
  if (!isKnown || (epoch === 0 && max === undefined)) return { progress: "", share: null };
  return {
    progress: `Epoch ${epoch}${max === undefined ? "" : ` of ${max}`}` +
      (summary?.is_diverged ? ", diverged" : ""),
    share: max === undefined ? null : share(epoch, max),
  };
}
