/** Stays with a job from run to run until its results are home, and keeps its checkpoints while nobody else does. */

import { join } from "node:path";
import { Failure } from "../../base/failure.ts";
import { COPY_AFTER_MS } from "../../job/failover/run_guard.ts";
import { isOver } from "../../protocol/link/job_message.ts";
import { isCapable } from "../../protocol/worker/capability.ts";
import type { SubmissionEvent } from "../job/event.ts";
import type { JobResult } from "../job/following.ts";
import { type AttachOptions, followJob, type FollowRequest } from "../job/job_attachment.ts";
import { delay } from "../room/delay.ts";
import { LinkedSession } from "../room/linked_session.ts";
import { mirrorCheckpoints } from "./checkpoint_mirror.ts";
import { CopyLink } from "./copy_link.ts";
import { CurrentTask } from "./current_task.ts";
import type { OwnedJob } from "./owned_job.ts";
import { listAfterLoss, relocate } from "./relocation.ts";
import { isLocked } from "../job/result_folder.ts";
import { canRestart } from "./restart.ts";
import { Session } from "../room/session.ts";
import { SECOND_MS } from "../../base/time.ts";

/** Failures of a run after which the job may be somewhere else. */
const MAYBE_MOVED = ["worker_lost", "job_failed", "job_cancelled", "job_refused"];

/** Between two looks at the room while the worker is missing. */
const LOOK_EVERY_MS = 5 * SECOND_MS;

type Attempt = (options: AttachOptions) => Promise<JobResult>;

/** The escort of one job. */
export class Escort {
  /** Known from before the job is sent. */
  job: OwnedJob | undefined;
  readonly #request: Omit<FollowRequest, "jobId">;
  readonly #options: AttachOptions;
  /** Epochs of the present run that were heard, where it was heard from its start. */
  #epochs: number | undefined;
  /** How many of them it only repeats from its checkpoint's log. */
  #repeated = 0;

  constructor(request: Omit<FollowRequest, "jobId">, options: AttachOptions) {
    this.#request = request;
    this.#options = options;
  }

  /**
   * Does `first`, and follows each later run.
   *
   * @throws {Failure} Where the job ends badly, or its worker is lost and it cannot move.
   * @throws The signal's reason, where it is aborted; the job goes on.
   */
  async stay(first: Attempt): Promise<JobResult> {
    for (let attempt = first;; attempt = (options) => this.#follow(options)) {
      try {
        const result = await this.#guarded(attempt);
        await this.job?.copy.remove();
        return result;
      } catch (error) {
        await this.#recover(error);
      }
    }
  }

  async #follow(options: AttachOptions): Promise<JobResult> {
    const record = await this.job?.record();
    if (record === undefined) throw new Error("The record of the moved job is missing");
    const request = { ...this.#request, jobId: record.job_id, isFromStart: false };
    return await followJob(request, options);
  }

  /** Resolves where there is a run to follow after `failure`. */
  async #recover(failure: unknown): Promise<void> {
    const { job } = this;
    const record = await job?.record();
    if (record === undefined) await job?.copy.remove();
    if (job === undefined || record === undefined) throw failure;
    if (!(failure instanceof Failure) || !MAYBE_MOVED.includes(failure.kind)) throw failure;
    const { reattachMs: soughtMs } = this.#request;
    if (soughtMs === 0 && failure.kind === "worker_lost") throw failure;
    try {
      await relocate(job, { record, failure, soughtMs }, this.#options);
    } catch (error) {
      if (error === failure && ["failed", "cancelled"].includes(record.standing)) {
        await job.copy.remove();
      }
      // Without the room, what happened to the run is all that can be said.
      const isCutOff = error instanceof Failure &&
        (error.kind === "server_unreachable" || error.kind === "room_refused");
      throw isCutOff ? failure : error;
    }
  }

  async #guarded(attempt: Attempt): Promise<JobResult> {
    const { log, signal } = this.#options;
    const moved = new AbortController();
    const mirror = new CurrentTask((why) =>
      log.write("info", `Cannot back up checkpoints: ${why}`)
    );
    const lookout = new CurrentTask((why) =>
      log.write("info", `The room is not responding: ${why}`)
    );
    const watch = (event: SubmissionEvent) => {
      if (event.type === "started" || event.type === "epoch") {
        mirror.set("mirror", (ended) => this.#mirror(ended));
      }
      if (event.type === "worker_lost") lookout.set("look", (ended) => this.#look(ended, moved));
      if (event.type === "linked") void lookout.stop();
      this.#tell(event);
    };
    try {
      const either = AbortSignal.any([signal, moved.signal]);
      return await attempt({ ...this.#options, signal: either, watch });
    } finally {
      await Promise.all([mirror.stop(), lookout.stop()]);
    }
  }

  #tell(event: SubmissionEvent): void {
    if (event.type === "started") {
      this.#epochs = 0;
      this.#repeated = this.#request.isFromStart ? 0 : event.resumed?.epochs ?? 0;
    }
    if (event.type === "epoch" && this.#epochs !== undefined) {
      const isRepeated = this.#epochs < this.#repeated;
      if (isOver(event.epoch)) this.job?.copy.saw(++this.#epochs);
      if (isRepeated) return;
    }
    this.#options.watch(event);
  }

  /** Ends the search for a lost worker, however long `--reattach` is, once the job has moved or can. */
  async #look(signal: AbortSignal, moved: AbortController): Promise<void> {
    const { job } = this;
    const record = await job?.record();
    if (job === undefined || record === undefined) return;
    await delay(job.copy.mandate.grace_ms, signal);
    const session = await Session.open({ ...this.#options, signal });
    try {
      for (;; await delay(LOOK_EVERY_MS, signal)) {
        const list = listAfterLoss(await session.discover({}), record.worker);
        const { movedTo, worker } = job.survey(list.workers, record);
        if (movedTo !== undefined || (worker === undefined && canRestart(job.copy, list))) break;
      }
      moved.abort(new Failure("worker_lost", `${record.worker} has not reconnected`));
    } finally {
      await session.close();
    }
  }

  async #mirror(signal: AbortSignal): Promise<void> {
    await delay(COPY_AFTER_MS, signal);
    const { job } = this;
    const record = await job?.record();
    if (job?.copy.facts.spec.kind !== "train" || record === undefined) return;
    const options = { ...this.#options, signal };
    await using linked = await LinkedSession.open(options);
    const { session, backend } = linked;
    const { worker } = job.survey((await session.discover({})).list.workers, record);
    if (worker !== undefined && !isCapable(worker.metadata, "copies")) return;
    using lock = await Deno.open(join(job.copy.folder, "lock"), { create: true, write: true });
    if (!await isLocked(lock)) {
      throw new Error("Another command on this computer is already copying them");
    }
    await job.copy.reload();
    await using link = await CopyLink.open(record.worker, { session, backend, options });
    await mirrorCheckpoints(link, job.copy, { runId: record.job_id, isLastResort: true });
  }
}
