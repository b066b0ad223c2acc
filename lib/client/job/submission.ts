/**
 * Takes one job from a laptop to a worker and back: chooses a worker, reserves it, sends the
 * package, watches the job and brings the results home. A watcher is told of every step.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { Failure } from "../../base/failure.ts";
import { SECOND_MS } from "../../base/time.ts";
import { JobState, NOTHING_HEARD } from "../../job/client/job_state.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { selectBackend } from "../../rtc/webrtc/backend.ts";
import { guardAgainstStrayFailures } from "../../rtc/webrtc/guard.ts";
import type { IceServer, LinkBackend } from "../../rtc/link/link.ts";
import { newJobId } from "../../runtime/system/chance.ts";
import type { RoomAccess, RtcChoice } from "../../runtime/config/config.ts";
import type { PeerIdentity } from "../../runtime/config/credentials.ts";
import { systemClock } from "../../runtime/system/clock.ts";
import { EligibilityCheck, type EligibilityOptions } from "./eligibility_check.ts";
import type { SubmissionEvent } from "./event.ts";
import { followToEnd, type JobResult } from "./following.ts";
import type { JobRecords } from "./job_records.ts";
import { serversOf } from "./queue_status.ts";
import { QueuePlace } from "./queue_place.ts";
import { formerWorker, holdersFirst } from "./input_holders.ts";
import { refusalOfAll } from "./refusal.ts";
import { isRejection, type Rejection } from "./rejection.ts";
import { ResultFolder } from "./result_folder.ts";
import { Session } from "../room/session.ts";
import {
  type AddressedRequest,
  addressedRequest,
  inputFiles,
  type JobRequest,
  packagePlace,
  requestDigest,
  wishOf,
} from "./job_request.ts";
import { InputReading } from "./input_reading.ts";
import { delay } from "../room/delay.ts";
import { chooseWorkers, needsOf, requireQueueFor } from "./worker_choice.ts";

/** A room whose admin has just died needs so long to answer again. */
const DISCOVER_AGAIN_MS = SECOND_MS;
/** Between two attempts at a worker that is held for us and could not be reached. */
const TURN_AGAIN_MS = SECOND_MS;

/** With what, and for whom. */
export interface SubmissionOptions {
  readonly room: RoomAccess;
  readonly identity: PeerIdentity;
  readonly rtc: RtcChoice;
  readonly iceServers: readonly IceServer[];
  /** Where it is remembered which worker has the job. */
  readonly records: JobRecords;
  readonly log: Log;
  readonly signal: AbortSignal;
  watch(event: SubmissionEvent): void;
}

/**
 * Submits a job, and follows it to its end.
 *
 * @throws {Failure} Where it did not come to whole results; the kind says why.
 * @throws The signal's reason, where it was aborted.
 */
export async function submitJob(
  request: JobRequest,
  options: SubmissionOptions,
): Promise<JobResult> {
  using _guard = guardAgainstStrayFailures(options.log);
  await using reading = new InputReading(request, { ...options, clock: systemClock });
  const jobId = newJobId();
  const session = await Session.open(options);
  try {
    const addressed = await addressedRequest(request, session, options.signal);
    const candidates = await findWorkers(session, addressed, options.signal);
    // Before anything is sent: a job whose results cannot be kept is not worth its hours.
    const folder = await ResultFolder.prepare(request.outputFolder, jobId, request.layout);
    const backend = await selectBackend(options.rtc, options.log);
    try {
      const submission = { session, backend, request: addressed, options, jobId, folder };
      return await submitTo(candidates, await reading.manifest, submission);
    } finally {
      await backend.dispose();
    }
  } finally {
    await session.close();
  }
}

interface Submission {
  readonly session: Session;
  readonly backend: LinkBackend;
  readonly request: AddressedRequest;
  readonly options: SubmissionOptions;
  readonly jobId: JobId;
  readonly folder: ResultFolder;
}

/** One after the other: somebody else may have been faster at the best one, or it is gone by now. */
async function submitTo(
  candidates: readonly WorkerView[],
  inputs: Manifest,
  submission: Submission,
): Promise<JobResult> {
  const rejections: Rejection[] = [];
  const eligibility = eligibilityOf(inputs, submission);
  // Where all is to be sent in any case, it does not matter who has some of it.
  const inOrder = submission.request.isFresh === true ? candidates : await holdersFirst(
    candidates,
    questionOf(inputs, submission),
    await formerWorker(submission.request, submission.options),
  );
  for (const worker of inOrder) {
    submission.options.watch({ type: "worker_chosen", worker, available: candidates.length });
    const result = await runOn(worker.peer_id, inputs, submission);
    if (!isRejection(result)) return result;
    rejections.push(result);
    if (!result.mayPass) eligibility.refused(worker, result.failure);
  }
  if (submission.request.mayWait === true) {
    return await submitInTurn(inputs, submission, eligibility);
  }
  throw refusalOfAll(rejections.map(({ failure }) => failure));
}

