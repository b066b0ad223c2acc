/** Renders listed jobs as a table or as JSON. */

import { missingText } from "../../client/view/job_models.ts";
import type { JobRow } from "../../client/view/job_row.ts";
import { phaseJson, shortPhaseText } from "../../client/view/phase_text.ts";
import { jsonStanding, stateLabel, stateText } from "../../client/view/state_label.ts";
import { countsText } from "../../client/view/task_view.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { count } from "../../text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";
import { cleanText, fitText } from "../../text/terminal_text.ts";
import { missingJson } from "./job_report.ts";
import { waitingText, waitReasonJson } from "./queue_text.ts";
import { type Column, fitName, tableLines } from "./table.ts";

/** Returns a job's `--json` fields, with the protocol's names and ages in milliseconds. */
export function jobJson(job: JobRow, now: number): Readonly<Record<string, unknown>> {
  const { jobId, worker, position, isOurs, owner, runName, epochs, queueStatus } = job;
  return {
    job_id: jobId,
    standing: jsonStanding(job),
    worker: worker ?? null,
    position: position ?? null,
    ours: isOurs,
    owner: owner ?? null,
    run_name: runName ?? null,
    since_ms: ageOf(job, now) ?? null,
    epochs: epochs ?? null,
    expires_at_ms: null,
    workers: (queueStatus?.waitReasons ?? []).map(waitReasonJson),
    ...taskJson(job),
    download_error: job.downloadError ?? null,
    flag_names: job.flags ?? null,
    flagged_tasks: job.flaggedTasks ?? null,
  };
}

/** Returns the JSON fields that `jobs` and `why` share. */
export function taskJson(job: JobRow): Readonly<Record<string, unknown>> {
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
    progress: job.progress ? phaseJson(job.progress) : null,
    partial: job.isPartial === true,
    ...missingJson(job.missing),
  };
}

/** The widths that cells are truncated to. */
const NAME_COLUMNS = 20;
const INPUT_COLUMNS = 32;
const WORKER_COLUMNS = 12;
const EPOCHS_COLUMNS = 10;

/** Returns the jobs table and its footer. In a pipe or a file, it has all its columns. */
export function jobLines(
  jobs: readonly JobRow[],
  now: number,
  screen: { readonly columns: number; readonly isColored: boolean; readonly isTerminal?: boolean },
  noun: "job" | "task" = "job",
): string[] {
  if (jobs.length === 0) return [`No ${noun}s`];
  const nameOf = namesAmong(jobs.flatMap(({ worker }) => worker ?? []));
  const ifUsed = (head: string, droppedAt: number, cell: (job: JobRow) => string | undefined) =>
    jobs.some(cell) ? [{ head, droppedAt, cell: (job: JobRow) => cell(job) || "-" }] : [];
  const columns: readonly Column<JobRow>[] = [
    { head: noun.toUpperCase(), droppedAt: 0, cell: ({ jobId }) => jobOfRunId(jobId) },
    { head: "STATE", droppedAt: 0, cell: stateCell },
    ...ifUsed("PROGRESS", 1, ({ progress }) => progress && shortPhaseText(progress)),
    ...ifUsed("TASKS", 2, tasksText),
    {
      head: "WORKER",
      droppedAt: 3,
      widthMin: WORKER_COLUMNS,
      cell: ({ worker }) => worker ? nameOf(worker) : "-",
    },
    {
      head: noun === "job" ? "RUN" : "INPUT",
      droppedAt: 1,
      widthMin: noun === "job" ? NAME_COLUMNS : INPUT_COLUMNS,
      cell: ({ title, input, runName }) =>
        title ?? (noun === "task" ? input : undefined) ?? runName ?? "-",
    },
    ...ifUsed("MODEL", 5, ({ model }) => model && fitName(model, NAME_COLUMNS)),
    ...ifUsed("KIND", 6, ({ kind }) => noun === "job" ? kind : undefined),
    { head: "SINCE", droppedAt: 8, cell: (job) => formatAge(ageOf(job, now)) },
    { head: "EPOCHS", droppedAt: 9, align: "right", cell: epochsText },
    {
      head: "OWNER",
      droppedAt: jobs.every(({ isOurs }) => isOurs) ? 10 : 4,
      cell: ({ person }) => person ?? "-",
    },
  ];
  // Reasons are sentences, so they go below the table where they are not truncated.
  const reasons = jobs.flatMap((job) => [...reasonLines(job, now, noun), ...refusalLines(job)]);
  const width = screen.isTerminal === false ? Infinity : screen.columns;
  const footer = ["", count(jobs.length, noun)];
  return [
    ...tableLines(jobs, columns, { columns: width, isColored: screen.isColored }),
    ...(reasons.length > 0 ? [""] : []),
    ...reasons,
    ...footer,
  ];
}

function reasonLines(job: JobRow, now: number, noun: "job" | "task"): string[] {
  const { queueStatus, waitsFor, missing, trouble } = job;
  const jobId = jobOfRunId(job.jobId);
  if (missing !== undefined) return [cleanText(`${jobId}: ${missingText(missing)}`)];
  if (stateLabel(job) !== "queued" || queueStatus === undefined) return [];
  if (queueStatus.position === undefined && noun === "task") return [];
  // A worker that has just refused the job, as for a full disk, still shows as free in the room.
  const waitReasons = queueStatus.waitReasons.filter(({ kind }) =>
    kind !== "free" || trouble === undefined
  );
  const isBlocked = waitsFor !== undefined && queueStatus.position === undefined;
  const reason = isBlocked
    ? `it needs the results of ${waitsFor.join(", ")}`
    : waitingText({ ...queueStatus, waitReasons }, now);
  const attempt = trouble === undefined
    ? ""
    : `; the last attempt to start it failed: ${cleanText(trouble)}`;
  return [`${jobId} is queued: ${reason}${attempt}`];
}

function refusalLines({ jobId, downloadError }: JobRow): string[] {
  if (downloadError === undefined) return [];
  return [
    `The download of ${jobId} was refused: ${cleanText(downloadError)}`,
    `To download it elsewhere, run \`sleap-rtc results ${jobId} --output FOLDER\`.`,
  ];
}

/** A pair or sweep has a number for each model. */
function epochsText(job: JobRow): string {
  const epochs = (job.counts ? job.tasks : [job]).flatMap(({ epochs }) => epochs || []);
  return fitText(epochs.join(", "), EPOCHS_COLUMNS) || "-";
}

function tasksText({ counts, flaggedTasks }: JobRow): string | undefined {
  const flagged = flaggedTasks ? `, ${flaggedTasks} flagged` : "";
  return counts && countsText(counts, ["failed"]) + flagged;
}

function stateCell(job: JobRow): string {
  const { position, flags = [] } = job;
  const isFlagged = flags.length > 0 && job.state === "succeeded";
  const text = stateText({ state: stateLabel(job), isFlagged });
  return position === undefined ? text : `${text} (${position})`;
}

function formatAge(ageMs: number | undefined): string {
  return ageMs === undefined ? "-" : `${formatDuration(ageMs)} ago`;
}

/** Returns the time since the start, clamped to 0 in case the clock was set back. */
function ageOf({ startedAtMs }: JobRow, now: number): number | undefined {
  return startedAtMs === undefined ? undefined : Math.max(0, now - startedAtMs);
}
