/** Finds the pool that serves the finished jobs of a worker that has left. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { seatsOf } from "../../protocol/worker/pool.ts";
import type { Session } from "./session.ts";

/**
 * The living pool that started `worker`, if the room lists that worker no more. `undefined` too if the room
 * cannot be asked: the caller has a lost worker to report in any case.
 */
export async function servingPool(worker: PeerId, session: Session): Promise<PeerId | undefined> {
  // Only a numbered worker can be of a pool; for any other the server is not bothered.
  if (!/-\d+$/.test(workerName(worker))) return undefined;
  try {
    const { workers } = (await session.discover({})).list;
    if (workers.some(({ peer_id }) => peer_id === worker)) return undefined;
    return workers.find((pool) => pool.alive && seatsOf(pool).includes(worker))?.peer_id;
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  }
}