/**
 * Waits in the queue, and runs the job on the worker whose turn it is for.
 *
 * @param eligibility What workers have said to the job so far.
 */
async function submitInTurn(
  inputs: Manifest,
  submission: Submission,
  eligibility: EligibilityCheck,
): Promise<JobResult> {
  const { backend, jobId, options, session } = submission;
  const { signal, watch } = options;
  const { workers } = (await session.discover({})).list;
  requireQueueFor(workers, submission.request.spec.gpus);
  // Before it waits for hours: somebody must find its files.
  const needs = await eligibility.needs(workers);
  await using leave = new AsyncDisposableStack();
  const place = leave.use(
    await QueuePlace.open(backend, {
      ...options,
      jobId,
      needs,
      tell: (queueStatus) => watch({ type: "waiting", jobId, queueStatus }),
    }),
  );
  for (;;) {
    const worker = await place.turn((workers) => eligibility.isWorthAsking(workers));
    if (worker !== undefined) {
      // Held for this job: the others are busy, or it would not have waited.
      watch({ type: "worker_chosen", worker, available: 1 });
      // Once the job runs, it waits no more; until then the place is ours.
      const result = await runOn(worker.peer_id, inputs, submission, () => leave.disposeAsync());
      if (!isRejection(result)) return result;
      if (!result.mayPass) eligibility.refused(worker, result.failure);
      await delay(TURN_AGAIN_MS, signal);
    }
    place.change(await eligibility.needs(place.workers));
  }
}

function eligibilityOf(inputs: Manifest, submission: Submission): EligibilityCheck {
  return new EligibilityCheck(
    questionOf(inputs, submission),
    needsOf(wishOf(submission.request)),
  );
}

/** What workers are asked that are to hold nothing yet. */
function questionOf(
  inputs: Manifest,
  { session, backend, options, request: { spec } }: Submission,
): EligibilityOptions {
  return { session, backend, options, spec, inputs };
}

/** Runs the job on `worker`; gives the rejection where it cannot be reached or does not take it. */
async function runOn(
  worker: PeerId,
  inputs: Manifest,
  submission: Submission,
  settled?: () => Promise<void>,
): Promise<JobResult | Rejection> {
  const { request, jobId, folder, options } = submission;
  const { spec, reattachMs } = request;
  const files = inputFiles(request);
  return await followToEnd(worker, {
    ...submission,
    aim: { type: "run", spec, inputs, minGpuMemoryMb: request.minGpuMemoryMb },
    state: new JobState(),
    reattachMs,
    files: {
      manifest: inputs,
      pathOf: (index) => files[index]?.local ?? request.packagePath,
      isFresh: request.isFresh ?? false,
    },
    ...(settled === undefined ? {} : { settled }),
    record: {
      version: 1,
      job_id: jobId,
      room_id: options.room.roomId,
      worker,
      run_name: spec.run_name,
      package: packagePlace(request),
      output_folder: folder.path,
      ...(request.layout === undefined ? {} : { layout: request.layout }),
      request_sha256: requestDigest(request, inputs),
      started_at_ms: systemClock.wallMs(),
      standing: "running",
      heard: NOTHING_HEARD,
    },
    records: options.records,
    log: options.log,
  });
}

/**
 * The workers to ask, best first; none where the job is to wait. Asked twice: right after an admin's
 * death the first answer is old.
 */
async function findWorkers(
  session: Session,
  request: AddressedRequest,
  signal: AbortSignal,
): Promise<readonly WorkerView[]> {
  const wish = wishOf(request);
  const first = chooseWorkers((await session.discover({})).list.workers, wish);
  if (first.candidates.length > 0) return first.candidates;
  await delay(DISCOVER_AGAIN_MS, signal);
  const { list } = await session.discover({});
  const second = chooseWorkers(list.workers, wish);
  if (second.candidates.length > 0) return second.candidates;
  if (request.mayWait === true && serversOf(list, needsOf(wish)).length > 0) return [];
  throw new Failure(
    "no_worker",
    `Expected a worker that is free and fits, got none: ${
      second.objections.join("; ")
    }; see \`sleap-rtc discover\``,
  );
}
