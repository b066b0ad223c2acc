/** Finds the workers that can replay a task's run and serve its files. */

import type { PeerId } from "../../base/id.ts";
import type { Run } from "../../protocol/job/task.ts";
import type { RoomPresence } from "./presence.ts";
import type { TaskScheduler } from "./scheduler.ts";
import { type Task, taskState } from "./task_record.ts";
import { validResults } from "./task_results.ts";

/** A run, and a worker that has it. */
export interface RunSource {
  readonly run: Run;
  readonly worker: PeerId;
}

/** A scheduler that can only be read. */
export interface KnownTasks {
  readonly scheduler: Omit<TaskScheduler, "step">;
}

/** Returns the live workers that have the task's authoritative run, best first. */
export function sourcesOf(task: Task, { scheduler }: KnownTasks): RunSource[] {
  const state = taskState(task);
  const runs = state === "succeeded"
    ? validResults(task, scheduler.dependenciesOf(task))
    : task.record.runs.slice(-1).filter(() => state !== "queued");
  return runs.flatMap((run) =>
    holdersOf(run, scheduler.presence).map((worker) => ({ run, worker }))
  );
}

/** Returns the live workers that have a run. A pool serves those of the workers that it started. */
export function holdersOf({ worker, copies }: Run, presence: RoomPresence): PeerId[] {
  const holders = [worker, ...copies];
  return [...new Set([...holders, ...holders.flatMap((one) => presence.poolOf(one) ?? [])])]
    .filter((one) => presence.isAlive(one));
}
