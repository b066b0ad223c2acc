/** Joins a job's tasks with its study's quality table, and searches and sorts them. Pure. */

import { count, formatRate, formatShare } from "../../text/amount.ts";
import type { PageQuality, PageTask } from "./job_model.ts";
import { stateText } from "../../client/view/state_label.ts";

/** One line of the table. */
export interface TaskRow extends
  Pick<
    PageTask,
    | "jobId"
    | "name"
    | "failure"
    | "worker"
    | "time"
    | "progress"
    | "isActive"
    | "isFlagged"
  > {
  readonly state: PageTask["state"] | "not measured";
  readonly quality: PageQuality | undefined;
}

/** The column to sort by. Without a known one, tasks stay as they were submitted. */
export interface TaskOrder {
  readonly head: string;
  readonly isDescending: boolean;
}

type Figure = "score" | "completeFrames" | "droppedDetections" | "possibleSwaps" | "swapFrames";

/** The columns of figures. Each is shown if any video has its figure. */
export const FIGURES:
  readonly (readonly [head: string, Figure, format: (value: number) => string])[] = [
    ["Score", "score", formatRate],
    ["Frames with all animals", "completeFrames", formatShare],
    ["Dropped detections", "droppedDetections", String],
    ["Places to check", "possibleSwaps", String],
    ["Frames to check", "swapFrames", formatShare],
  ];

const NATURALLY = new Intl.Collator("en", { numeric: true });
const UNIT_SECONDS: Readonly<Record<string, number>> = {
  ms: 0.001,
  s: 1,
  m: 60,
  h: 3_600,
  d: 86_400,
};
const PROOFREAD = {
  corrected: "corrected",
  conflict: "versions differ",
  untouched: "",
  unrecorded: "",
};

type SortKey = (row: TaskRow) => string | number | null | undefined;

const KEYS: Readonly<Record<string, SortKey>> = {
  Input: ({ name }) => name,
  State: stateText,
  Proofread: proofreadText,
  Exports: ({ quality }) => quality?.proofreading?.exports,
  ...Object.fromEntries(
    FIGURES.map(([head, figure]): [string, SortKey] => [head, ({ quality }) => quality?.[figure]]),
  ),
  Worker: ({ worker }) => worker || null,
  Time: ({ time }) => time ? secondsIn(time) : null,
  Details: ({ quality }) => quality?.severity ?? 0,
};

/** Returns the study's videos that other jobs have submitted, and then the job's own tasks. */
export function taskRows(tasks: readonly PageTask[], table: readonly PageQuality[]): TaskRow[] {
  const worst = rowsByTask(table);
  const own = new Set(tasks.map(({ jobId }) => jobId));
  const others = [...worst].filter(([id]) => !own.has(id)).map(([jobId, row]) => ({
    jobId,
    name: row.video,
    state: row.unmeasured === "" ? "done" as const : "not measured" as const,
    failure: row.unmeasured,
    worker: "",
    time: "",
    progress: "",
    isActive: false,
    isFlagged: false,
  }));
  // A later job may have tracked or exported a video again.
  const renewed = new Set(others.map(({ name }) => name));
  return [...others, ...tasks.filter(({ jobId, name }) => worst.has(jobId) || !renewed.has(name))]
    .map((task) => {
      const quality = worst.get(task.jobId);
      // The table is more recent than a task's own state while its batch runs.
      const isFlagged = quality ? isMeasured(quality) && quality.flags.length > 0 : task.isFlagged;
      return { ...task, isFlagged, quality };
    });
}

