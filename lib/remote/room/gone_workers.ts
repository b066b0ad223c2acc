/** Removes permanently dead workers from a room, so that the rest can regain a quorum. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { delay } from "../../os/pause.ts";
import { workerName, workersNamed } from "../../protocol/name/peer_name.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { type LinkedOptions, LinkedSession } from "./linked_session.ts";
import { namedWorker } from "./named_worker.ts";
import type { WorkerClient } from "./worker_client.ts";
import { withAnyWorker } from "./worker_request.ts";

/** Interval between checks for a new admin. */
const POLL_EVERY_MS = SECOND_MS / 2;
/** Maximum number of checks. The election takes under a second, but must reach new workers too. */
const POLLS_MAX = 12;
const ALREADY_GONE = "A worker that was stopped has left the room and need not be forgotten. " +
  "If it had the last copy of a model, publish the same files again under the same name.";

/** The removed workers. */
export interface Forgotten {
  readonly workers: readonly PeerId[];
  /** The room afterwards, as seen by the worker that received the request. */
  readonly list: WorkerList;
}

/**
 * Removes the workers called `names`. One live worker receives the request and propagates it.
 *
 * @throws {Failure} If the room or all its workers are unreachable, or a named worker is unknown or
 *   alive.
 * @throws The signal's reason, if it is aborted.
 */
export async function forgetWorkers(
  names: readonly string[],
  options: LinkedOptions,
): Promise<Forgotten> {
  await using linked = await LinkedSession.open(options);
  const forgotten = await withAnyWorker(linked, options, (link) => {
    return requestRemoval(link, names, options.signal);
  });
  if (forgotten !== undefined) return forgotten;
  throw new Failure(
    "no_worker",
    "No worker is responding, so there is nothing to forget. " +
      "The next worker to join starts with an empty list of workers.",
  );
}

async function requestRemoval(
  link: WorkerClient,
  names: readonly string[],
  signal: AbortSignal,
): Promise<Forgotten> {
  const { workers: known } = await link.discover({});
  const workers = names.map((name) => goneWorker(name, known));
  link.say({ type: "forget_workers", peer_ids: workers });
  for (let polls = 0;; polls++) {
    const list = await link.discover({});
    if (!list.stale || polls === POLLS_MAX) return { workers, list };
    await delay(POLL_EVERY_MS, signal);
  }
}

/**
 * Returns the ID of the dead worker called `name`.
 *
 * @throws {Failure} If the name is unknown or ambiguous, or the worker is alive.
 */
export function goneWorker(name: string, workers: readonly WorkerView[]): PeerId {
  const found = namedWorker(name, workers);
  if (found instanceof Failure) {
    if (workersNamed(name, workers.map(({ peer_id }) => peer_id)).length > 0) throw found;
    throw new Failure(found.kind, `${found.message.replace(/\.?$/, ".")} ${ALREADY_GONE}`);
  }
  const { alive, last_heard_ms } = workers.find(({ peer_id }) => peer_id === found) ?? {};
  if (alive !== true) return found;
  const since = Math.round((last_heard_ms ?? 0) / SECOND_MS);
  throw new Failure(
    "no_worker",
    `${workerName(found)} is still online (last seen ${since} s ago). ` +
      "Stop it on its computer, and it will leave the room.",
  );
}
