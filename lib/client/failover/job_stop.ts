/** Stops a job that may be between two runs. Only a trainer turns checkpoints into results, so it waits for one. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { isBetweenRuns } from "../../job/failover/job_survey.ts";
import { runIdOf, runNumberOf } from "../../protocol/job/run.ts";
import { systemClock } from "../../runtime/system/clock.ts";
import { type AttachOptions, endJob } from "../job/job_attachment.ts";
import type { JobRecord } from "../job/job_records.ts";
import { holderOf, waitingJob } from "../job/queue_status.ts";
import { delay } from "../room/delay.ts";
import { LinkedSession } from "../room/linked_session.ts";
import { CopyLink, type WorkerReach } from "./copy_link.ts";
import { OwnedJob } from "./owned_job.ts";
import { discoverPatiently } from "./relocation.ts";

const LOOK_EVERY_MS = SECOND_MS;
/** After the grace time, for the next run to show up in the queue or on a worker. */
const RESTART_MS = MINUTE_MS;

/**
 * Stops the job's newest run, or else the next one. Restarts nothing itself: `train` may be doing that.
 *
 * @param waits Called once, if it has to wait for the next run.
 * @throws {Failure} As {@linkcode endJob}, and where nobody restarts the job.
 * @throws The signal's reason, where it is aborted; a run that was not asked to stop yet goes on.
 */
export async function stopMovingJob(
  jobId: JobId,
  options: AttachOptions,
  waits: () => void,
): ReturnType<typeof endJob> {
  const job = await OwnedJob.load(jobId, options.records);
  let record = await options.records.find(jobId);
  if (job === undefined || record?.room_id !== options.room.roomId) {
    return await endJob(record?.job_id ?? jobId, "stop", options);
  }
  const { mandate, facts: { spec: { kind } } } = job.copy;
  await using linked = await LinkedSession.open(options);
  const reach = { session: linked.session, backend: linked.backend, options };
  let deadline: number | undefined;
  for (;; await delay(LOOK_EVERY_MS, options.signal)) {
    const { list } = await discoverPatiently(linked.session, options.signal);
    const survey = job.survey(list.workers, record);
    if (survey.movedTo !== undefined) record = job.move(record, survey.run.number, survey.movedTo);
    let why = `${jobId} has lost its worker`;
    try {
      if (!isBetweenRuns(survey)) {
        if (kind === "train") await resumed(record, reach);
        return await endJob(record.job_id, "stop", options);
      }
    } catch (error) {
      // The room lists a dead worker for a while.
      if (!(error instanceof Failure) || error.kind !== "worker_lost") throw error;
      why = error.message;
    }
    options.signal.throwIfAborted();
    if (survey.isClosed || !await job.copy.reload()) {
      throw new Failure(
        "job_cancelled",
        "Another command has already cancelled the job or downloaded its results",
      );
    }
    if (survey.claim?.state === "done" || survey.claim?.state === "ended") {
      throw new Failure(
        "job_refused",
        `The job has already ended. Run \`sleap-rtc follow ${jobId}\` to see the result.`,
      );
    }
    const cancel = `To cancel it, run \`sleap-rtc cancel ${jobId}\`.`;
    if (kind !== "train") {
      throw new Failure("worker_lost", `${why}, and there are no results to keep. ${cancel}`);
    }
    if (deadline === undefined) waits();
    const nextId = runIdOf(mandate, survey.run.number + 1);
    if (deadline === undefined || waitingJob(list, nextId) || holderOf(list, nextId)) {
      deadline = systemClock.now() + mandate.grace_ms + RESTART_MS;
    } else if (systemClock.now() > deadline) {
      const follow = `To restart it, run \`sleap-rtc follow ${jobId}\`.`;
      throw new Failure("worker_lost", `${why} and has not restarted. ${follow} ${cancel}`);
    }
  }
}

/** Waits until a later run has trained an epoch of its own: stopped sooner, it may leave no model. */
async function resumed({ job_id, worker }: JobRecord, reach: WorkerReach): Promise<void> {
  if (runNumberOf(job_id) === 1) return;
  await using link = await CopyLink.open(worker, reach);
  const { spec } = await link.ask({ type: "copy_watch", job_id }, "copy_order");
  const restored = spec.run?.resumed?.epochs ?? 0;
  while (link.progress?.is_over !== true && (link.progress?.epochs ?? 0) <= restored) {
    await link.answers.next("copy_progress");
  }
}