/** Sums up the table. As in the terminal, a video without measurements is neither flagged nor clean. */
export function qualitySummary(rows: readonly TaskRow[], hasOtherJobs: boolean): string {
  const among = (matches: (row: PageQuality) => boolean) =>
    rows.filter(({ quality }) => quality && matches(quality)).length;
  const measured = among(isMeasured);
  const flagged = rows.filter(({ isFlagged }) => isFlagged).length;
  const warned = among(({ warning }) => Boolean(warning));
  const corrected = among(({ proofreading }) => proofreading?.state === "corrected");
  const conflicts = among(({ proofreading }) => proofreading?.state === "conflict");
  const stale = among(({ proofreading }) => proofreading?.exports === "stale");
  return (hasOtherJobs ? "With the study's other jobs: " : "") + [
    measured > 0 ? `${flagged} of ${measured} flagged` : "Not measured, so none flagged",
    measured > 0 && measured < rows.length && `${rows.length - measured} not measured`,
    warned > 0 && `${warned} with a warning on body parts`,
    corrected > 0 && `${corrected} corrected`,
    conflicts > 0 && count(conflicts, "conflict"),
    stale > 0 && `${stale} with stale exports`,
  ].filter(Boolean).join(", ");
}

function isMeasured({ unmeasured }: PageQuality): boolean {
  return unmeasured === "";
}

/** Returns whether a row's video has whole predictions, here or on its worker. */
export function hasWholePredictions({ state }: TaskRow): boolean {
  return state === "done" || state === "download refused";
}

export function proofreadText({ quality }: TaskRow): string {
  return PROOFREAD[quality?.proofreading?.state ?? "unrecorded"];
}

/** Returns the rows that have every word of `search` in their name, states or flags. */
export function matchingRows(rows: readonly TaskRow[], search: string): TaskRow[] {
  const words = search.normalize().toLowerCase().split(/\s+/);
  return rows.filter((row) => {
    const { flags = [], warning, proofreading } = row.quality ?? {};
    const text = [
      row.name,
      stateText(row),
      row.worker,
      row.failure,
      proofreadText(row),
      proofreading?.state,
      proofreading?.exports,
      ...flags.map(({ reason }) => reason),
      warning,
    ]
      .join(" ").normalize().toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

/** Rows without a value come last in either direction. Of equally flagged videos, the lowest score is first. */
export function sortedRows(rows: readonly TaskRow[], { head, isDescending }: TaskOrder): TaskRow[] {
  const given = head === "Details"
    ? sortedRows(rows, { head: "Score", isDescending: false })
    : rows;
  return given.toSorted((one, other) => {
    const first = KEYS[head]?.(one) ?? null;
    const second = KEYS[head]?.(other) ?? null;
    if (first === null || second === null) return Number(first === null) - Number(second === null);
    const order = typeof first === "number"
      ? first - Number(second)
      : NATURALLY.compare(first, String(second));
    return isDescending ? -order : order;
  });
}

function secondsIn(time: string): number {
  return [...time.matchAll(/([\d.]+)(ms|[smhd])/g)]
    .reduce((sum, [, amount, unit = ""]) => sum + Number(amount) * (UNIT_SECONDS[unit] ?? 0), 0);
}

/** A task with several videos is shown by its worst, with the counts of all and the highest share of swaps. */
function rowsByTask(quality: readonly PageQuality[]): Map<string, PageQuality> {
  const tasks = new Map<string, PageQuality>();
  for (const row of quality) {
    const worst = tasks.get(row.taskId || row.video);
    const sum = (figure: Figure) =>
      row[figure] === null ? worst?.[figure] ?? null : row[figure] + (worst?.[figure] ?? 0);
    tasks.set(row.taskId || row.video, {
      ...worst && !isWorse(row, worst) ? worst : row,
      droppedDetections: sum("droppedDetections"),
      possibleSwaps: sum("possibleSwaps"),
      swapFrames: (worst?.swapFrames ?? -1) > (row.swapFrames ?? -1)
        ? worst?.swapFrames ?? null
        : row.swapFrames,
    });
  }
  return tasks;
}

function isWorse(one: PageQuality, other: PageQuality): boolean {
  return (one.severity - other.severity || (other.score ?? 1) - (one.score ?? 1)) > 0;
}
