/** Combines the progress of a job's tasks into that of the job. */

import { SECOND_MS } from "../../base/time.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { PhaseProgress } from "../../protocol/job/progress.ts";
import { taskNumber } from "../../protocol/job/task.ts";
import type { TaskView } from "./task_view.ts";

type ReportingTask = Pick<TaskView, "jobId" | "state" | "kind" | "role" | "progress">;

/** Returns `undefined` unless a task has reported. */
export function jointProgress(tasks: readonly ReportingTask[]): PhaseProgress | undefined {
  const reports = tasks.flatMap(({ progress }) => progress ?? []);
  const parts = reports.find(({ parts }) => parts)?.parts;
  if (parts !== undefined) return shardProgress(tasks, parts);
  const isBatch = tasks.length > 1 &&
    tasks.every(({ kind, role }) => kindTraits(kind).predicts && role === undefined);
  if (isBatch && reports.length > 0) return batchProgress(tasks, reports);
  // The job ends with its slowest model.
  return reports.toSorted((one, other) => (other.left_ms ?? -1) - (one.left_ms ?? -1))[0];
}

/** `parts` has the frames of each shard. The shards are the job's first tasks. */
function shardProgress(tasks: readonly ReportingTask[], parts: readonly number[]): PhaseProgress {
  const numbered = new Map(tasks.map((task) => [taskNumber(task.jobId), task]));
  const started = tasks.filter(({ progress }) => progress).map(({ jobId }) => taskNumber(jobId));
  const done = sum(parts.map((size, index) => {
    const { state, progress } = numbered.get(index + 1) ?? {};
    // Of another person's job, the finished tasks are not listed. Shards start in order.
    const isDone = state === undefined ? index < Math.max(...started) : state === "succeeded";
    return isDone ? size : progress?.done ?? 0;
  }));
  const total = sum(parts);
  const count = { phase: "predicting", done, total, unit: "frames" } as const;
  const per_second = sum(tasks.map(({ progress }) => progress?.parts && progress.per_second));
  if (per_second === 0) return count;
  const left_ms = Math.round(Math.max(0, total - done) / per_second * SECOND_MS);
  return { ...count, per_second, left_ms };
}

function batchProgress(
  tasks: readonly ReportingTask[],
  reports: readonly PhaseProgress[],
): PhaseProgress {
  const inState = (wanted: string) => tasks.filter(({ state }) => state === wanted).length;
  const done = inState("succeeded");
  const total = done + inState("running") + inState("queued");
  const count = { phase: batchPhase(reports), done, total, unit: "videos" } as const;
  const left_ms = batchLeftMs(reports, inState("queued"));
  return left_ms === undefined ? count : { ...count, left_ms };
}

/** The exports of one video run beside the prediction of the next. */
function batchPhase(reports: readonly PhaseProgress[]): "exporting" | "predicting" {
  return reports.every(({ format }) => format) ? "exporting" : "predicting";
}

/**
 * Returns a batch's time left at the pace that its running videos report, if any does. Each `waiting`
 * video is taken to be as long as the running ones.
 */
export function batchLeftMs(
  reports: readonly PhaseProgress[],
  waiting: number,
): number | undefined {
  const phase = batchPhase(reports);
  const paced = reports.filter((one) => one.phase === phase && one.per_second);
  if (paced.length === 0) return undefined;
  const videoMs =
    sum(paced.map(({ total = 0, per_second = 1 }) => total / per_second * SECOND_MS)) /
    paced.length;
  const runningMs = paced.map(({ left_ms = 0 }) => left_ms);
  const sharedMs = (sum(runningMs) + waiting * videoMs) / paced.length;
  return Math.round(Math.max(sharedMs, ...runningMs));
}

function sum(values: readonly (number | undefined)[]): number {
  return values.reduce((total: number, value) => total + (value ?? 0), 0);
}
