/** Finds the background processes that download the results of detached jobs. */

import { eventually, HANG_MS } from "./condition.ts";
import { processesOf } from "./process_table.ts";
import type { Stage } from "./stage.ts";

/** Waits until the stage has none. */
export function backgroundEnds(stage: Stage): Promise<true> {
  const isOver = () => backgroundPids(stage).length === 0 || undefined;
  return eventually("the end of the background process", isOver, HANG_MS);
}

/** Leaves out the relay, which runs in the background too. */
export function backgroundPids({ folder }: Stage): number[] {
  return processesOf(folder).filter(({ command }) => / background (?!--relay)/.test(command))
    .map(({ pid }) => pid);
}
