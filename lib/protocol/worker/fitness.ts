/** Whether a worker could run a job, were it free. One rule for clients that choose and workers that wait on them. */

import { gpuLackOf } from "./gpu_fit.ts";
import type { Listed } from "./match.ts";
import type { Needs } from "./queue_message.ts";

/** What `worker` lacks for `needs`, to follow its name in a sentence; `undefined` where it fits. */
export function shortcomingOf(worker: Listed, needs: Needs): string | undefined {
  if (needs.worker !== null && worker.peer_id !== needs.worker) return "was not asked for";
  if (needs.workers?.includes(worker.peer_id) === false) return "would not run it";
  const lack = gpuLackOf(worker, needs);
  if (lack !== undefined) return lack;
  const { trainer_fault: trainerFault, tried_runner: tried } = worker.metadata.properties;
  if (needs.runner === tried && typeof trainerFault === "string") {
    return `has a ${tried} that cannot train there: ${trainerFault}`;
  }
  const runners = worker.metadata.properties["runners"];
  // A worker that does not say what it runs is asked.
  if (!Array.isArray(runners) || runners.includes(needs.runner)) return undefined;
  return `has no runner ${needs.runner}`;
}

/** Why a worker in maintenance takes no job now, to follow its name in a sentence. */
export function pauseOf(worker: Pick<Listed, "metadata">): string {
  return isTryingTrainer(worker) ? "is trying its trainer" : "is in maintenance";
}

/** Whether a worker has just begun, and still tries whether its trainer works. */
export function isTryingTrainer({ metadata }: Pick<Listed, "metadata">): boolean {
  return metadata.properties["is_trying_trainer"] === true;
}
