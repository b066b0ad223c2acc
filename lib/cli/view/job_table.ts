/** Renders listed jobs as a table or as JSON. */

import { basename } from "node:path";
import { missingText } from "../../api/view/job_models.ts";
import { type JobView, stateLabel, type TaskCounts } from "../../api/view/task_view.ts";
import { count } from "../../base/text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import { namesAmong, shownOwner } from "../../protocol/name/peer_name.ts";
import { cleanText, fitText } from "../../protocol/name/terminal_text.ts";
import { localTime } from "../terminal/local_time.ts";
import { missingFacts } from "./job_report.ts";
import { obstacleFacts, waitingText } from "./queue_text.ts";
import { type Column, tableLines } from "./table.ts";

/** Returns a job's `--json` fields, with the protocol's names and ages in milliseconds. */
export function jobFacts(job: JobView, now: number): Readonly<Record<string, unknown>> {
  const { jobId, worker, position, isOurs, owner, runName, epochs, queueStatus } = job;
  return {
    job_id: jobId,
    standing: stateLabel(job),
    worker: worker ?? null,
    position: position ?? null,
    ours: isOurs,
    owner: owner ?? null,
    run_name: runName ?? null,
    since_ms: ageOf(job, now) ?? null,
    epochs: epochs ?? null,
    expires_at_ms: job.expiresAtMs ?? null,
    workers: (queueStatus?.obstacles ?? []).map(obstacleFacts),
    ...taskFacts(job),
  };
}

/** Returns the JSON fields that `jobs` and `why` share. */
export function taskFacts(job: JobView): Readonly<Record<string, unknown>> {
  return {
    state: job.state,
    kind: job.kind ?? null,
    input: job.input ?? null,
    submitted_at_ms: job.submittedAtMs ?? null,
    tasks: job.counts === undefined ? null : { ...job.counts, total: job.counts.total ?? null },
    keepers: job.keepers ?? [],
    downloaded: job.isDownloaded ?? null,
    failure: job.failure ?? null,
    start_error: job.trouble ?? null,
    waits_for: job.waitsFor ?? [],
    ...missingFacts(job.missing),
  };
}

/** Returns a batch's task counts, such as `3/5 done, 2 failed`. */
export function countsText(
  { total, succeeded, ...counts }: TaskCounts,
  states: readonly (keyof typeof counts)[] = ["running", "queued", "failed", "cancelled"],
): string {
  return [
    ...total === undefined ? [] : [`${succeeded}/${total} done`],
    ...states.filter((state) => counts[state] > 0).map((state) => `${counts[state]} ${state}`),
  ].join(", ");
}

/** Run names are truncated to this width, so that one long name cannot push out a column. */
const RUN_COLUMNS = 20;

const EXPIRY_COLUMN: Column<JobView> = {
  head: "EXPIRES",
  droppedAt: 4,
  cell: ({ expiresAtMs }) => expiresAtMs === undefined ? "-" : localTime(expiresAtMs, "day"),
};

const KIND_COLUMN: Column<JobView> = {
  head: "KIND",
  droppedAt: 3,
  cell: ({ kind }) => kind ?? "-",
};

const TASKS_COLUMN: Column<JobView> = {
  head: "TASKS",
  droppedAt: 1,
  cell: ({ counts }) => counts && countsText(counts, ["failed"]) || "-",
};

/** Returns the jobs table and its footer. */
export function jobLines(
  jobs: readonly JobView[],
  now: number,
  screen: { readonly columns: number; readonly isColored: boolean },
  noun: "job" | "task" = "job",
): string[] {
  if (jobs.length === 0) return [`No ${noun}s`];
  const nameOf = namesAmong(jobs.flatMap(({ worker }) => worker ?? []));
  const columns: readonly Column<JobView>[] = [
    { head: noun.toUpperCase(), droppedAt: 0, cell: ({ jobId }) => jobId },
    { head: "STATE", droppedAt: 0, cell: standingText },
    ...(jobs.some(({ counts }) => counts !== undefined) ? [TASKS_COLUMN] : []),
    {
      head: "WORKER",
      droppedAt: 1,
      cell: ({ worker }) => worker === undefined ? "-" : nameOf(worker),
    },
    {
      head: noun === "job" ? "RUN" : "INPUT",
      droppedAt: 2,
      cell: ({ runName, folderName, input }) =>
        fitText(
          cleanText((noun === "job" ? folderName ?? runName : input && basename(input)) ?? "-"),
          RUN_COLUMNS,
        ),
    },
    ...(noun === "job" && jobs.some(({ kind }) => kind !== undefined) ? [KIND_COLUMN] : []),
    { head: "SINCE", droppedAt: 5, cell: (job) => formatAge(ageOf(job, now)) },
    { head: "EPOCHS", droppedAt: 6, align: "right", cell: ({ epochs }) => String(epochs ?? "-") },
    {
      head: "OWNER",
      droppedAt: jobs.every(({ isOurs }) => isOurs) ? 6 : 2,
      cell: ({ isOurs, isFromElsewhere, owner }) =>
        isOurs && !isFromElsewhere ? "you" : shownOwner(owner ?? "-"),
    },
    ...(jobs.some(({ expiresAtMs }) => expiresAtMs !== undefined) ? [EXPIRY_COLUMN] : []),
  ];
  // Reasons are sentences, so they go below the table where they are not truncated.
  const reasons = jobs.flatMap((job) => reasonLines(job, now, noun));
  const footer = ["", count(jobs.length, noun)];
  return [
    ...tableLines(jobs, columns, screen),
    ...(reasons.length > 0 ? [""] : []),
    ...reasons,
    ...footer,
  ];
}

function reasonLines(job: JobView, now: number, noun: "job" | "task"): string[] {
  const { jobId, queueStatus, waitsFor, missing, trouble } = job;
  if (missing !== undefined) return [cleanText(`${jobId}: ${missingText(missing)}`)];
  if (stateLabel(job) !== "waiting" || queueStatus === undefined) return [];
  if (queueStatus.position === undefined && noun === "task") return [];
  // A worker that has just refused the job, as for a full disk, still shows as free in the room.
  const obstacles = queueStatus.obstacles.filter(({ kind }) =>
    kind !== "free" || trouble === undefined
  );
  const isBlocked = waitsFor !== undefined && queueStatus.position === undefined;
  const reason = isBlocked
    ? `it needs the results of ${waitsFor.join(", ")}`
    : waitingText({ ...queueStatus, obstacles }, now);
  const attempt = trouble === undefined
    ? ""
    : `; the last attempt to start it failed: ${cleanText(trouble)}`;
  return [`${jobId} is queued: ${reason}${attempt}`];
}

function standingText(job: JobView): string {
  const [standing, { position, missing }] = [stateLabel(job), job];
  if (missing !== undefined && job.state === "succeeded") return "incomplete";
  return position === undefined ? standing : `${standing} (${position})`;
}

function formatAge(ageMs: number | undefined): string {
  return ageMs === undefined ? "-" : `${formatDuration(ageMs)} ago`;
}

/** Returns the time since the start, clamped to 0 in case the clock was set back. */
function ageOf({ startedAtMs }: JobView, now: number): number | undefined {
  return startedAtMs === undefined ? undefined : Math.max(0, now - startedAtMs);
}
