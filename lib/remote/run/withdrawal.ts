/** Removes a job from the queue, from any command of its owner. */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { addMs, SECOND_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { delay } from "../../os/pause.ts";
import { jobAccess } from "../../protocol/member/job_access.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { ownerOf } from "../../protocol/worker/queue_message.ts";
import { type LinkedOptions, LinkedSession } from "../room/linked_session.ts";
import type { WorkerClient } from "../room/worker_client.ts";
import { withWorker } from "../room/worker_request.ts";
import { holderOf, waitingJob } from "./queue_status.ts";

/** Timeout for a worker to record the removal. */
const WRITTEN_MS = 5 * SECOND_MS;
const POLL_EVERY_MS = 100;

/**
 * Removes `jobId` from the queue. Returns the worker that recorded the removal, or `undefined` if
 * the job is not queued or this client has no access to it.
 *
 * @throws {Failure} If no worker is reachable.
 * @throws The signal's reason, if it is aborted.
 */
export async function withdrawJob(
  jobId: JobId,
  options: LinkedOptions,
): Promise<PeerId | undefined> {
  await using linked = await LinkedSession.open(options);
  const { session } = linked;
  const { list } = await session.discover({});
  const request = waitingJob(list, jobId);
  const self = { client_id: session.peerId, pass: session.membership.pass };
  const isOurs = request !== undefined && jobAccess(ownerOf(request), self) !== "none";
  if (!isOurs || holderOf(list, jobId) !== undefined) return undefined;
  const reasons: string[] = [];
  for (const worker of liveWorkerIds(list)) {
    try {
      await withWorker(worker, linked, options, (link) => withdrawAt(link, jobId, options.signal));
      return worker;
    } catch (error) {
      if (!(error instanceof Failure) || error.kind !== "worker_lost") throw error;
      reasons.push(error.message);
    }
  }
  const reason = reasons.join("; ") || "no worker is responding";
  throw new Failure("no_worker", `Cannot remove ${jobId} from the queue: ${reason}`);
}

async function withdrawAt(link: WorkerClient, jobId: JobId, signal: AbortSignal): Promise<void> {
  link.say({ type: "queue_leave", job_id: jobId });
  const until = addMs(systemClock.now(), WRITTEN_MS);
  while (waitingJob(await link.discover({}), jobId) !== undefined) {
    if (systemClock.now() > until) {
      throw new Failure(
        "worker_lost",
        `Timed out waiting for ${link.worker} to remove ${jobId} from the queue`,
      );
    }
    await delay(POLL_EVERY_MS, signal);
  }
}

function liveWorkerIds({ workers }: WorkerList): readonly PeerId[] {
  return workers.flatMap(({ alive, peer_id, status }) => alive && status !== "left" ? peer_id : []);
}
