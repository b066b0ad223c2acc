/**
 * Performs the file effects of `WorkerJobs`: manages job folders, receives inputs, sends results
 * and replays event logs.
 */

import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { isVerdict } from "../../files/core/job_record.ts";
import type { JobArchive } from "../../files/jobs/job_archive.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { describeFolder } from "../../files/transfer/file_digest.ts";
import { ReceiverDiskFault } from "../../files/transfer/file_sender.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import type { JobEffect } from "../core/jobs/job_effect.ts";
import type { JobInput } from "../core/jobs/job_input.ts";
import { refusalMessage } from "../core/slot/refusal.ts";
import { claimsOf, type ClientSessions } from "./client_sessions.ts";
import { EventReplays } from "./event_replays.ts";
import { HeldJobs } from "./held_jobs.ts";
import { answerPeek } from "./job_peek.ts";
import { requestModelStop } from "./model_stop.ts";
import type { StorageCleaner } from "./storage_cleaner.ts";

type Effect<Type extends JobEffect["type"]> = Extract<JobEffect, { type: Type }>;

/** The effects that involve files. */
export type FileEffect = Effect<
  | "discard"
  | "dismiss"
  | "list_results"
  | "look_up"
  | "note"
  | "end_replay"
  | "peek"
  | "prepare"
  | "receive"
  | "release"
  | "replay"
  | "send_results"
  | "stop_model"
  | "take_up"
>;

export interface JobStoreParts {
  readonly archive: JobArchive;
  readonly sessions: ClientSessions;
  readonly tasks: BackgroundTasks;
  readonly cleaner: StorageCleaner;
  readonly delivered: (jobId: JobId) => void;
  /** Called when a download has failed for a reason that may lie in the job's files. */
  readonly undelivered: (jobId: JobId) => void;
  /** Called when a job's inputs could not be written to disk. */
  readonly diskFailed: (jobId: JobId) => void;
}

export class JobStore {
  readonly #parts: JobStoreParts;
  readonly #dispatch: (input: JobInput) => void;
  readonly #held: HeldJobs;
  readonly #replays = new EventReplays();
  readonly #downloads = new Set<{ readonly jobId: JobId }>();

  constructor(parts: JobStoreParts, dispatch: (input: JobInput) => void) {
    this.#parts = parts;
    this.#dispatch = dispatch;
    this.#held = new HeldJobs(parts.archive, parts.tasks, () => parts.cleaner.relieveQuota(0));
  }

