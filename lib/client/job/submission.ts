/**
 * Takes one job from a laptop to a worker and back: chooses a worker, reserves it, sends the
 * package, watches the job and brings the results home. A watcher is told of every step.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { JobState, NOTHING_HEARD } from "../../job/client/job_state.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { selectBackend } from "../../rtc/webrtc/backend.ts";
import { guardAgainstStrayFailures } from "../../rtc/webrtc/guard.ts";
import type { IceServer, LinkBackend } from "../../rtc/link/link.ts";
import { newJobId } from "../../runtime/system/chance.ts";
import type { RoomAccess, RtcChoice } from "../../runtime/config/config.ts";
import type { PeerIdentity } from "../../runtime/config/credentials.ts";
import { systemClock } from "../../runtime/system/clock.ts";
import type { SubmissionEvent } from "./event.ts";
import { followToEnd, type JobResult } from "./following.ts";
import type { JobRecords } from "./job_records.ts";
import { formerWorker } from "./input_holders.ts";
import type { Rejection } from "./rejection.ts";
import type { RequestFacts } from "./provenance.ts";
import { describeRequest } from "./request_facts.ts";
import { ResultFolder } from "./result_folder.ts";
import { Session } from "../room/session.ts";
import {
  type AddressedRequest,
  addressedRequest,
  inputFiles,
  type JobRequest,
  packagePlace,
  requestDigest,
} from "./job_request.ts";
import { InputReading } from "./input_reading.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { findWorkers, placeJob } from "./placement.ts";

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
  /** Gives the specification that is sent, where that is not the request's own. */
  specFor?(submission: PreparedSubmission): Promise<JobSpec>;
}

/** A job whose inputs have been read. */
export interface PreparedSubmission {
  readonly session: Session;
  readonly request: AddressedRequest;
  readonly jobId: JobId;
  readonly inputs: Manifest;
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
      const inputs = await reading.manifest;
      const prepared = { session, request: addressed, jobId, inputs };
      const spec = await options.specFor?.(prepared) ?? request.spec;
      const former = await formerWorker(request, options);
      const facts = await describeRequest(request, inputs);
      const submission = { ...prepared, facts, spec, former, backend, options, folder };
      return await placeJob<JobResult>(candidates, inputs, {
        ...submission,
        request: { ...addressed, spec },
        runOn: (worker, settled) => runOn(worker, submission, settled),
      });
    } finally {
      await backend.dispose();
    }
  } finally {
    await session.close();
  }
}

interface Submission extends PreparedSubmission {
  readonly spec: JobSpec;
  readonly facts: RequestFacts;
  readonly former: PeerId | undefined;
  readonly backend: LinkBackend;
  readonly options: SubmissionOptions;
  readonly folder: ResultFolder;
}

/** Runs the job on `worker`; gives the rejection where it cannot be reached or does not take it. */
async function runOn(
  worker: PeerId,
  submission: Submission,
  settled?: () => Promise<void>,
): Promise<JobResult | Rejection> {
  const { request, jobId, folder, options, inputs, spec } = submission;
  const { reattachMs } = request;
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
      hint: submission.former,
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
      request_facts: submission.facts,
      started_at_ms: systemClock.wallMs(),
      standing: "running",
      heard: NOTHING_HEARD,
    },
    records: options.records,
    log: options.log,
  });
}
