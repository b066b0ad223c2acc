/**
 * Answers who has the files of a run. Handovers, dependent tasks, downloads and views all ask here.
 *
 * A run's `copies` only grow, because records merge them by union. A worker that no longer has
 * the files therefore gets a versioned entry in the run's `corrections`. Anybody who hears its denial
 * may write one, and the worker has the last word, because it compares the entry with its disk.
 */

import type { PeerId } from "../../base/id.ts";
import type { CopyState, Run } from "../../protocol/job/task.ts";

/** Returns whether a run that has ended like this leaves files for its owner. */
export function hasFiles(end: Run["end"]): boolean {
  return end?.state === "succeeded" || end?.state === "failed";
}

/**
 * Returns the workers that have a run's log and files, online or not. Its own worker comes first.
 *
 * @param poolOf Adds the pools that serve the runs of their workers.
 */
export function workersWith(run: Run, poolOf?: (worker: PeerId) => PeerId | undefined): PeerId[] {
  const listed = [run.worker, ...run.copies];
  const pools = poolOf === undefined ? [] : listed.flatMap((worker) => poolOf(worker) ?? []);
  return [...new Set([...listed, ...pools])].filter((worker) => !lacksFiles(run, worker));
}

/** Returns those of the workers with a run's files that have also flushed them, and hand them over. */
export function durableCopies(run: Run): PeerId[] {
  return workersWith(run).filter((worker) => run.copies.includes(worker));
}

/** Returns the workers that have removed a run's files on purpose, and can say why. */
export function removersOf({ corrections = [] }: Run): PeerId[] {
  return corrections.flatMap(({ worker, state }) => state === "removed" ? worker : []);
}

/** Returns whether no worker has a run's files any more, although none has removed them on purpose. */
export function areFilesLost(run: Run): boolean {
  return lacksFiles(run, run.worker) && workersWith(run).length === 0 &&
    removersOf(run).length === 0;
}

/** Returns whether a worker is known to have lost or removed a run's files. */
export function lacksFiles(run: Run, worker: PeerId): boolean {
  return run.corrections?.some((one) => one.worker === worker && one.state !== "stored") === true;
}

/** Returns whether a run names a worker as one that has or has had its files. */
export function namesWorker(run: Run, worker: PeerId): boolean {
  return run.worker === worker || run.copies.includes(worker) || lacksFiles(run, worker);
}

/** Returns the run with a correction about one worker's files, or `undefined` if it needs none. */
export function corrected(run: Run, worker: PeerId, state: CopyState): Run | undefined {
  const { corrections = [] } = run;
  const last = corrections.find((one) => one.worker === worker);
  // Files that were removed on purpose are missing too, but must not be made again.
  const isKnown = (last?.state ?? "stored") === state ||
    (last?.state === "removed" && state === "lost");
  if (isKnown) return undefined;
  const next = { worker, version: (last?.version ?? 0) + 1, state };
  return { ...run, corrections: [...corrections.filter((one) => one !== last), next] };
}
