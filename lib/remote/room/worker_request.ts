/** Runs a request on a short-lived link to one worker, or to the first worker that can serve it. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import type { Filters } from "../../protocol/worker/query.ts";
import { type LinkedOptions, LinkedSession } from "./linked_session.ts";
import { findNamedWorker } from "./named_worker.ts";
import type { Discovery } from "./session.ts";
import { WorkerClient } from "./worker_client.ts";
import type { WorkerLinkOptions } from "./worker_link.ts";

/** Maximum number of workers to try. Higher: a request that none can serve fails later. */
const TRIED_MAX = 8;

/** A worker list that came directly from one worker. */
export type WorkerAnswer = Discovery & { readonly via: "worker" };

/**
 * Returns the room as the worker called `name` sees it, including its admin. Works even if the
 * admin that the server names is gone.
 *
 * @throws {Failure} If the server refuses, the name is unknown or ambiguous, or the worker does not
 *   answer.
 * @throws The signal's reason, if it is aborted.
 */
export async function askWorker(
  name: string,
  filters: Filters,
  options: LinkedOptions,
): Promise<WorkerAnswer> {
  await using linked = await LinkedSession.open(options);
  const { session } = linked;
  const worker = await findNamedWorker(name, session, options.signal);
  return await withWorker(worker, linked, options, async (link) => {
    const startedAt = systemClock.now();
    const list = await link.discover(filters);
    const tookMs = msBetween(startedAt, systemClock.now());
    const { roomName, serverVersion } = session;
    return { list, via: "worker", worker, tookMs, roomName, serverVersion };
  });
}

/**
 * Opens a link to `worker`, calls `use`, and closes the link.
 *
 * @throws {Failure} If the worker is unreachable. Errors from `use` propagate.
 */
export async function withWorker<T>(
  worker: PeerId,
  { backend, session }: LinkedSession,
  options: WorkerLinkOptions,
  use: (link: WorkerClient) => Promise<T>,
): Promise<T> {
  const reach = { backend, session, options };
  await using link = await WorkerClient.open(worker, reach, { outlivesSignal: true });
  return await use(link);
}

/**
 * Tries {@linkcode withWorker} on each live worker until `use` succeeds. Returns `undefined` if no
 * worker is alive.
 *
 * @throws {Failure} If it fails on all of them. Prefers the failure of a reachable worker.
 * @throws The signal's reason, if it is aborted.
 */
export async function withAnyWorker<T>(
  linked: LinkedSession,
  options: LinkedOptions,
  use: (link: WorkerClient) => Promise<T>,
): Promise<T | undefined> {
  const { list } = await linked.session.discover({});
  const living = list.workers.filter(({ alive, status }) => alive && status !== "left");
  let failure: Failure | undefined;
  for (const { peer_id } of living.slice(0, TRIED_MAX)) {
    try {
      return await withWorker(peer_id, linked, options, use);
    } catch (error) {
      // Try the next worker: this one may be unreachable, or too new to the room to know the
      // answer.
      if (!(error instanceof Failure)) throw error;
      if (failure === undefined || failure.kind === "worker_lost") failure = error;
    }
  }
  if (failure !== undefined) throw failure;
  return undefined;
}
