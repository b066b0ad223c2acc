/** Gets the worker list without the server, from the first remembered worker that answers. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { HelloSelf } from "../../net/link/hello.ts";
import { callPort } from "../../net/paths/direct_dial.ts";
import type { RememberedWorker } from "../../net/room/known_room.ts";
import type { RoomMemory } from "../../net/room/room_memory.ts";
import { delay } from "../../os/pause.ts";
import { newLinkId } from "../../os/random_ids.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import { QueryLink } from "./query_link.ts";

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
  port: RememberedWorker,
  filters: Filters,
  { self, memory: { membership }, signal }: DirectAsker,
): Promise<WorkerList> {
  const id = newLinkId();
  const worker = port.peer_id;
  const path = await callPort(port, id, signal);
  if (path === undefined) {
    throw new Failure("worker_lost", `${workerName(worker)}: no response on port ${port.port}`);
  }
  await using link = new QueryLink(path, { id, worker, self, membership });
  const answer = await link.ask({ type: "query_workers", filters }, { limitMs: ANSWER_MS, signal });
  if (answer instanceof Failure) throw answer;
  return answer.list;
}