  /** Jobs that hold a slot or are being downloaded. */
  get busyJobs(): readonly JobId[] {
    return [...this.#held.jobIds, ...[...this.#downloads].map(({ jobId }) => jobId)];
  }

  folderOf(jobId: JobId): JobFolder {
    return this.#held.folderOf(jobId);
  }

  perform(effect: FileEffect): void {
    switch (effect.type) {
      case "prepare":
        return this.#held.prepare(effect, this.#parts.sessions.locks.released([effect.jobId]));
      case "take_up":
        return this.#held.takeUp(effect.jobId);
      case "receive":
        return this.#receive(effect);
      case "note":
        return this.#held.note(effect.event, effect.reported);
      case "replay":
        return this.#replay(effect);
      case "end_replay":
        return this.#replays.end(effect.linkId);
      case "look_up":
        return this.#lookUp(effect);
      case "list_results":
        return this.#listResults(effect);
      case "peek":
        return this.#peek(effect);
      case "stop_model":
        return this.#stopModel(effect);
      case "send_results":
        return this.#sendResults(effect);
      case "discard":
        return this.#discard(effect.jobId);
      case "release":
        return this.#release(effect.jobId);
      case "dismiss":
        return this.#dismiss(effect.jobId);
    }
    effect satisfies never;
  }

  /** Stops retrying failed writes. */
  stopRetrying(): void {
    this.#held.stop();
  }

  /** Aborts all replays, so that a slow link cannot delay the shutdown. */
  endReplays(): void {
    this.#replays.endAll();
  }

  #receive({ linkId, jobId, inputs: manifest, ...offer }: Effect<"receive">): void {
    const { folder: { inputs: folder }, ready } = this.#held.get(jobId);
    this.#parts.tasks.begin("An upload failed", jobId, async () => {
      try {
        await this.#parts.sessions.receive(linkId, { ...offer, jobId, manifest, folder, ready });
      } catch (error) {
        if (error instanceof Failure && error.kind === "job_refused") {
          this.#parts.diskFailed(jobId);
        }
        throw error;
      }
      this.#dispatch({ type: "inputs_complete", jobId });
    });
  }

  #replay({ client, linkId, jobId, afterSequence }: Effect<"replay">): void {
    const link = this.#parts.sessions.link(linkId);
    if (link === undefined) return;
    const { events } = this.#held.folderOf(jobId);
    this.#parts.tasks.begin("Cannot replay a job's events", jobId, () => {
      return this.#replays.begin(link, {
        open: () => events.open(),
        afterSequence,
        unwritten: () => this.#held.unwritten(jobId),
        caughtUp: () => this.#dispatch({ type: "caught_up", client, linkId }),
      });
    });
  }

  #lookUp({ asked }: Effect<"look_up">): void {
    const { job_id: jobId } = asked.request;
    this.#parts.tasks.begin("A job cannot be looked up", jobId, async () => {
      const late = () => this.#held.unwritten(jobId).find(isVerdict);
      const record = await this.#parts.archive.record(jobId, late);
      this.#dispatch({ type: "looked_up", asked, record });
    });
  }

  #listResults({ asked, verdict }: Effect<"list_results">): void {
    const { job_id: jobId } = asked.request;
    this.#parts.tasks.begin("Results cannot be listed", jobId, async () => {
      const results = await describeFolder(this.#held.folderOf(jobId).output);
      this.#dispatch({ type: "results_listed", asked, verdict, results });
    });
  }

  #peek({ linkId, request, results }: Effect<"peek">): void {
    const { sessions } = this.#parts;
    try {
      sessions.tell(linkId, answerPeek(request, this.#held.folderOf(request.job_id), results));
    } catch (error) {
      const reason = `Cannot read the trainer's files: ${errorMessage(error)}`.slice(0, 1_000);
      sessions.tell(linkId, refusalMessage(request, { code: "unsuitable", reason }));
    }
  }

  #stopModel({ linkId, request }: Effect<"stop_model">): void {
    const { sessions, tasks } = this.#parts;
    const { request_id, job_id, model } = request;
    tasks.begin("Cannot stop a model", job_id, async () => {
      const reason = await requestModelStop(this.#held.folderOf(job_id), model)
        .catch((error: unknown) => `Cannot stop the model: ${errorMessage(error)}`.slice(0, 1_000));
      sessions.tell(
        linkId,
        reason === undefined
          ? { type: "job_model_stopping", request_id, job_id }
          : refusalMessage(request, { code: "unsuitable", reason }),
      );
    });
  }

  #sendResults({ linkId, jobId, results: manifest, isDelivery }: Effect<"send_results">): void {
    const job = this.#held.folderOf(jobId);
    const download = { jobId, manifest, folder: job.output };
    this.#downloads.add(download);
    this.#parts.tasks.begin("Cannot send the results", jobId, async () => {
      try {
        const isSent = await this.#parts.sessions.send(linkId, download);
        if (!isSent || !isDelivery) return;
        this.#parts.delivered(jobId);
        await job.markFetched();
      } catch (error) {
        const isLinked = this.#parts.sessions.link(linkId) !== undefined;
        if (isLinked && !(error instanceof ReceiverDiskFault)) this.#parts.undelivered(jobId);
        // A keeper abandons its copy as soon as the owner has the results.
        if (isDelivery || isLinked) throw error;
      } finally {
        this.#downloads.delete(download);
      }
    });
  }

  #discard(jobId: JobId): void {
    const { sessions, tasks } = this.#parts;
    sessions.refuseInputs(jobId, "The job's reservation ended");
    const names = claimsOf(jobId, this.#held.get(jobId).inputs);
    const gone = this.#held.discard(jobId, sessions.locks.released([jobId]));
    sessions.locks.hold(names, gone);
    tasks.begin("A job's folder cannot be removed", jobId, () => gone);
  }

  #release(jobId: JobId): void {
    const { cleaner, sessions, tasks } = this.#parts;
    const { folder } = this.#held.get(jobId);
    this.#held.release(jobId);
    tasks.begin("Inputs of a job cannot be removed", jobId, async () => {
      await sessions.locks.released([jobId]);
      await folder.removeInputs();
    });
    tasks.begin("Old jobs cannot be removed", jobId, () => cleaner.sweepAfterJob());
  }

  #dismiss(jobId: JobId): void {
    const { archive, sessions, tasks } = this.#parts;
    const gone = archive.dismiss(archive.folderOf(jobId));
    sessions.locks.hold([jobId], gone);
    tasks.begin("Cannot remove a job's remaining files", jobId, () => gone);
  }
}
