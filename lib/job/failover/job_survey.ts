/** Where a job stands in its room, from what the workers claim. Decides nothing. */

import type { PeerId } from "../../base/id.ts";
import {
  type ClaimKey,
  claimsAbout,
  type RunClaim,
  type RunRef,
  tagOf,
} from "../../protocol/job/run_claim.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";

/** A worker of the room. One that has left is not alive. */
export type SeenWorker = Pick<WorkerView, "peer_id" | "alive" | "status" | "metadata">;

/** Where a job stands. */
export interface JobSurvey {
  /** The newest run that is known. */
  readonly run: RunRef;
  /** Its worker, if that is alive. */
  readonly worker: SeenWorker | undefined;
  /** What its worker last said of it, alive or not. */
  readonly claim: RunClaim | undefined;
  /** The workers that could restart the job from a copy. The first is the one to do it. */
  readonly holders: readonly PeerId[];
  /** Whether its owner wants no run of it any more. */
  readonly isClosed: boolean;
}

/** Whether `one` replaces `other`. Two sides of a partition may draw one number: then the tag decides. */
export function isNewerRun(one: RunRef, other: RunRef): boolean {
  return one.number === other.number ? one.tag < other.tag : one.number > other.number;
}

/** Whether a worker is there, and not about to leave. */
export function isStaying({ alive, status }: SeenWorker): boolean {
  return alive && status !== "draining";
}

/**
 * Surveys a job. Only the living tell of newer runs: one that died without a trace must not end the only
 * one that is left.
 *
 * @param known The newest run that the caller knew before.
 */
export function surveyJob(workers: readonly SeenWorker[], key: ClaimKey, known: RunRef): JobSurvey {
  const said = workers.flatMap((by) => claimsAbout(key, by).map((claim) => ({ by, claim })));
  const run = said.reduce(
    (newest, { by, claim }) => by.alive && isNewerRun(claim.run, newest) ? claim.run : newest,
    known,
  );
  const worker = workers.find(({ peer_id }) => tagOf(peer_id) === run.tag);
  const claim = said.find(({ by, claim }) =>
    by === worker && claim.state !== "kept" && claim.state !== "moved" &&
    claim.run.number === run.number
  )?.claim;
  // The appointed keeper has the newest checkpoint.
  const rank = (holder: PeerId) => Number(tagOf(holder) !== claim?.keeper);
  const holders = said.filter(({ by, claim }) => claim.state === "kept" && isStaying(by))
    .map(({ by }) => by.peer_id).toSorted().toSorted((one, other) => rank(one) - rank(other));
  const isClosed = said.some(({ claim }) => claim.state === "closed");
  return { run, worker: worker?.alive === true ? worker : undefined, claim, holders, isClosed };
}

/** Whether the newest run is lost or out of reach, so that its worker cannot be asked to end it. */
export function isBetweenRuns({ worker, claim, holders }: JobSurvey): boolean {
  if (worker === undefined) return true;
  return claim === undefined ? holders.length > 0 : claim.state === "lost";
}
