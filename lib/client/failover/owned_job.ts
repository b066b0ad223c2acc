/** A job that may move, as its owner's machine knows it: its copy there, and the record of its newest run. */

import { join, resolve } from "node:path";
import type { JobId, PeerId } from "../../base/id.ts";
import { NOTHING_HEARD } from "../../job/client/job_state.ts";
import { isNewerRun, type JobSurvey, surveyJob } from "../../job/failover/job_survey.ts";
import { signMandate } from "../../protocol/job/mandate.ts";
import { jobOfRunId, runIdOf, runNumberOf } from "../../protocol/job/run.ts";
import { type RunRef, tagOf } from "../../protocol/job/run_claim.ts";
import { seatsOf } from "../../protocol/worker/pool.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { JobRecord, JobRecords } from "../job/job_records.ts";
import { inputFiles, wishOf } from "../job/job_request.ts";
import type { PreparedSubmission, SubmissionOptions } from "../job/submission.ts";
import { JobCopy } from "./job_copy.ts";

/** A job of this installation. */
export class OwnedJob {
  readonly copy: JobCopy;
  readonly #records: JobRecords;

  private constructor(copy: JobCopy, records: JobRecords) {
    this.copy = copy;
    this.#records = records;
  }

  /**
   * Signs the mandate of a new job, and writes its copy down.
   *
   * @param graceMs How long its worker may be missing before it moves.
   * @throws {Error} Where the copy cannot be written.
   */
  static async create(
    { jobId, request, inputs, session: { peerId, membership } }: PreparedSubmission,
    graceMs: number,
    { identity, records }: Pick<SubmissionOptions, "identity" | "records">,
  ): Promise<OwnedJob> {
    const { spec, priority, minGpuMemoryMb: min_gpu_memory_mb = 0 } = request;
    const { pass } = membership;
    const owner = { client_id: peerId, public_key: identity.publicKey, ...(pass && { pass }) };
    const terms = { job_id: jobId, ...owner, grace_ms: graceMs };
    const mandate = signMandate(terms, { spec, inputs }, { machine: identity, invite: membership });
    const copy = new JobCopy(join(records.copiesFolder, jobId), {
      spec: {
        ...spec,
        run: { number: 1, mandate, min_gpu_memory_mb, ...(priority && { priority }) },
      },
      inputs,
      duration_ms: wishOf(request).durationMs,
      local_paths: inputFiles(request).map(({ local }) => resolve(local)),
    });
    await copy.save();
    return new OwnedJob(copy, records);
  }

  /**
   * The job of that id, or of that run; `undefined` where it cannot move, or is over.
   *
   * @throws {Error} Where its copy cannot be read.
   */
  static async load(jobId: JobId, records: JobRecords): Promise<OwnedJob | undefined> {
    const copy = await JobCopy.load(join(records.copiesFolder, jobOfRunId(jobId)));
    return copy && new OwnedJob(copy, records);
  }

  /** The record of its newest known run; `undefined` where it has not started. */
  record(): Promise<JobRecord | undefined> {
    return this.#records.find(this.copy.mandate.job_id);
  }

  /** Where it stands in a room of `workers`, and whether a living one has a newer run than `record` knows. */
  survey(workers: readonly WorkerView[], record: JobRecord): JobSurvey & { movedTo?: PeerId } {
    const survey = surveyJob(workers, this.copy.mandate, runOf(record));
    const { run, worker, claim } = survey;
    if (!isNewerRun(run, runOf(record))) return survey;
    // A pool answers for those of its workers that have left.
    const movedTo = worker === undefined
      ? workers.flatMap(seatsOf).find((seat) => tagOf(seat) === run.tag)
      : claim && worker.peer_id;
    return movedTo === undefined ? survey : { ...survey, movedTo };
  }

  /** Remembers that the run of that number, on `worker`, is the one that counts now. Gives its record. */
  move({ home: _home, ...record }: JobRecord, number: number, worker: PeerId): JobRecord {
    const job_id = runIdOf(this.copy.mandate, number);
    const moved = { ...record, job_id, worker, standing: "running", heard: NOTHING_HEARD } as const;
    this.#records.save(moved);
    return moved;
  }
}

/** The run that `record` is of. */
export function runOf({ job_id, worker }: JobRecord): RunRef {
  return { number: runNumberOf(job_id), tag: tagOf(worker) };
}
