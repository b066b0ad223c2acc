/** Decides what a job's page shows and which actions it offers. */

import { RESUME_ADVICE } from "../base/failure.ts";
import { dirname, relative } from "node:path";
import { z } from "zod";
import { isPoseFile } from "../client/study/core/file_names.ts";
import { missingText } from "../client/view/job_models.ts";
import { stateLabel } from "../client/view/state_label.ts";
import { isActive, type JobView, type TaskView } from "../client/view/task_view.ts";
import { isJobId, type JobId } from "../base/id.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId, taskNumber } from "../protocol/job/task.ts";
import { namesAmong, workerName } from "../protocol/name/peer_name.ts";
import { cleanText } from "../text/terminal_text.ts";
import { parseJobOptions } from "../planning/job_description.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { isTraining } from "./model_progress.ts";
import type { PageAction, PageDetail, ResultSource } from "./page/job_model.ts";
import { pageJobsOf } from "./page_jobs.ts";
import { waitReasonSentences } from "./page_model.ts";
import { type ShownJob, shownJob, type ShownRoom } from "./shown_job.ts";

const DEFAULTS = new Map(Object.entries({ ...parseJobOptions({}), runner: "sleap-nn" }));

const labelsSchema = z.object({ file: z.string(), moreFiles: z.array(z.string()) });
const outputSchema = z.object({ output: z.string() });

/** The context that a job's page needs besides its rows. */
export interface DetailInfo {
  readonly room: ShownRoom;
  /** The description that it was submitted with, if that was on this computer. */
  readonly description: unknown;
  /** The download mark of each task. See {@linkcode ResultSource.download}. */
  readonly downloads: ReadonlyMap<JobId, string>;
  readonly mayReadAllLogs: boolean;
  readonly mayAct: boolean;
  readonly nowMs: number;
}

/** Returns the tasks whose results are the job's. Each video of a batch has its own page instead. */
export function deliveringTasks(shown: ShownJob): JobView[] {
  return shown.tasks
    .filter((task) => task === shown.job || (task.role !== undefined && task.role !== "shard"));
}

/** Returns the page of a job, or of a task that is shown as one. */
export function pageDetailOf(shown: ShownJob, info: DetailInfo): PageDetail {
  const { room, nowMs } = info;
  const row = shown.job;
  const nameOf = namesAmong(room.list.workers);
  const onPage = (jobs: readonly ShownJob[]) => pageJobsOf(jobs, room, nameOf, nowMs, Infinity);
  const [job] = onPage([shown]);
  if (job === undefined) throw new Error(`${row.jobId} has no row on the page`);
  const parentId = parentJobId(row.jobId);
  const isTask = parentId !== job.jobId;
  const others = shown.tasks.filter((task) => task !== row && !isTraining(task, room));
  const tasks = onPage(others.map((task) => shownJob(task)))
    .map((task, index) => {
      const { title, input, failure = "" } = others[index] ?? {};
      // Another person's task has no name while it waits.
      const name = isJobId(task.name) ? `Task ${taskNumber(jobOfRunId(task.name))}` : task.name;
      return { ...task, name: cleanText(title ?? input ?? name), failure: cleanText(failure) };
    });
  return {
    job,
    parent: isTask
      ? { id: parentId, name: cleanText(room.titles.get(parentId) ?? parentId) }
      : null,
    input: cleanText(
      (isTask ? undefined : severalLabels(info.description)) ?? row.input ?? "",
    ),
    submittedAtMs: row.submittedAtMs ?? null,
    causes: causesOf(row, info).map(cleanText),
    tasks,
    options: optionsOf(info.description),
    mayReadLog: row.isOurs || info.mayReadAllLogs,
    sources: deliveringTasks(shown).map((task) => sourceOf(task, info)),
    actions: row.isOurs && info.mayAct ? actionsFor(shown, isTask, info) : [],
    maySave: row.isOurs && info.mayAct && hasResults(shown),
    qualityVersion:
      row.isOurs && kindTraits(row.kind).predicts && row.role === undefined && hasResults(shown)
        ? `${shown.tasks.filter((task) => !isActive(task)).length} finished`
        : "",
  };
}

/** Returns the labels files of a training that has several, relative to the folder of the first. */
function severalLabels(description: unknown): string | undefined {
  const { data } = labelsSchema.safeParse(description);
  // A shell's expansion of `--resume models/run.*` leaves model folders among them.
  const more = data?.moreFiles.filter(isPoseFile) ?? [];
  if (data === undefined || more.length === 0) return undefined;
  return [data.file, ...more].map((path) => relative(dirname(data.file), path)).join(", ");
}

