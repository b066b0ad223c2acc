/**
 * Runs or follows a job on a given worker until its results are downloaded, and keeps its record.
 */

import type { PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { systemClock } from "../../os/clock.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";
import { recordedOutcome, type RunSummary } from "../core/job_state.ts";
import type { TrainingOutcome } from "../../protocol/job/training_outcome.ts";
import { removeCompleted } from "../../results/completed_results.ts";
import { isUnfinishedPoses } from "../../sleap/runner/result_files.ts";
import { EarlierResults } from "./earlier_results.ts";
import type { SubmissionEvent } from "./event.ts";
import { downloadedResults, driveJob, type DrivenJob } from "./job_driver.ts";
import type { JobRecords } from "../../results/job_records.ts";
import type { RunNotes } from "../../results/task_notes.ts";
import { saveProvenance } from "../../results/provenance.ts";
import { RecordWriter } from "./record_writer.ts";
import { type RunRefusal, runRefusalBy } from "./run_refusal.ts";
import type { SavedResults } from "../../results/result_folder.ts";

/** A successful run and its saved results. */
export interface FinishedRun extends SavedResults, RunSummary {
  readonly jobId: RunNotes["job_id"];
  readonly worker: PeerId;
}

/** A job that is to be followed to its end. */
export interface FollowedJob extends DrivenJob {
  /** The initial record, saved once the worker has started the job. */
  readonly record: RunNotes;
  /** Absent if no record is to be kept. */
  readonly records: JobRecords | undefined;
  readonly log: Log;
  /** The worker that ran it, if another one serves its results. */
  readonly ranOn?: PeerId;
  /** That worker's entry in the room's list, which describes it if this computer never connects to it. */
  readonly ranOnEntry?: WorkerEntry | undefined;
  /** How the run ended, for a download that receives none of its events. */
  readonly knownOutcome?: TrainingOutcome | undefined;
}

/**
 * Follows a job on `worker` until its results are downloaded. Returns a refusal if the worker did
 * not take the job, so that another may be tried.
 *
 * @throws {Failure} If the job fails or is cancelled, or the worker is unreachable for too long.
 * @throws The signal's reason, if it is aborted. A running job continues.
 */
export async function followToEnd(
  worker: PeerId,
  job: FollowedJob,
): Promise<FinishedRun | RunRefusal> {
  const { jobId, log, options, record, records, state, ranOn = worker } = job;
  const recordWriter = new RecordWriter(records, state, { record, log });
  let isOurs = false;
  const watch = (event: SubmissionEvent) => {
    options.watch(event);
    if (isOurs) recordWriter.onEvent(systemClock.now());
  };
  try {
    const earlier = records && { earlier: new EarlierResults(records, record) };
    const end = await driveJob(worker, {
      ...job,
      options: { ...options, watch },
      settled: () => isOurs = true,
      ...earlier,
      greeted: (hello) =>
        recordWriter.greeted(worker === ranOn ? hello : job.ranOnEntry ?? hello, ranOn),
      received: async ({ home, results }) => {
        recordWriter.onDownloaded(results);
        const isShared = job.folder?.isShared ?? false;
        const save = job.folder?.saveRecord;
        const { trainerVersion, device, exportRevision, stageOutcomes } = state;
        const outcome = recordedOutcome(state) ?? job.knownOutcome;
        const run = {
          jobId,
          worker: ranOn,
          trainerVersion,
          device,
          exportRevision,
          stageOutcomes,
          outcome,
        };
        await saveProvenance({ ...run, ...home }, recordWriter.record, { isShared, save });
        const { completes } = recordWriter.record.request_facts ?? {};
        // A failed job that could save its poses has also taken over all earlier frames.
        const hasAllFrames = outcome === "completed" || outcome === "stopped_early" ||
          (outcome === "failed" && results.files.some(({ path }) => isUnfinishedPoses(path)));
        if (completes !== undefined && hasAllFrames) await removeCompleted(completes, home);
        await job.received?.({ home, results });
      },
    });
    if (end.type === "rejected") return runRefusalBy(worker, end.cause);
    return { jobId, worker, ...downloadedResults(end).home, ...state.outcome };
  } finally {
    if (isOurs) recordWriter.close();
  }
}
