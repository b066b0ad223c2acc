/** Resolves a worker name that the user typed to a peer ID. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { delay } from "../../os/pause.ts";
import { namesAmong, workersNamed } from "../../protocol/name/peer_name.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { Session } from "./session.ts";

/** Delay before the one retry. It lets a room whose admin has just died elect another. */
const ASK_AGAIN_MS = SECOND_MS;

/**
 * Finds a worker by its name, its ID, or a unique part of its ID.
 *
 * @throws {Failure} If no worker matches, or several do.
 * @throws The signal's reason, if it is aborted.
 */
export async function findNamedWorker(
  text: string,
  session: Pick<Session, "discover">,
  signal: AbortSignal,
): Promise<PeerId> {
  const first = namedWorker(text, (await session.discover({})).list.workers);
  if (!(first instanceof Failure)) return first;
  await delay(ASK_AGAIN_MS, signal);
  const second = namedWorker(text, (await session.discover({})).list.workers);
  if (second instanceof Failure) throw second;
  return second;
}

/** Finds a worker in a list. Live workers take precedence over dead and departed ones. */
export function namedWorker(text: string, workers: readonly WorkerView[]): PeerId | Failure {
  const isThere = ({ alive, status }: WorkerView) => alive && status !== "left";
  const living = workersNamed(text, workers.filter(isThere));
  const found = living.length > 0 ? living : workersNamed(text, workers);
  const [only, ...others] = found;
  if (only !== undefined && others.length === 0) return only;
  if (only !== undefined) {
    return new Failure(
      "no_worker",
      `${found.length} workers are named \`${text}\`. Use one of these IDs: ${found.join(", ")}`,
    );
  }
  const names = workers.map(({ peer_id }) => peer_id).map(namesAmong(workers));
  const there = names.length === 0
    ? "The room has no workers."
    : `Workers in this room: ${names.join(", ")}`;
  return new Failure("no_worker", `Worker \`${text}\` not found. ${there}`);
}
