/** Lists the tasks of a job. The videos of a batch can be sorted by quality. */

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { formatRate, formatShare } from "../../base/text/amount.ts";
import type { PageQuality, PageTask } from "./job_model.ts";
import { JobLink, JobStateDot, Panel, Table, usePaging } from "./panel.tsx";
import { QualityLimits, QualityVerdict } from "./quality.tsx";

interface TasksProps {
  readonly tasks: readonly PageTask[];
  /** Empty unless the job is a batch. */
  readonly quality: readonly PageQuality[];
}

type Order = (one: PageQuality | undefined, other: PageQuality | undefined) => number;

const byScore: Order = (one, other) =>
  (one?.score ?? Number.MAX_VALUE) - (other?.score ?? Number.MAX_VALUE);
const byFlags: Order = (one, other) =>
  (other?.severity ?? 0) - (one?.severity ?? 0) || byScore(one, other);
const ORDERS: Readonly<Record<string, Order>> = {
  "Worst first": byFlags,
  "Lowest score first": byScore,
  "Most possible swaps first": (one, other) =>
    (other?.possibleSwaps ?? 0) - (one?.possibleSwaps ?? 0),
  "As submitted": () => 0,
};

type Figure = "score" | "completeFrames" | "droppedDetections" | "possibleSwaps" | "swapFrames";

/** The columns of figures. Each is shown if any video has its figure. */
const FIGURES: readonly (readonly [head: string, Figure, format: (value: number) => string])[] = [
  ["Score", "score", formatRate],
  ["Frames with all animals", "completeFrames", formatShare],
  ["Dropped detections", "droppedDetections", String],
  ["Possible swaps", "possibleSwaps", String],
  ["Frames in possible swaps", "swapFrames", formatShare],
];

/** A task with several videos is shown by its worst, with the counts of all and the highest share of swaps. */
function rowsByTask(quality: readonly PageQuality[]): Map<string, PageQuality> {
  const tasks = new Map<string, PageQuality>();
  for (const row of quality.toSorted(byFlags)) {
    const worst = tasks.get(row.taskId || row.video);
    const sum = (figure: Figure) =>
      row[figure] === null ? worst?.[figure] ?? null : row[figure] + (worst?.[figure] ?? 0);
    tasks.set(row.taskId || row.video, {
      ...worst ?? row,
      droppedDetections: sum("droppedDetections"),
      possibleSwaps: sum("possibleSwaps"),
      swapFrames: (worst?.swapFrames ?? -1) > (row.swapFrames ?? -1)
        ? worst?.swapFrames ?? null
        : row.swapFrames,
    });
  }
  return tasks;
}

/** Adds the videos that other jobs of the study have submitted. Only their quality is known. */
function withOtherVideos(tasks: readonly PageTask[], rows: ReadonlyMap<string, PageQuality>) {
  const own = new Set(tasks.map(({ jobId }) => jobId));
  const others = [...rows].filter(([id]) => !own.has(id)).map(([jobId, row]) => ({
    jobId,
    name: row.video,
    state: row.unmeasured === "" ? "done" : "not measured",
    failure: row.unmeasured,
    ...{ worker: "", time: "", progress: "", isActive: false, isFlagged: false },
  }));
  return [...others, ...tasks];
}

export function TasksPanel({ tasks: own, quality }: TasksProps): VNode {
  const [state, choose] = useState("");
  const [order, setOrder] = useState("Worst first");
  const worst = rowsByTask(quality);
  const tasks = withOtherVideos(own, worst);
  const figures = FIGURES.filter(([, figure]) => quality.some((row) => row[figure] !== null));
  const [shown, more] = usePaging(
    tasks.filter((task) => state === "" || task.state === state)
      .toSorted((one, other) => ORDERS[order]?.(worst.get(one.jobId), worst.get(other.jobId)) ?? 0),
    25,
  );
  const states = [...new Set([state, ...tasks.map((task) => task.state)])].filter(Boolean).sort();
  const flagged = [...worst.values()].filter(({ flags }) => flags.length > 0).length;
  const isMeasured = flagged > 0 || quality.some(({ unmeasured }) => unmeasured === "");
  const hasQuality = quality.length > 0;
  const tools = (
    <>
      {hasQuality && (
        <>
          <p class="muted">
            {isMeasured ? `${flagged} of ${tasks.length} flagged` : "Not measured, so none flagged"}
          </p>
          <select aria-label="Order" onChange={(event) => setOrder(event.currentTarget.value)}>
            {Object.keys(ORDERS).map((name) => <option key={name}>{name}</option>)}
          </select>
        </>
      )}
      <select
        aria-label="Show tasks that are"
        value={state}
        onChange={(event) => choose(event.currentTarget.value)}
      >
        <option value="">All states</option>
        {states.map((one) => <option key={one}>{one}</option>)}
      </select>
    </>
  );
  return (
    <Panel id="tasks" title="Tasks" tools={tools}>
      <Table
        heads={["Input", "State", ...figures.map(([head]) => head), "Worker", "Time", "Details"]}
        rows={shown.map((task) => {
          const row = worst.get(task.jobId);
          // The table is more recent than a task's own state while its batch runs.
          const isFlagged = row ? task.state === "done" && row.flags.length > 0 : task.isFlagged;
          return [
            row?.taskId === ""
              ? task.name
              : <JobLink key={task.jobId} id={task.jobId}>{task.name}</JobLink>,
            <JobStateDot key="state" job={{ ...task, isFlagged }} />,
            ...figures.map(([, figure, format]) => {
              const value = row?.[figure] ?? null;
              return value !== null && format(value);
            }),
            task.worker,
            task.time,
            task.failure || (task.isActive && task.progress) ||
            (task.state === "done" && row && <QualityVerdict key="verdict" row={row} />),
          ];
        })}
      />
      {more}
      <QualityLimits rows={quality} />
    </Panel>
  );
}
