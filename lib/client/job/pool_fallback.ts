/** Turns to a worker's pool if the worker has left while its client was away. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { servingPool } from "../room/serving_pool.ts";
import type { SubmissionEvent } from "./event.ts";
import { driveJob, type DrivenJob } from "./job_driver.ts";

/** As {@linkcode driveJob}, which see. If the pool does not have the job either, the worker's loss is told. */
export async function driveJobOrAskPool(
  worker: PeerId,
  job: DrivenJob,
): ReturnType<typeof driveJob> {
  const { aim, options, session } = job;
  const left = new AbortController();
  let hasStarted = aim.type !== "run";
  let isTrained = aim.type === "fetch";
  let looking: Promise<void> | undefined;
  const watch = (event: SubmissionEvent) => {
    options.watch(event);
    if (event.type === "started") hasStarted = true;
    if (event.type === "trained") isTrained = true;
    if (event.type !== "worker_lost" || !hasStarted) return;
    // A pool's worker does not come back, however long `--reattach` would wait.
    looking ??= servingPool(worker, session).then((pool) => {
      if (pool === undefined) return;
      left.abort(new Failure("worker_lost", `${workerName(worker)} has left the room`));
    }, (error: unknown) => left.abort(error)).finally(() => looking = undefined);
  };
  const signal = AbortSignal.any([options.signal, left.signal]);
  const atWorker = driveJob(worker, { ...job, options: { ...options, signal, watch } });
  const cause = await atWorker.then(
    (end) => end.type === "rejected" ? end.cause : undefined,
    (error: unknown) => error,
  );
  await looking;
  const isLost = cause instanceof Failure && cause.kind === "worker_lost" &&
    !options.signal.aborted;
  const pool = isLost && hasStarted ? await servingPool(worker, session) : undefined;
  if (pool === undefined) return await atWorker;
  const type = isTrained ? "fetch" : "follow";
  const atPool = await driveJob(pool, { ...job, aim: { type } });
  return atPool.type === "rejected" ? await atWorker : atPool;
}
