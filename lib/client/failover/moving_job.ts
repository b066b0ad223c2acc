/** What commands do with a job, wherever it has moved: send it, follow it, end it, fetch its results. */

import { keepingTrainedModel } from "../job/trained_model.ts";
import type { JobId } from "../../base/id.ts";
import { isBetweenRuns } from "../../job/failover/job_survey.ts";
import { runIdOf } from "../../protocol/job/run.ts";
import type { JobResult } from "../job/following.ts";
import {
  type AttachOptions,
  endJob,
  type FetchedResults,
  fetchResults,
  followJob,
  type FollowRequest,
} from "../job/job_attachment.ts";
import type { JobRequest } from "../job/job_request.ts";
import { type SubmissionOptions, submitJob } from "../job/submission.ts";
import { withdrawJob } from "../job/withdrawal.ts";
import { LinkedSession } from "../room/linked_session.ts";
import { Session } from "../room/session.ts";
import { Escort } from "./escort.ts";
import { OwnedJob } from "./owned_job.ts";
import { tellKeeper } from "./relocation.ts";
import type { JobEnding } from "../../job/slot/slot_input.ts";

/** As {@linkcode submitJob}; the job goes on elsewhere if the request allows that and its worker is lost. */
export function submitMovingJob(
  request: JobRequest,
  options: SubmissionOptions,
): Promise<JobResult> {
  return keepingTrainedModel(
    request,
    options,
    (watch) => submitEscorted(request, { ...options, watch }),
  );
}

function submitEscorted(request: JobRequest, options: SubmissionOptions): Promise<JobResult> {
  const { failoverMs } = request;
  if (failoverMs === undefined) return submitJob(request, options);
  const escort = new Escort({ ...request, isFromStart: false }, options);
  return escort.stay((escorted) =>
    submitJob(request, {
      ...escorted,
      async specFor(submission) {
        escort.job = await OwnedJob.create(submission, failoverMs, options);
        return escort.job.copy.facts.spec;
      },
    })
  );
}

/** As {@linkcode followJob}, from the job's newest run on. */
export async function followMovingJob(
  request: FollowRequest,
  options: AttachOptions,
): Promise<JobResult> {
  const { runId: jobId, job } = await locate(request.jobId, options);
  return await keepingTrainedModel({ ...request, jobId }, options, (watch) => {
    const escort = new Escort(request, { ...options, watch });
    escort.job = job;
    return escort.stay((escorted) => followJob({ ...request, jobId }, escorted));
  });
}

/** As {@linkcode fetchResults}, of the job's newest run. */
export async function fetchNewestResults(
  jobId: JobId,
  outputFolder: string,
  options: Parameters<typeof fetchResults>[2],
): Promise<FetchedResults> {
  const { runId, job, survey } = await locate(jobId, options);
  const fetched = await fetchResults(runId, outputFolder, options);
  if (survey?.claim?.state === "done") await job?.copy.remove();
  return fetched;
}

/** As {@linkcode endJob}, of the job's newest run. A job between two runs is cancelled at its keepers. */
export async function endMovingJob(
  jobId: JobId,
  how: JobEnding,
  options: AttachOptions,
): ReturnType<typeof endJob> {
  const { runId, job, record, survey } = await locate(jobId, options);
  if (how === "stop" || survey === undefined) return await endJob(runId, how, options);
  const { holders, run } = survey;
  let cancelledBy = holders[0];
  if (isBetweenRuns(survey)) {
    const { job_id } = job.copy.mandate;
    await using linked = await LinkedSession.open(options);
    const reach = { session: linked.session, backend: linked.backend, options };
    for (const keeper of holders) await tellKeeper(keeper, { job_id, wish: "cancel" }, reach);
    cancelledBy ??= await withdrawJob(runIdOf(job.copy.mandate, run.number + 1), linked, options);
    await job.copy.remove();
    if (cancelledBy !== undefined) {
      options.records.save({ ...record, standing: "cancelled" });
      return { worker: cancelledBy, ending: { type: "withdrawn" } };
    }
  }
  const ended = await endJob(runId, how, options);
  await job.copy.remove();
  return ended;
}

/** The newest run of a job that a living worker has, which its record names from now on. */
async function locate(jobId: JobId, options: AttachOptions) {
  const record = await options.records.find(jobId);
  const job = await OwnedJob.load(jobId, options.records);
  if (job === undefined || record?.room_id !== options.room.roomId) {
    return { runId: record?.job_id ?? jobId };
  }
  const session = await Session.open(options);
  const { list } = await session.discover({}).finally(() => session.close());
  const survey = job.survey(list.workers, record);
  if (survey.movedTo === undefined) return { runId: record.job_id, job, record, survey };
  job.move(record, survey.run.number, survey.movedTo);
  return { runId: runIdOf(job.copy.mandate, survey.run.number), job, record, survey };
}
