/** Reconnects a worker to the others at their last known ports while the server is unreachable. */

import { fullJitterMs } from "../../base/backoff.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { pause } from "../../os/pause.ts";
import { systemRandom } from "../../os/random_ids.ts";
import type { LinkHub } from "./link_hub.ts";
import type { RoomMemory } from "./room_memory.ts";

/** Between rounds. Both ends call, because only one may know the other's port, so the jitter separates them. */
const ROUNDS = { baseMs: SECOND_MS, capMs: 10 * SECOND_MS, floorMs: 100 } as const;
/** Between two calls of a round, which keeps the number of handshakes low. */
const STAGGER_MS = 100;

/** Calls every remembered worker that has no link, until `ended` is aborted. */
export async function redialWorkers(
  self: PeerId,
  { hub, memory }: { readonly hub: LinkHub; readonly memory: RoomMemory },
  ended: AbortSignal,
): Promise<void> {
  for (let round = 0; !ended.aborted; round++) {
    await pause(fullJitterMs(round, ROUNDS, systemRandom), ended);
    const calls: Promise<void>[] = [];
    for (const worker of memory.workers) {
      if (ended.aborted || worker.peer_id === self || hub.isLinked(worker.peer_id)) continue;
      calls.push(hub.call(worker.peer_id, worker, ended));
      await pause(STAGGER_MS, ended);
    }
    await Promise.all(calls);
  }
}
