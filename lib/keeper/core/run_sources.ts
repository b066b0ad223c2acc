/** Finds the workers that can replay a task's run and serve its files. */

import type { PeerId } from "../../base/id.ts";
import type { Run } from "../../protocol/job/task.ts";
import type { RoomPresence } from "./presence.ts";
import { removersOf, workersWith } from "./run_copies.ts";
import type { TaskScheduler } from "./scheduler.ts";
import { isFinished, openRuns, type Task, taskState, validResults } from "./task_record.ts";

/** A run, and a worker that has it. */
export interface RunSource {
  readonly run: Run;
  readonly worker: PeerId;
}

/** A scheduler that can only be read. */
export interface KnownTasks {
  readonly scheduler: Omit<TaskScheduler, "step">;
}

/**
 * Returns the live workers that have the task's authoritative run, best first. If that is out of reach
 * or lost, an earlier run that continues takes its place.
 */
export function sourcesOf(task: Task, { scheduler }: KnownTasks): RunSource[] {
  const state = taskState(task);
  const runs = state === "succeeded"
    ? validResults(task)
    : task.record.runs.slice(-1).filter(({ end }) =>
      state !== "queued" && end?.state !== "succeeded"
    );
  const { presence } = scheduler;
  const sources = runs.flatMap((run) =>
    workersToAsk(run, presence).map((worker) => ({ run, worker }))
  );
  if (sources.length > 0 || isFinished(state)) return sources;
  const run = openRuns(task).find(({ worker }) => presence.isAlive(worker));
  return run === undefined ? [] : [{ run, worker: run.worker }];
}

/** Returns the live workers that have a run, and then those that can say why they have removed it. */
export function workersToAsk(run: Run, presence: RoomPresence): PeerId[] {
  return [...workersWith(run, (worker) => presence.poolOf(worker)), ...removersOf(run)]
    .filter((worker) => presence.isAlive(worker));
}
