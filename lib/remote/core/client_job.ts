/**
 * The client's state machine for one job on one worker. It reserves a slot, uploads the inputs,
 * starts and follows the job, reconnects after a lost link, and downloads the results. It is pure:
 * `step(input, now)` returns effects, which `../run/job_driver.ts` performs.
 *
 * Invariants:
 * 1. There is at most one link, and at most one outstanding request on it.
 * 2. After `job_start` was sent, a new link first asks whether the job runs. The client reserves
 *    again only if the worker refuses to let it follow the job.
 * 3. Another worker may be tried only if the job cannot have started on this one.
 * 4. The client releases its reservation when it leaves, unless the job is running.
 * 5. Once the worker has accepted a request, a lost link is retried for `reattachMs`. Each
 *    successful reply resets that period. Before the first one, there is no retry.
 * 6. A client that aborts while `job_start` is outstanding first waits for the reply.
 * 7. Every deadline has a timer. Timers are never cancelled, and stale ones are ignored.
 * 8. It ends an attempt, and never a job. The task's record says what became of the run.
 */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId, RequestId } from "../../base/id.ts";
import { addMs, type Instant, msBetween } from "../../base/time.ts";
import { slowestLineMs } from "../../net/core/liveness_timing.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { JobEvent, JobFromClient } from "../../protocol/link/job_message.ts";
import type { ClientJobEffect, ClientJobEnd, JobProgressEvent } from "./client_effect.ts";
import type { ClientJobInput } from "./client_input.ts";
import {
  ANSWER_MS,
  ATTEMPT_EVERY_MS,
  EARLY_FOLLOW_MS,
  OFFER_MS,
  START_ANSWER_MS,
} from "./client_timing.ts";
import type { JobOperation } from "./job_operation.ts";
import type {
  Answer,
  ClientRequest,
  JobRefusedAnswer,
  WithoutIds,
  WorkerJobMessage,
} from "./job_requests.ts";
import type { JobState } from "./job_state.ts";
import {
  followRefusalFailure,
  replyTimeoutFailure,
  toProgressEvent,
  unsupportedRequestFailure,
} from "./message_translation.ts";

/** The job's stage on its worker, as far as the client knows. It survives reconnects. */
type JobStage =
  /** The worker has not accepted a request yet. */
  | "new"
  /** The worker has reserved a slot, although the reservation may have expired since. */
  | "reserved"
  /** `job_start` was sent, and its outcome is unknown. */
  | "starting"
  /** The job has started, and its final event has not arrived. */
  | "running"
  /** The job has succeeded. */
  | "done";

/** The client's current activity. Each `until` is a deadline with a pending timer. */
type ClientActivity =
  /** Connecting to the worker. */
  | { readonly name: "linking" }
  /** Waiting for the reply to a request. */
  | { readonly name: "asking"; readonly request: ClientRequest; readonly until: Instant }
  | { readonly name: "sending" }
  /** Waiting to ask again about a job that somebody else is about to start. */
  | { readonly name: "early"; readonly until: Instant }
  /** Receiving the job's events, with no deadline. */
  | { readonly name: "following" }
  /** Waiting for the lock on the results folder, which another client may hold. */
  | { readonly name: "queueing" }
  /** Waiting for the worker to offer the results. */
  | { readonly name: "fetching"; readonly until: Instant }
  | { readonly name: "receiving" }
  /** Waiting to reconnect after a lost link. */
  | { readonly name: "away"; readonly until: Instant }
  /** Aborted while `job_start` was outstanding, and waiting to learn whether the job started. */
  | {
    readonly name: "leaving";
    readonly request: ClientRequest;
    readonly until: Instant;
    readonly end: ClientJobEnd;
  }
  | { readonly name: "over" };

