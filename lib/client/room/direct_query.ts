/** Gets the worker list without the server, from the first remembered worker that answers. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { HelloSelf } from "../../net/link/hello.ts";
import { PeerLink } from "../../net/link/peer_link.ts";
import { systemTimers } from "../../net/link/system_timers.ts";
import { callPort } from "../../net/paths/direct_dial.ts";
import type { RememberedWorker } from "../../net/room/known_room.ts";
import { allowanceAt } from "../../net/room/link_pacing.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import type { RoomMemory } from "../../net/room/room_memory.ts";
import { newLinkId, newRequestId } from "../../os/random_ids.ts";
import { readFromWorker } from "../../protocol/link/link_message.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import { delay } from "./delay.ts";

/** Head start of each worker over the next. Lower: more workers are asked in vain. */
const STAGGER_MS = 150;
/** For one worker to connect and answer. */
const ANSWER_MS = 10 * SECOND_MS;

/** One worker's list. */
export interface DirectAnswer {
  readonly worker: PeerId;
  readonly list: WorkerList;
}

/**
 * The querying client. Its peer ID must not be in use on another link: a worker keeps one per
 * client.
 */
export interface DirectAsker {
  readonly self: HelloSelf;
  readonly memory: RoomMemory;
  readonly signal: AbortSignal;
}

/**
 * Returns the first answer, or why each worker gave none.
 *
 * @throws The signal's reason, if it is aborted.
 */
export async function queryDirectly(
  filters: Filters,
  asker: DirectAsker,
): Promise<DirectAnswer | { readonly reasons: readonly string[] }> {
  const workers = asker.memory.workers.toReversed();
  if (workers.length === 0) return { reasons: [] };
  const answered = new AbortController();
  const signal = AbortSignal.any([asker.signal, answered.signal]);
  const attempts = workers.map(async (worker, index) => {
    await delay(index * STAGGER_MS, signal);
    return { worker: worker.peer_id, list: await ask(worker, filters, { ...asker, signal }) };
  });
  const answer = await Promise.any(attempts).catch(() => undefined);
  answered.abort();
  const outcomes = await Promise.allSettled(attempts);
  asker.signal.throwIfAborted();
  if (answer !== undefined) return answer;
  const errors = outcomes.flatMap((one): unknown[] =>
    one.status === "rejected" ? [one.reason] : []
  );
  return {
    reasons: errors.map((error) => {
      if (error instanceof Failure) return error.message;
      throw error;
    }),
  };
}

/** Settles once its link is closed. */
async function ask(
  worker: RememberedWorker,
  filters: Filters,
  { self, memory: { membership }, signal }: DirectAsker,
): Promise<WorkerList> {
  const id = newLinkId();
  const failure = (reason: string) =>
    new Failure("worker_lost", `${workerName(worker.peer_id)}: ${reason}`);
  const path = await callPort(worker, id, signal);
  if (path === undefined) throw failure(`no response on port ${worker.port}`);
  const closed = Promise.withResolvers<string>();
  let list: WorkerList | undefined;
  const link: PeerLink = new PeerLink(path, {
    id,
    role: "offerer",
    iceServers: [],
    self,
    expectedPeerId: worker.peer_id,
    allowanceAt,
    timers: systemTimers,
    handlers: {
      signal: () => {},
      opened: () => {
        // The worker may have been off when a member was removed.
        const removals = [...membership.removals];
        if (removals.length > 0) sendToPeer(link, { type: "members_removed", removals });
        sendToPeer(link, { type: "query_workers", request_id: newRequestId(), filters });
      },
      message: (text) => {
        const decoded = readFromWorker(text);
        if (decoded.is !== "message") return;
        if (decoded.message.type === "members_removed") membership.learn(decoded.message.removals);
        if (decoded.message.type === "link_pause" && link.hello !== undefined) {
          allowanceAt(link.hello, self)?.pause(decoded.message.duration_ms);
        }
        if (decoded.message.type !== "worker_list") return;
        list = decoded.message.list;
        link.close("The request is complete");
      },
      data: () => {},
      closed: closed.resolve,
    },
  });
  const abort = () => link.close("The connection is no longer needed");
  const cancel = systemTimers.set(ANSWER_MS, () => link.close("The worker did not answer"));
  signal.addEventListener("abort", abort, { once: true });
  if (signal.aborted) abort();
  const reason = await closed.promise;
  signal.removeEventListener("abort", abort);
  cancel();
  if (list === undefined) throw failure(reason);
  return list;
}
