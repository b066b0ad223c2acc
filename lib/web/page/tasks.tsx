/** Lists the tasks of a job, or all videos of a batch's study. */

import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { PageQuality, PageTask } from "./job_model.ts";
import { JobLink, JobStateDot, Panel, Table, usePaging } from "./panel.tsx";
import { QualityLimits, QualityVerdict } from "./quality.tsx";
import {
  FIGURES,
  hasWholePredictions,
  matchingRows,
  proofreadText,
  qualitySummary,
  sortedRows,
  type TaskOrder,
  type TaskRow,
  taskRows,
} from "./task_rows.ts";
import { rememberOrder } from "./video_order.ts";
import { useRemembered } from "./visit.ts";

interface TasksProps {
  /** Whether each task is one video. Otherwise they are the parts of a split job. */
  readonly isBatch: boolean;
  readonly tasks: readonly PageTask[];
  /** Empty unless the job is a batch. */
  readonly quality: readonly PageQuality[];
}

const WORST_FIRST: TaskOrder = { head: "Details", isDescending: true };
/** A phone shows no heads to click. */
const ORDERS = new Map<string, TaskOrder>([
  ["Worst first", WORST_FIRST],
  ["Lowest score first", { head: "Score", isDescending: false }],
  ["Most places to check first", { head: "Places to check", isDescending: true }],
  ["As submitted", { head: "", isDescending: false }],
]);

type Column = readonly [head: string, cell: (row: TaskRow) => ComponentChildren];

/** Each is shown if any row has something in it. */
const COLUMNS: readonly Column[] = [
  [
    "Input",
    ({ jobId, name, quality }) =>
      quality?.taskId === "" ? name : <JobLink key="link" id={jobId}>{name}</JobLink>,
  ],
  ["Recording", ({ name, quality }) => {
    const recording = quality?.proofreading?.recording;
    // An export lists proofreading copies, whose names do not say which day they are from.
    return /\.predictions.*\.slp$/i.test(name) && recording && !recording.endsWith(name) &&
      recording;
  }],
  ["State", (row) => <JobStateDot key="state" job={row} />],
  ...FIGURES.map(([head, figure, format]): Column => [head, ({ quality }) => {
    const value = quality?.[figure] ?? null;
    return value !== null && format(value);
  }]),
  [
    "Proofread",
    (row) =>
      mark(proofreadText(row), row.quality?.proofreading?.state === "conflict" ? "down" : "free"),
  ],
  ["Exports", ({ quality }) => {
    const state = quality?.proofreading?.exports;
    return state === "stale" ? mark(state, "stale") : state;
  }],
  ["Worker", ({ worker }) => worker],
  ["Time", ({ time }) => time],
  [
    "Details",
    (row) =>
      row.failure || (row.isActive && row.progress) ||
      (hasWholePredictions(row) && row.quality && (
        <QualityVerdict key="verdict" row={row.quality} />
      )),
  ],
];
const NUMERIC = [...FIGURES.map(([head]) => head), "Time"];

export function TasksPanel({ isBatch, tasks, quality }: TasksProps): VNode {
  const title = isBatch ? "Videos" : "Tasks";
  const [search, setSearch] = useRemembered("task search", "");
  const [order, setOrder] = useRemembered("task order", WORST_FIRST);
  const all = taskRows(tasks, quality);
  const found = sortedRows(matchingRows(all, search), order);
  const [shown, more] = usePaging(found, 25, "task rows");
  const playable = found.flatMap((row) => hasWholePredictions(row) && row.quality?.taskId || []);
  useLayoutEffect(() => rememberOrder(playable), [playable.join()]);
  const columns = COLUMNS.filter(([, cell]) => all.some(cell));
  const [named] =
    [...ORDERS].find(([, { head, isDescending }]) =>
      head === order.head && isDescending === order.isDescending
    ) ?? [];
  const sortBy = (head: string) =>
    setOrder({ head, isDescending: head === order.head && !order.isDescending });
  const tools = (
    <>
      {quality.length > 0 && (
        <>
          <p class="muted">{qualitySummary(all, all.length > tasks.length)}</p>
          <select
            aria-label="Order"
            value={named ?? ""}
            onChange={(event) => setOrder(ORDERS.get(event.currentTarget.value) ?? order)}
          >
            {named === undefined && <option value="">By column</option>}
            {[...ORDERS.keys()].map((name) => <option key={name}>{name}</option>)}
          </select>
        </>
      )}
      <input
        type="search"
        aria-label={`Search ${title.toLowerCase()}`}
        placeholder="Search name, state, flag"
        value={search}
        onInput={(event) => setSearch(event.currentTarget.value)}
      />
    </>
  );
  return (
    <Panel id="tasks" title={title} tools={tools}>
      <Table
        heads={columns.map(([head]) => head)}
        rows={shown.map((row) => columns.map(([, cell]) => cell(row)))}
        numeric={NUMERIC}
        sorting={{ ...order, sortBy }}
      />
      {found.length === 0 && <p class="empty">No matching {title.toLowerCase()}</p>}
      {more}
      <QualityLimits rows={quality} />
    </Panel>
  );
}

function mark(text: string, tone: string): ComponentChildren {
  return text && <span class={`dot ${tone}`}>{text}</span>;
}