export interface ClientJobOptions {
  readonly jobId: JobId;
  readonly worker: PeerId;
  readonly aim: JobOperation;
  /** The job's progress so far. Updated as events arrive. */
  readonly state: JobState;
  /** How long to keep reconnecting to a lost worker (invariant 5). 0 disables reconnecting. */
  readonly reattachMs: number;
  /** Returns a unique ID on each call. */
  readonly newRequestId: () => RequestId;
}

export class ClientJob {
  readonly #options: ClientJobOptions;
  #stage: JobStage = "new";
  #activity: ClientActivity = { name: "linking" };
  /** When the link was first lost. Cleared by the worker's next successful reply. */
  #lostAt: Instant | undefined;
  readonly #effects: ClientJobEffect[] = [];

  constructor(options: ClientJobOptions) {
    this.#options = options;
  }

  /** Handles one input, and returns the effects to perform, in order. */
  step(input: ClientJobInput, now: Instant): ClientJobEffect[] {
    this.#handle(input, now);
    return this.#effects.splice(0);
  }

  #handle(input: ClientJobInput, now: Instant): void {
    const activity = this.#activity;
    if (activity.name === "over") {
      // The link was still connecting when the operation ended.
      if (input.type === "linked") this.#effects.push({ type: "close" });
      return;
    }
    switch (input.type) {
      case "started":
        return this.#link();
      case "linked":
        return this.#resume(this.#stage, now);
      case "lost":
        return this.#onLinkLost(input.failure, now);
      case "heard":
        return this.#onMessage(input.message, now);
      case "inputs_sent":
        if (activity.name !== "sending") return;
        this.#stage = "starting";
        return this.#ask({ type: "job_start" }, now);
      case "folder_held":
        if (activity.name !== "queueing") return;
        this.#send({ type: "job_fetch", job_id: this.#options.jobId });
        return this.#wait({ name: "fetching", until: addMs(now, OFFER_MS) });
      case "results_home":
        if (activity.name === "receiving") this.#end({ type: "done" });
        return;
      case "given_up":
        return this.#abort(input.reason, now);
      case "woke":
        if ("until" in activity && activity.until === input.at) this.#onTimeout(activity, now);
        return;
    }
    input satisfies never;
  }

  #link(): void {
    this.#activity = { name: "linking" };
    this.#effects.push({ type: "link" });
  }

  /** Sends the first request on a link, which depends on the job's stage. */
  #resume(stage: JobStage, now: Instant): void {
    const { aim, state } = this.#options;
    const request = nextRequest(stage, aim, state.heard.sequence);
    if (request === undefined) this.#fetch();
    else this.#ask(request, now);
  }

  #fetch(): void {
    this.#activity = { name: "queueing" };
    this.#effects.push({ type: "hold_folder" });
  }

  #onMessage(message: WorkerJobMessage, now: Instant): void {
    if (message.type === "job_peeked" || message.type === "job_model_stopping") return;
    if (message.type === "job_suitable") return;
    if ("request_id" in message) return this.#onReply(message, now);
    if (!("job_id" in message) || message.job_id !== this.#options.jobId) return;
    if ("sequence" in message) return this.#onJobEvent(message, now);
    if (message.type === "job_progress") {
      if (this.#activity.name !== "following") return;
      return this.#notify({ type: "progress", progress: message.progress });
    }
    if (this.#activity.name !== "fetching") return;
    if (message.type === "transfer_offer") return this.#receive(message.manifest);
    if (message.type !== "transfer_failed") return;
    this.#endUnserved(new Failure("job_refused", message.reason));
  }

  #onReply(answer: Answer, now: Instant): void {
    const activity = this.#activity;
    if (activity.name !== "asking" && activity.name !== "leaving") return;
    if (answer.request_id !== activity.request.request_id) return;
    if (answer.type === "job_refused") return this.#onRefusal(answer, activity, now);
    if (answer.type === "unknown_request") {
      return this.#abort(unsupportedRequestFailure(this.#options.worker, answer), now);
    }
    this.#lostAt = undefined;
    switch (answer.type) {
      case "job_lease":
        this.#stage = "reserved";
        this.#activity = { name: "sending" };
        this.#notify({ type: "leased", jobId: this.#options.jobId });
        return void this.#effects.push({ type: "send_inputs" });
      case "job_following":
        this.#options.state.skipTo(answer.after_sequence);
        return this.#settle();
      default:
        answer satisfies never;
    }
  }

  #onRefusal(
    refusal: JobRefusedAnswer,
    activity: Extract<ClientActivity, { request: ClientRequest }>,
    now: Instant,
  ): void {
    switch (activity.request.type) {
      case "job_start": {
        this.#stage = "reserved";
        const reason = new Failure("job_refused", refusal.reason);
        return this.#end(activity.name === "leaving" ? activity.end : { type: "failed", reason });
      }
      case "job_reserve":
        return this.#endUnserved(refusal);
      case "job_follow":
      case "job_cancel":
      case "job_stop":
        // A keeper records a run, and so tells its followers, just before it starts it.
        if (this.#options.aim.type === "follow" && refusal.is_early) {
          // The lease may be left from this session's own lost start, and each question renews it.
          // The worker ignores the release of another session's lease.
          this.#release();
          return this.#wait({ name: "early", until: addMs(now, EARLY_FOLLOW_MS) });
        }
        if (this.#stage !== "starting") {
          return this.#endUnserved(followRefusalFailure(refusal, activity.request.type));
        }
        // Any other code means that the worker knows the job, so it may have started (3).
        if (refusal.code === "unknown_job") this.#stage = "reserved";
        return this.#resume("reserved", now);
      default:
        activity.request satisfies never;
    }
  }

  /** Records that the worker has started the job. Its events follow. */
  #settle(): void {
    this.#activity = { name: "following" };
    if (this.#stage === "running") return;
    this.#stage = "running";
    this.#effects.push({ type: "settled" });
  }

  /** Handles a job event. Events must arrive in order and without gaps. */
  #onJobEvent(event: JobEvent, now: Instant): void {
    const { aim, state } = this.#options;
    const activity = this.#activity;
    // A reused link may still be subscribed to the job. The events that count follow the answer.
    if (activity.name === "asking" && activity.request.type !== "job_start") return;
    if (activity.name === "early") return;
    try {
      state.apply(event);
    } catch (error) {
      return this.#abort(error, now);
    }
    if (event.type === "job_accepted") this.#settle();
    const progress = toProgressEvent(event);
    if (progress instanceof Failure) return this.#end({ type: "failed", reason: progress });
    this.#notify(progress);
    // The start is confirmed (6). Later events are left to the next client that follows the job.
    if (activity.name === "leaving") return this.#end(activity.end);
    if (event.type !== "job_done") return;
    this.#stage = "done";
    if (aim.type === "end") this.#end({ type: "done" });
    else this.#fetch();
  }

  #receive(results: Manifest): void {
    const promised = this.#options.state.results;
    if (promised !== undefined && JSON.stringify(results) !== JSON.stringify(promised)) {
      const message = "The files on the worker differ from the job's results";
      return this.#end({ type: "failed", reason: new Failure("corrupt", message) });
    }
    this.#lostAt = undefined;
    this.#activity = { name: "receiving" };
    this.#effects.push({ type: "receive", results });
  }

  #onTimeout(activity: Extract<ClientActivity, { until: Instant }>, now: Instant): void {
    switch (activity.name) {
      case "away":
        return this.#link();
      case "early":
        return this.#resume(this.#stage, now);
      case "leaving":
        return this.#end(activity.end);
      case "asking":
        return this.#onLinkLost(
          replyTimeoutFailure(`answer ${activity.request.type}`, ANSWER_MS),
          now,
        );
      case "fetching":
        return this.#onLinkLost(replyTimeoutFailure("offer the results", OFFER_MS), now);
      default:
        activity satisfies never;
    }
  }

  #onLinkLost(failure: Failure, now: Instant): void {
    const { reattachMs, worker } = this.#options;
    if (this.#activity.name === "leaving") return this.#end(this.#activity.end);
    if (this.#activity.name === "away") return;
    this.#lostAt ??= now;
    const leftMs = reattachMs - msBetween(this.#lostAt, now);
    if (this.#stage === "new" || leftMs <= 0) return this.#endUnserved(failure);
    this.#effects.push({ type: "close" });
    this.#notify({ type: "worker_lost", worker, reason: failure.message, leftMs });
    this.#wait({ name: "away", until: addMs(now, ATTEMPT_EVERY_MS) });
  }

  /** Ends after a refusal or a lost link. Allows another worker only under invariant 3. */
  #endUnserved(cause: JobRefusedAnswer | Failure): void {
    const isElsewhere = this.#stage === "new" || this.#stage === "reserved";
    const isLost = cause instanceof Failure && cause.kind === "job_failed";
    if (isElsewhere && !isLost) return this.#end({ type: "rejected", cause });
    this.#end({ type: "failed", reason: cause });
  }

  #abort(reason: unknown, now: Instant): void {
    const activity = this.#activity;
    if (activity.name === "leaving") return;
    const end = { type: "failed", reason } as const;
    if (activity.name !== "asking" || activity.request.type !== "job_start") return this.#end(end);
    this.#wait({ ...activity, name: "leaving", until: addMs(now, START_ANSWER_MS), end });
  }

  #end(end: ClientJobEnd): void {
    const activity = this.#activity;
    const isAsked = activity.name === "asking" && activity.request.type === "job_reserve";
    if (isAsked || this.#stage === "reserved" || this.#stage === "starting") this.#release();
    this.#activity = { name: "over" };
    this.#effects.push({ type: "close" }, { type: "ended", end });
  }

  #release(): void {
    this.#send({ type: "job_release", job_id: this.#options.jobId });
  }

  #ask(asked: WithoutIds<ClientRequest>, now: Instant): void {
    const { jobId: job_id, newRequestId } = this.#options;
    const request: ClientRequest = { ...asked, request_id: newRequestId(), job_id };
    this.#send(request);
    // The manifest of many files takes longer than the reply.
    const sendingMs = slowestLineMs(JSON.stringify(request).length);
    this.#wait({ name: "asking", request, until: addMs(now, sendingMs + ANSWER_MS) });
  }

  #wait(activity: Extract<ClientActivity, { until: Instant }>): void {
    this.#activity = activity;
    this.#effects.push({ type: "wake", at: activity.until });
  }

  #send(message: JobFromClient): void {
    this.#effects.push({ type: "say", message });
  }

  #notify(event: JobProgressEvent): void {
    this.#effects.push({ type: "tell", event });
  }
}

/**
 * Returns the first request for a job at `stage`, or `undefined` if the next step is to fetch the
 * results.
 *
 * @param sequence The sequence number of the last event received.
 */
function nextRequest(
  stage: JobStage,
  aim: JobOperation,
  sequence: number,
): WithoutIds<ClientRequest> | undefined {
  switch (stage) {
    case "new":
    case "reserved":
      return firstRequest(aim, sequence);
    case "starting":
    case "running":
      return { type: "job_follow", after_sequence: sequence };
    case "done":
      return undefined;
    default:
      return stage satisfies never;
  }
}

function firstRequest(
  aim: JobOperation,
  after_sequence: number,
): WithoutIds<ClientRequest> | undefined {
  switch (aim.type) {
    case "run":
      return {
        type: "job_reserve",
        spec: aim.spec,
        inputs: aim.inputs,
        ...(aim.minGpuMemoryMb !== undefined && { min_gpu_memory_mb: aim.minGpuMemoryMb }),
      };
    case "follow":
      return { type: "job_follow", after_sequence };
    case "end":
      return { type: aim.how === "cancel" ? "job_cancel" : "job_stop" };
    case "fetch":
      return undefined;
    default:
      return aim satisfies never;
  }
}
