/** Checks that a worker's state stays bounded under any fault. */

import type { WorkerLife } from "../world/worker_life.ts";

/** The most pending timers of a node. Timers are never cancelled, so several can be pending. */
const TIMERS_MAX = 24;
/** The most changes that may wait for a missing dependency. */
const WAITING_MAX = 256;
/** The most other workers that are remembered or redialed: two full rooms. */
const MEMBERS_MAX = 64;

/**
 * Describes the first limit that a worker exceeds, if any. `written` is the number of changes that
 * all workers have written, so any further change in the room state is forged.
 */
export function excessOf(life: WorkerLife, written: number): string | undefined {
  const { size, liveness, retries } = life.view;
  const bounds: [what: string, count: number, max: number][] = [
    ["changes, although no more were written", size.changes, written],
    ["changes that wait", size.waiting, WAITING_MAX],
    ["other workers", liveness.size, MEMBERS_MAX],
    ["retries", retries.size, MEMBERS_MAX],
    ["wakes to come", life.timers, TIMERS_MAX],
  ];
  const excess = bounds.find(([, count, max]) => count > max);
  if (excess === undefined) return undefined;
  const [what, count, max] = excess;
  return `${life.name} holds ${count} ${what}, more than ${max}`;
}
