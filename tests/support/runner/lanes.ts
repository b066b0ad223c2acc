/** Runs test processes in parallel without starving those that have deadlines. */

import type { Run, RunKind } from "./division.ts";

/**
 * The kinds that each lane takes, in order. Many tests wait, so four lanes suit two cores. Timed tests
 * come first: beside the many processes of end-to-end tests, they would miss their deadlines. Tests
 * without deadlines fill the time in which the others wait.
 */
const LANES: readonly (readonly RunKind[])[] = [
  ["timed", "programs", "timeless"],
  ["timed", "programs", "timeless"],
  ["timed", "programs", "timeless"],
  ["timeless", "timed", "programs"],
];

/** Calls `start` for each run. Starts no more runs once `signal` is aborted. */
export async function runInLanes(
  runs: readonly Run[],
  signal: AbortSignal,
  start: (run: Run) => Promise<void>,
): Promise<void> {
  const queues = Map.groupBy(runs, ({ kind }) => kind);
  await Promise.all(LANES.map(async (kinds) => {
    for (const kind of kinds) {
      const next = () => signal.aborted ? undefined : queues.get(kind)?.shift();
      for (let run = next(); run !== undefined; run = next()) await start(run);
    }
  }));
}
