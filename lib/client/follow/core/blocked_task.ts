/** Finds the wait that holds a task up, if nothing but a person can end it. */

import type { JobId } from "../../../base/id.ts";
import type { NextStep } from "../../../keeper/core/next_step.ts";
import type { KnownTasks } from "../../../keeper/core/run_sources.ts";
import { isClosedTask, type Task } from "../../../keeper/core/task_record.ts";

/**
 * Returns the task or dependency that needs a computer which is offline, with its next step. The result
 * is `undefined` while a worker or this computer is working on it.
 */
export function blockedTask(
  task: Task,
  scheduler: KnownTasks["scheduler"],
  visited = new Set<JobId>(),
): { readonly id: JobId; readonly step: NextStep } | undefined {
  const { id } = task.info;
  // Members sign their own dependencies, which may form a cycle.
  if (visited.has(id) || !scheduler.presence.isWatching) return undefined;
  visited.add(id);
  const step = scheduler.nextStep(task);
  if (step.actor === "offline_workers") return { id, step };
  if (step.actor !== "keeper" && step.actor !== "submitter") return undefined;
  if (step.actor === "submitter" && !scheduler.get(id)?.hasInputs) return { id, step };
  for (const dependency of step.waitsFor.flatMap((one) => scheduler.get(one) ?? [])) {
    // A downloaded task has no next step, although only offline workers have its results.
    if (isClosedTask(dependency)) return { id, step };
    const blocked = blockedTask(dependency, scheduler, visited);
    if (blocked !== undefined) return blocked;
  }
  return undefined;
}
