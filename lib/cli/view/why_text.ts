/** Renders the explanation of a job as sentences or as JSON. */

import { RESUME_ADVICE } from "../../base/failure.ts";
import type { Explanation, TaskFailure, WhyAnswer } from "../../client/tasks/job_explanation.ts";
import { missingText } from "../../client/view/job_models.ts";
import { phaseJson, phaseText } from "../../client/view/phase_text.ts";
import { stateLabel } from "../../client/view/state_label.ts";
import { countsText, isActive, type JobView, type TaskView } from "../../client/view/task_view.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { count } from "../../text/amount.ts";
import type { NextStep } from "../../keeper/core/next_step.ts";
import { nextStepText } from "../../keeper/core/next_step_text.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { taskJson } from "./job_table.ts";
import { placeText, waitingJson, waitingText, waitReasonText } from "./queue_text.ts";

/** Maximum number of tasks with the same reason to list individually. */
const NAMED_MAX = 4;

/** Returns the explanation as text. */
export function whyLines(explanation: Explanation, nowMs = Date.now()): string[] {
  const { jobId, job, failures } = explanation;
  const { counts: tasks, missing, keepers, state, trouble, waitsFor } = job;
  const lines = placeLines(explanation);
  if (job.progress) lines.push(`  Now ${phaseText(job.progress)}`);
  if (job.model) lines.push(`  Predicts on ${job.title ?? job.runName} with ${job.model}`);
  if (tasks !== undefined) lines.push(`  Tasks: ${countsText(tasks)}`, ...taskLines(job));
  if (waitsFor !== undefined) lines.push(`  It needs the results of ${waitsFor.join(", ")}`);
  if (missing !== undefined) lines.push(`  ${missingText(missing)}`);
  if (job.downloadError) lines.push(`  Its download was refused: ${job.downloadError}`);
  if (job.isPartial) lines.push(`  It was stopped early. ${RESUME_ADVICE}`);
  lines.push(...setbackLines(job));
  if (trouble !== undefined) lines.push(`  The last attempt to start it failed: ${trouble}`);
  const evicted = job.tasks.filter(({ isEvicted }) => isEvicted).length;
  if (keepers?.length) lines.push(`  Stored on ${keepers.map(workerName).join(" and ")}`);
  else if (keepers !== undefined && state === "queued" && evicted === 0) {
    lines.push("  No worker has stored it yet, so it needs the computer that submitted it");
  }
  if (evicted > 0) {
    const inputs = tasks === undefined ? "its inputs" : `the inputs of ${count(evicted, "task")}`;
    lines.push(
      `  A worker has reached its disk quota and removed ${inputs}. The computer that submitted ` +
        `the job sends them again while it follows the job: sleap-rtc follow ${parentJobId(jobId)}`,
    );
  }
  lines.push(...nextStepLines(job, nowMs));
  lines.push(...failures.flatMap((failure) => failureLines(failure, tasks !== undefined)));
  if (tasks !== undefined && tasks.failed > failures.length) {
    lines.push(`  To list all failed tasks: sleap-rtc jobs ${jobId} --state failed`);
  }
  const isOffline = job.tasks.some(({ next }) => next?.actor === "offline_workers");
  if ((state === "unknown" && !isOffline) || failures.some(({ log }) => log.length > 0)) {
    lines.push(`  To see its output: sleap-rtc logs ${jobId}`);
  }
  if (failures.length > 0 && job.submittedAtMs !== undefined && !job.isFromElsewhere) {
    lines.push(`  To try again: sleap-rtc rerun ${parentJobId(jobId)} --failed`);
  }
  return lines.map((line) => line.replace(/\S.*/s, (text) => cleanText(text)));
}

/**
 * Says who has to act next. Of a job's tasks, one that needs an offline worker matters most. The other
 * lines already tell of a task that only its submitter has, or that only waits for its turn.
 */
function nextStepLines({ tasks }: JobView, nowMs: number): string[] {
  const unexplained = tasks.filter((task) => !awaitsOnlyTurn(task));
  const needs = (actor: NextStep["actor"]) => unexplained.find(({ next }) => next?.actor === actor);
  const { jobId, next, trouble } = needs("offline_workers") ?? needs("keeper") ?? {};
  const text = jobId && next &&
    nextStepText(jobId, next, nowMs, { hasFault: trouble !== undefined });
  return text ? [`  ${text}`] : [];
}

function awaitsOnlyTurn({ state, next, trouble }: TaskView): boolean {
  return state === "queued" && next?.actor === "keeper" && next.waitsFor.length === 0 &&
    trouble === undefined;
}

function setbackLines({ tasks, counts }: JobView): string[] {
  return tasks.flatMap(({ jobId, input, setback }) =>
    setback === undefined ? [] : `  ${counts === undefined ? "" : `${input ?? jobId}: `}${setback}`
  ).slice(0, NAMED_MAX);
}

/** Describes each task's state. Tasks with the same reason share a line if there are many. */
function taskLines(job: JobView): string[] {
  const shown = job.tasks.filter((task) => isActive(task) || (task.role ?? "shard") !== "shard");
  return [...Map.groupBy(shown, (task) => taskReason(task, job))].flatMap(([reason, tasks]) => {
    const names = tasks.map(({ input, jobId }) => input ?? jobId);
    if (names.length <= NAMED_MAX) return names.map((name) => `    ${name}: ${reason}`);
    return [`    ${names[0]} and ${names.length - 1} more: ${reason}`];
  });
}

