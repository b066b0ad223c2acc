/** Finds where a job has gone whose worker its owner has lost, and restarts it if no keeper does. */

import { statSync } from "node:fs";
import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { isNewerRun } from "../../job/failover/job_survey.ts";
import { Standby } from "../../job/failover/standby.ts";
import { isCapable } from "../../protocol/worker/capability.ts";
import { systemClock } from "../../runtime/system/clock.ts";
import type { SubmissionEvent } from "../job/event.ts";
import type { AttachOptions } from "../job/job_attachment.ts";
import type { JobRecord } from "../job/job_records.ts";
import { delay } from "../room/delay.ts";
import { LinkedSession } from "../room/linked_session.ts";
import { CopyLink, type WorkerReach } from "./copy_link.ts";
import type { JobCopy } from "./job_copy.ts";
import { type OwnedJob, runOf } from "./owned_job.ts";
import { canRestart, restartJob } from "./restart.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import type { Discovery, Session } from "../room/session.ts";

const LOOK_EVERY_MS = SECOND_MS;
const SERVER_PATIENCE_MS = 60 * SECOND_MS;
/** For a new keeper's claim to reach the room. Lower: the laptop may start over although a worker has checkpoints. */
const CLAIMS_SETTLE_MS = 3 * SECOND_MS;
/** Looks for which the room may still list a run that its worker has told us is lost. */
const STALE_LOOKS_MAX = 30;

/** How the owner lost sight of a run. */
export interface LostRun {
  readonly record: JobRecord;
  readonly failure: Failure;
  /** How long its worker has been looked for already. */
  readonly soughtMs: number;
}

/**
 * Resolves when the job's record names a run that can be followed.
 *
 * @throws {Failure} `lost.failure`, where the job has not moved and will not; or why it cannot be restarted.
 * @throws The signal's reason, where it is aborted.
 */
export async function relocate(
  job: OwnedJob,
  lost: LostRun,
  options: AttachOptions,
): Promise<void> {
  const { record, failure, soughtMs } = lost;
  const { copy } = job;
  await using linked = await LinkedSession.open(options);
  const reach = { session: linked.session, backend: linked.backend, options };
  const isLost = record.standing === "lost";
  const grace_ms = isLost ? 0 : Math.max(CLAIMS_SETTLE_MS, copy.mandate.grace_ms - soughtMs);
  const memory = { run: runOf(record), is_done: false };
  const standby = new Standby({ self: undefined, mandate: { ...copy.mandate, grace_ms }, memory });
  standby.want();
  copy.recall(record.heard.epochs);
  let told: { keeper: PeerId | undefined } | undefined;
  let staleLooks = 0;
  for (;; await delay(LOOK_EVERY_MS, options.signal)) {
    const found = await discoverPatiently(linked.session, options.signal);
    const list = failure.kind === "worker_lost" ? listAfterLoss(found, record.worker) : found.list;
    const { movedTo, run, worker, isClosed } = job.survey(list.workers, record);
    if (movedTo !== undefined) return void job.move(record, run.number, movedTo);
    const isReplaced = isNewerRun(run, runOf(record));
    if (!isLost && !isReplaced && failure.kind !== "worker_lost") throw failure;
    // An older worker claims nothing: for all we know it has the job.
    if (!isLost && worker !== undefined && !isCapable(worker.metadata, "copies")) throw failure;
    if (isClosed || !await copy.reload()) {
      throw new Failure(
        "job_cancelled",
        "Another command has already cancelled the job or downloaded its results",
      );
    }
    const action = standby.step(list.workers, systemClock.now());
    if (action.type === "drop") throw failure;
    if (action.type === "copy") {
      // The room has not heard yet what we have.
      if (isLost && ++staleLooks < STALE_LOOKS_MAX) continue;
      // The worker is back; or it never left, and only we cannot reach it.
      if (told !== undefined) return;
      throw failure;
    }
    if (!canRestart(copy, list)) throw stranded(failure, copy);
    const keeper = action.type === "defer" ? action.to : undefined;
    if (told === undefined || told.keeper !== keeper) {
      options.watch({ type: "moving", from: record.worker, keeper });
      told = { keeper };
      if (keeper !== undefined) await urge(keeper, copy.mandate.job_id, reach, options);
    }
    if (action.type !== "restart") continue;
    requireInputs(copy, failure);
    // The new run is followed from its first word.
    const watch = (event: SubmissionEvent) => event.type === "started" || options.watch(event);
    const next = await restartJob(copy, action, { ...reach, options: { ...options, watch } });
    job.move(record, action.number, next);
    return;
  }
}

/**
 * Tells a keeper what the owner wants of a job.
 *
 * @throws {Error} Where it cannot be reached, or keeps no such job.
 */
export async function tellKeeper(
  keeper: PeerId,
  wish: { readonly job_id: JobId; readonly wish: "cancel" | "restart" },
  reach: WorkerReach,
): Promise<void> {
  await using link = await CopyLink.open(keeper, reach);
  await link.ask({ type: "copy_wish", ...wish }, "copy_done");
}

/** A keeper that does not answer is probably gone too, which the next looks at the room will show. */
async function urge(
  keeper: PeerId,
  job_id: JobId,
  reach: WorkerReach,
  { log, signal }: AttachOptions,
): Promise<void> {
  try {
    await tellKeeper(keeper, { job_id, wish: "restart" }, reach);
  } catch (error) {
    signal.throwIfAborted();
    log.write("warning", `The job's backup worker is not responding: ${String(error)}`, { job_id });
  }
}

/**
 * The room for a client that has lost `worker`. Only an admin's word counts against that: the server lists a
 * machine for another minute after it has lost power.
 */
export function listAfterLoss({ list, via }: Discovery, worker: PeerId): WorkerList {
  if (via === "admin") return list;
  return { ...list, workers: list.workers.filter(({ peer_id }) => peer_id !== worker) };
}

/** The wait for a free worker may take hours, and must outlast a restart of the server. */
export async function discoverPatiently(session: Session, signal: AbortSignal): Promise<Discovery> {
  const until = systemClock.now() + SERVER_PATIENCE_MS;
  for (;; await delay(LOOK_EVERY_MS, signal)) {
    try {
      return await session.discover({});
    } catch (error) {
      const isDown = error instanceof Failure && error.kind === "server_unreachable";
      if (!isDown || systemClock.now() >= until) throw error;
    }
  }
}

function stranded(cause: Failure, { mandate }: JobCopy): Failure {
  const what = cause.message.replace(/\. Submit the job again\.$/, "");
  const next = `When one is available, run \`sleap-rtc follow ${mandate.job_id}\` to resume it.`;
  return new Failure(cause.kind, `${what}. No other worker can run the job. ${next}`, { cause });
}

function requireInputs({ files: { manifest, pathOf } }: JobCopy, cause: Failure): void {
  for (const [index, { bytes }] of manifest.files.entries()) {
    if (statSync(pathOf(index), { throwIfNoEntry: false })?.size === bytes) continue;
    const why = `the job cannot restart because ${pathOf(index)} has changed or is missing`;
    throw new Failure("job_failed", `The worker disconnected, and ${why}. Submit the job again.`, {
      cause,
    });
  }
}
