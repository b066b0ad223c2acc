/** Converts the job API's list into the page's jobs, with the progress that workers report. Pure. */

import { withProgress } from "../client/view/active_runs.ts";
import { leftText } from "../client/view/phase_text.ts";
import { type StateFacts, stateLabel } from "../client/view/state_label.ts";
import { countsText, isActive, type JobView } from "../client/view/task_view.ts";
import type { JobId, PeerId } from "../base/id.ts";
import { share } from "../text/amount.ts";
import { formatDuration, MINUTE_MS } from "../base/time.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import type { WantedRun } from "../remote/monitor/room_monitor.ts";
import type { PhaseProgress } from "../protocol/job/progress.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId } from "../protocol/job/task.ts";
import { cleanText } from "../text/terminal_text.ts";
import { freeAtMsOf } from "../protocol/worker/free_time.ts";
import { slotsOf } from "../protocol/worker/slots.ts";
import type { WorkerView } from "../protocol/worker/worker.ts";
import { modelProgressOf, pagePhase, type TaskLabels } from "./model_progress.ts";
import type { PageJob, PageJobModel } from "./page/model.ts";
import { type ShownJob, type ShownRoom, summaryOf } from "./shown_job.ts";

/** Jobs on the page; `sleap-rtc jobs` has all. Higher: each update takes longer. */
const JOBS_MAX = 1_000;
/** Finished jobs have a curve only while fewer jobs than this come before them. */
const CURVES_MAX = 6;

type Progress = Pick<PageJob, "progress" | "share">;

/** The row of a finished job on which no worker reports changes only with the workers' names. */
const finishedRows = new WeakMap<ShownJob, { id: JobId; names: string; row: PageJob }>();

/** Returns whether the overview shows the curves of the job at `index` of the list. */
export function hasCurves({ state }: JobView, index: number): boolean {
  return state === "running" || index < CURVES_MAX;
}

/** Returns the runs whose progress is shown for a job. Finished videos and shards have none. */
export function shownRuns(shown: ShownJob): WantedRun[] {
  return shown.tasks
    .filter((task) =>
      task === shown.job || task.state === "running" || kindTraits(task.kind).trains
    )
    .flatMap(({ jobId, worker, state }) =>
      worker === undefined || state === "queued" ? [] : { runId: jobId, worker }
    );
}

/** Returns the page's rows for jobs, in their order. */
export function pageJobsOf(
  jobs: readonly ShownJob[],
  room: ShownRoom,
  nameOf: (worker: PeerId) => string,
  nowMs: number,
  limit = JOBS_MAX,
): PageJob[] {
  const views = new Map(room.list.workers.map((view) => [view.peer_id, view]));
  const labelsOf = (task: StateFacts & Pick<JobView, "worker">): TaskLabels => {
    const { worker, state } = task;
    // The monitor has a link to every worker, so it is the first to notice a dead one.
    const isCutOff = state === "running" && worker && views.get(worker)?.alive === false;
    return {
      worker: worker === undefined ? "" : nameOf(worker),
      state: isCutOff ? "unknown" : stateLabel(task),
    };
  };
  const rowOf = (shown: ShownJob): PageJob => {
    const { job } = shown;
    const { jobId, worker, state, counts } = job;
    const { runName, progress } = withProgress(job, (task) => summaryOf(task, room));
    const view = worker && views.get(worker);
    // A model that was trained is done, even if its job lacks another one.
    const models = modelProgressOf(
      shown,
      room,
      ({ worker, state, detail }) => labelsOf({ worker, state, detail }),
    );
    const labels = labelsOf(job);
    return {
      id: worker === undefined || counts !== undefined ? jobId : `${jobId} on ${worker}`,
      jobId: jobOfRunId(jobId),
      name: cleanText(job.title ?? job.runName ?? runName ?? jobOfRunId(jobId)),
      model: cleanText(job.model ?? ""),
      kind: cleanText(job.kind ?? ""),
      ...shown.step && { step: shown.step },
      owner: cleanText(job.person ?? "-"),
      ...labels,
      running: counts?.running ?? Number(labels.state === "running"),
      isFlagged: job.flags !== undefined && job.flags.length > 0,
      isActive: isActive(job),
      endedAtMs: job.endedAtMs ?? null,
      time: progress?.left_ms
        ? leftText(progress)
        : state === "running" && view?.alive
        ? timeLeft(view, jobId, nowMs)
        : timeTaken(job),
      ...markStop(job, jobProgress(job, progress, models)),
      models,
    };
  };
  const runs = [...room.workers.values()].flatMap(({ progress }) => [...progress.keys()]);
  const reported = new Set([...runs, ...room.earlierModels.keys()].map(parentJobId));
  const names = [...views.keys()].map((worker) => [worker, nameOf(worker)]).join();
  return jobs.slice(0, limit).map((shown) => {
    const known = finishedRows.get(shown);
    const id = known?.id ?? parentJobId(shown.job.jobId);
    if (isActive(shown.job) || reported.has(id)) return rowOf(shown);
    if (known?.names === names) return known.row;
    const row = rowOf(shown);
    finishedRows.set(shown, { id, names, row });
    return row;
  });
}