function taskReason(task: TaskView, { tasks }: JobView): string {
  const { state, detail, worker, waitsFor, trouble, queueStatus } = task;
  const on = worker === undefined ? "" : ` on ${workerName(worker)}`;
  if (detail === "reserved") return `uploading its inputs${on.replace("on", "to")}`;
  if (task.progress) return `${stateLabel(task)}${on}, ${phaseText(task.progress)}`;
  if (state !== "queued") return `${stateLabel(task)}${on}`;
  if (waitsFor !== undefined) {
    const isOwn = (id: JobId) => parentJobId(id) === parentJobId(task.jobId);
    const names = waitsFor.map((id) =>
      isOwn(id) && tasks.find(({ jobId }) => jobId === id)?.input || id
    );
    const what = names.length <= NAMED_MAX
      ? names.join(" and ")
      : count(names.length, "other task");
    return `waits for the results of ${what}`;
  }
  if (detail === "away") return "waits for a computer that has its inputs";
  if (trouble !== undefined) return `waits for another attempt to start it, after: ${trouble}`;
  if (queueStatus?.position === undefined) {
    return task.isEvicted
      ? "waits for its inputs to be sent again"
      : "waits for its turn among the job's tasks";
  }
  return `waits for a worker: ${waitingText(queueStatus)}`;
}

function placeLines({ jobId, answer, job, tasksAhead }: Explanation): string[] {
  const on = (worker: PeerId | undefined, word = "on") =>
    worker === undefined ? "" : ` ${word} ${workerName(worker)}`;
  switch (answer.type) {
    case "running":
      return [`${jobId} is running${on(answer.worker)}`];
    case "reserved":
      if (job.trouble !== undefined) {
        return [`${jobId} is trying again to start${on(answer.worker)}`];
      }
      return [`${jobId} is uploading its inputs${on(answer.worker, "to")}`];
    case "remembered":
      return job.state === "unknown" && job.keepers?.length
        ? [`${jobId} was running${on(answer.worker)}, which has not reported how it ended`]
        : [`${jobId} has ended${on(answer.worker)} (${stateLabel(job)})`];
    case "waiting":
      if (job.waitsFor !== undefined && answer.isPresent && job.position === undefined) {
        return [`${jobId} is waiting for other tasks`];
      }
      return queueLines(jobId, answer, { tasksAhead, isKept: Boolean(job.keepers?.length) });
    default:
      return answer satisfies never;
  }
}

function queueLines(
  jobId: JobId,
  { isPresent, queueStatus }: Extract<WhyAnswer, { type: "waiting" }>,
  { tasksAhead, isKept }: { readonly tasksAhead: number; readonly isKept: boolean },
): string[] {
  const { waitReasons, position, turnAt } = queueStatus;
  if (turnAt !== undefined) {
    const awaited = isKept ? "its inputs" : "the computer that submitted it";
    return [`${jobId} can start on ${workerName(turnAt)}, which is waiting for ${awaited}`];
  }
  const place = position === undefined && tasksAhead > 0
    ? `behind ${count(tasksAhead, "task")} of its batch`
    : placeText(queueStatus);
  const lines = [`${jobId} is queued: ${place}`];
  if (!isPresent && position !== undefined && !isKept) {
    lines.push(
      "  The computer that submitted it is offline. " +
        "The job keeps its place for a week, but other jobs go first.",
    );
  } else if (!isPresent) {
    lines.push(
      "  No computer that has its inputs is working on it. " +
        `Run \`sleap-rtc follow ${parentJobId(jobId)}\` on the one that submitted it.`,
    );
  }
  if (waitReasons.length === 0 && isPresent) lines.push("  The room has no workers");
  for (const waitReason of waitReasons) {
    const first = waitReason.kind === "free" && (position ?? 1) > 1
      ? ", but jobs ahead in the queue go first"
      : "";
    lines.push(`  ${waitReasonText(waitReason)}${first}`);
  }
  return lines;
}

function failureLines(
  { jobId, input, reason, log, logError }: TaskFailure,
  isInBatch: boolean,
): string[] {
  const label = isInBatch ? `${jobId} (${input}) failed` : "Cause";
  return [
    ...reason === undefined ? [] : [`  ${label}: ${reason}`],
    ...log.map((text) => `    | ${text}`),
    ...logError === undefined ? [] : [`    ${logError}`],
  ];
}

/** Returns the explanation for `--json`. */
export function whyJson(
  { jobId, answer, job, tasksAhead, failures }: Explanation,
): Readonly<Record<string, unknown>> {
  return {
    job_id: jobId,
    ...answerJson(answer),
    ...taskJson(job),
    expires_at_ms: null,
    tasks_ahead: tasksAhead,
    task_states: job.tasks.map((task) => ({
      job_id: task.jobId,
      input: task.input ?? null,
      state: task.state,
      worker: task.worker ?? null,
      waits_for: task.waitsFor ?? [],
      reason: taskReason(task, job),
      ...(task.progress && { progress: phaseJson(task.progress) }),
      ...(task.setback !== undefined && { setback: task.setback }),
    })),
    failures: failures.map(({ jobId, input, reason, log, logError }) => ({
      job_id: jobId,
      input: input ?? null,
      reason: reason ?? null,
      log,
      log_error: logError ?? null,
    })),
  };
}

function answerJson(answer: WhyAnswer): Readonly<Record<string, unknown>> {
  switch (answer.type) {
    case "waiting":
      return {
        standing: "waiting",
        present: answer.isPresent,
        ...waitingJson(answer.queueStatus),
      };
    case "reserved":
    case "running":
      return { standing: answer.type, worker: answer.worker ?? null };
    case "remembered":
      return { standing: answer.standing, worker: answer.worker ?? null };
    default:
      return answer satisfies never;
  }
}