function sourceOf(task: JobView, { room, downloads }: DetailInfo): ResultSource {
  const { state, isOurs, kind = "train" } = task;
  const taskId = jobOfRunId(task.jobId);
  const isOwnTraining = isOurs && kindTraits(kind).trains && isTraining(task, room);
  return {
    taskId,
    isActive: isActive(task),
    download: cleanText(downloads.get(taskId) ?? ""),
    hasPreviews: isOwnTraining && state !== "queued" && task.worker !== undefined,
    hasRemoteResults: isOurs && state === "succeeded",
  };
}

function hasResults({ job, tasks }: ShownJob): boolean {
  return tasks.some((task) =>
    task.state === "succeeded" && (task === job || task.role !== "shard")
  );
}

function causesOf(row: JobView, { room, nowMs }: DetailInfo): string[] {
  const { failure, trouble, waitsFor = [], queueStatus, counts, state, detail, missing } = row;
  return [
    ...failure === undefined ? [] : [failure],
    ...counts?.failed ? [`${counts.failed} of its tasks failed`] : [],
    ...missing === undefined ? [] : [missingText(missing)],
    ...row.isPartial ? [`It was stopped early. ${RESUME_ADVICE}`] : [],
    ...stateLabel(row) === "download refused"
      ? [`Its download was refused: ${row.downloadError}`]
      : [],
    ...trouble === undefined ? [] : [`The last attempt to start it failed: ${trouble}`],
    ...waitsFor.map((id) => `It needs the results of ${id}`),
    ...detail === "away" ? ["The computer that submitted it is offline"] : [],
    ...state === "queued" && queueStatus ? waitReasonSentences(queueStatus, room, nowMs) : [],
    ...state === "unknown" ? [unknownStateText(row)] : [],
  ];
}

function unknownStateText(row: JobView): string {
  const [first, ...others] = new Set(cutOffTasks(row).flatMap(({ worker }) => worker ?? []));
  if (first === undefined) return "No reachable worker knows how it ended";
  const names = [first, ...others].map(workerName).join(" and ");
  return `${names} cannot be reached. The job may still be running there.`;
}

/** Returns the tasks whose worker has gone silent, and whose records have no end. */
function cutOffTasks({ tasks }: JobView): TaskView[] {
  return tasks.filter(({ state, next }) =>
    state === "unknown" && next !== undefined && next.actor !== "nobody"
  );
}

function actionsFor(shown: ShownJob, isTask: boolean, info: DetailInfo): PageAction[] {
  const { state, counts, kind } = shown.job;
  if (state === "running") return kindTraits(kind).isCustom ? ["cancel"] : ["stop", "cancel"];
  if (state === "queued" || cutOffTasks(shown.job).length > 0) return ["cancel"];
  if (isTask) return [];
  const hasSucceeded = counts === undefined ? state === "succeeded" : counts.succeeded > 0;
  return [...hasSucceeded ? ["download" as const] : [], ...rerunActions(shown, info.description)];
}

function rerunActions(shown: ShownJob, description: unknown): PageAction[] {
  const { job: { counts, state }, step } = shown;
  if (description === undefined) return [];
  if (counts !== undefined && state !== "succeeded") return ["rerun-failed"];
  // A batch never overwrites its predictions, and only one with --output gets a new folder by itself.
  const isTrackedBatch = step !== undefined && step.kind !== "export";
  return isTrackedBatch && !outputSchema.safeParse(description).success ? [] : ["rerun"];
}

/** Leaves out the options that are unset or have their default, and those that the page has elsewhere. */
function optionsOf(description: unknown): PageDetail["options"] {
  if (typeof description !== "object" || description === null) return [];
  const textOf = (value: unknown) => typeof value === "string" ? value : JSON.stringify(value);
  return Object.entries(description).flatMap(([name, value]): PageDetail["options"] => {
    if (name === "options") return optionsOf(value);
    const text = [value].flat().map(textOf).join(", ");
    const isDefault = ["", "false"].includes(text) || DEFAULTS.get(name) === value;
    if (isDefault || ["kind", "after"].includes(name)) return [];
    return [[
      cleanText(name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)),
      cleanText(text),
    ]];
  });
}