function timeLeft(worker: WorkerView, jobId: string, nowMs: number): string {
  const slot = slotsOf(worker).find(({ current_job }) => current_job?.job_id === jobId);
  const freeAtMs = slot && freeAtMsOf(slot);
  if (freeAtMs === undefined) return "";
  const minutes = Math.ceil((freeAtMs - nowMs) / MINUTE_MS);
  return minutes > 0 ? `about ${formatDuration(minutes * MINUTE_MS)} left` : "";
}

function timeTaken({ startedAtMs, endedAtMs }: JobView): string {
  if (startedAtMs === undefined || endedAtMs === undefined) return "";
  return formatDuration(Math.max(0, endedAtMs - startedAtMs));
}

function markStop({ isStoppedEarly }: JobView, shown: Progress): Progress {
  if (!isStoppedEarly) return shown;
  const progress = shown.progress === "" ? "Stopped early" : `${shown.progress}, stopped early`;
  return { ...shown, progress };
}

function jobProgress(
  { position, counts, flaggedTasks, tasks }: JobView,
  current: PhaseProgress | undefined,
  models: readonly PageJobModel[],
): Progress {
  // A batch shows the counts of its tasks, and a pair those of its models.
  const isOfModels = models.length > 1 && models.some(({ state }) => state === "running");
  if (current !== undefined && current.unit !== "videos" && !isOfModels) return pagePhase(current);
  const shards = tasks.filter(({ role }) => role === "shard");
  const isSharded = counts !== undefined && shards.length > 0;
  if (position !== undefined && (counts === undefined || models.length > 0 || isSharded)) {
    return { progress: `Number ${position} in the queue`, share: null };
  }
  if (isSharded) {
    // The merge is a task too, but to its user the job is one video.
    const done = shards.filter(({ state, isPartial }) =>
      state === "succeeded" && !isPartial
    ).length;
    return {
      progress: `${done} of ${shards.length} shards done`,
      share: share(done, shards.length),
    };
  }
  // The finished tasks of other people's jobs are not listed, so their models cannot be counted.
  if (counts === undefined || (models.length > 0 && counts.total !== undefined)) {
    return trainingProgress(models);
  }
  const done = counts.total === undefined ? null : share(counts.succeeded, counts.total);
  const flagged = flaggedTasks ? `, ${flaggedTasks} flagged` : "";
  return { progress: countsText(counts) + flagged, share: done };
}

function trainingProgress(models: readonly PageJobModel[]): Progress {
  const [first] = models;
  if (models.length < 2) return { progress: first?.progress ?? "", share: first?.share ?? null };
  const done = models.filter(({ state }) => state === "done").length;
  const sum = models.reduce((sum, one) => sum + (one.state === "done" ? 1 : one.share ?? 0), 0);
  return { progress: `${done} of ${models.length} models done`, share: sum / models.length };
}
