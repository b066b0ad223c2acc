/** Keeps a list of a room's jobs up to date. */

import { Failure } from "../../base/failure.ts";
import { msBetween, SECOND_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { pause } from "../../os/pause.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { JobView } from "../view/task_view.ts";
import { JobListCache } from "./job_list_cache.ts";
import { type JobQuery, subscribeToListed } from "./job_listing.ts";

/** Interval between lists. */
const POLL_EVERY_MS = SECOND_MS;
/** Interval between full queries. Keepers push changes, but a link may have broken. */
const ASK_EVERY_MS = 60 * SECOND_MS;

/**
 * Yields the jobs once a second, until the room's signal is aborted.
 *
 * @param tell Receives a note when the list becomes stale, and when it is current again.
 * @throws {Failure} If the room is unreachable at first, or no longer admits this member.
 */
export async function* watchedJobs(
  context: JobContext,
  query: JobQuery,
  tell: (note: string) => void,
): AsyncGenerator<JobView[], void> {
  const { signal } = context.options;
  await subscribeToListed(context, query);
  using cache = new JobListCache(context, query);
  yield await cache.list();
  const { keeper } = context;
  let asked = { workers: livingWorkers(keeper.list), at: systemClock.now() };
  let isStale = false;
  for (await pause(POLL_EVERY_MS, signal); !signal.aborted; await pause(POLL_EVERY_MS, signal)) {
    try {
      const workers = livingWorkers(await keeper.look());
      if (workers !== asked.workers || msBetween(asked.at, systemClock.now()) >= ASK_EVERY_MS) {
        await subscribeToListed(context, query);
        asked = { workers, at: systemClock.now() };
      }
      if (isStale) tell("The list is up to date again");
      isStale = false;
    } catch (error) {
      if (!(error instanceof Failure) || keeper.session.refusal !== undefined) throw error;
      if (!isStale) tell(`The list may be out of date: ${error.message}`);
      isStale = true;
    }
    yield await cache.list();
  }
}

function livingWorkers({ workers }: WorkerList): string {
  return workers.filter(({ alive }) => alive).map(({ peer_id }) => peer_id).toSorted().join();
}
