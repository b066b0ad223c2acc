/**
 * The state machine of one slot, which runs one job at a time: free, leased to a client, or
 * running. It does no I/O.
 *
 * Invariants:
 * 1. At most one job holds the slot. The worker alone decides which.
 * 2. The slot is free if and only if no lease and no process holds it. A free slot is available
 *    unless it is closed or obstructed.
 * 3. A running job's events are numbered from 1 without gaps, and end with one verdict.
 * 4. A lease expires `LEASE_MS` after its client's last activity. A running job does not expire.
 * 5. While a lease is held, exactly one timer is pending.
 * 6. A closed slot grants no lease, and its running job continues. An obstructed slot grants no
 *    lease either, and its current lease or job continues.
 * 7. A job adopted after a restart continues its sequence numbers.
 * 8. A lease belongs to one client. The caller decides who may end a running job.
 */

import type { JobId, PeerId } from "../../../base/id.ts";
import { addMs, type Instant, MINUTE_MS, msBetween } from "../../../base/time.ts";
import { LIVENESS_TIMING } from "../../../net/core/liveness_timing.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import type { PhaseProgress } from "../../../protocol/job/progress.ts";
import { type EndRequest, stopRefusal } from "../../../protocol/job/run.ts";
import { decodeLine } from "../../../protocol/job/stage_outcome.ts";
import type { JobEvent } from "../../../protocol/link/job_message.ts";
import type { CurrentJob, WorkerStatus } from "../../../protocol/worker/worker.ts";
import { runnerJobOf } from "../../../sleap/runner/registry.ts";
import { expectedEnd, paceAfter } from "../output/pace.ts";
import { refusalMessage, type Refused } from "./refusal.ts";
import type { SlotEffect } from "./slot_effect.ts";
import type { RefusalSource, Request, SlotInput, Verdict } from "./slot_input.ts";
import { busyHint, soleEpochsMax, verdictFields } from "./slot_messages.ts";
import type { Leased, Running, SlotState } from "./slot_state.ts";

/** A lease's idle timeout. Higher: a vanished client blocks the slot for longer. */
export const LEASE_MS: number = LIVENESS_TIMING.transferStallMs;

export class JobSlot {
  #state: SlotState = { name: "free" };
  #closed = false;
  /** The reasons for which new leases are refused. */
  readonly #refusals = new Map<RefusalSource, string>();
  #isTimerPending = false;
  #effects: SlotEffect[] = [];

  /**
   * Returns the inputs that `client` must upload, or `undefined` if it has no lease for the job.
   */
  inputsFrom(client: PeerId, jobId: JobId): Manifest | undefined {
    return this.#leasedTo(client, jobId)?.inputs;
  }

  get jobId(): JobId | undefined {
    return this.#state.name === "free" ? undefined : this.#state.jobId;
  }

  /** The kind of the job that holds the slot. */
  get kind(): string | undefined {
    return this.#state.name === "free" ? undefined : this.#state.spec.kind;
  }

  /** Returns the sequence number of the job's last event, or `undefined` unless it runs here. */
  sequenceOf(jobId: JobId): number | undefined {
    const state = this.#state;
    return state.name === "running" && state.jobId === jobId ? state.sequence : undefined;
  }

  /**
   * When the running job is expected to finish, ignoring early stopping. `undefined` if no job is
   * running or its pace is not known yet.
   */
  get freeAt(): Instant | undefined {
    const state = this.#state;
    if (state.name !== "running") return undefined;
    return state.predictedBy ?? expectedEnd(state.pace, soleEpochsMax(state));
  }

  /** Returns why the slot cannot be leased to a new job, or `undefined` if it can. */
  refusalAt(now: Instant): Refused | undefined {
    if (this.#closed) return { code: "closed", reason: "The worker is not accepting jobs" };
    if (this.#state.name !== "free") return { code: "busy", ...busyHint(this.#state, now) };
    const [refusal] = this.#refusals.values();
    return refusal === undefined ? undefined : { code: "closed", reason: refusal };
  }

  /** Returns a new slot that continues the running job. `moved` must follow, and frees this one. */
  successor(): JobSlot {
    const slot = new JobSlot();
    [slot.#state, slot.#closed] = [this.#state, this.#closed];
    return slot;
  }

  /** Applies one input and returns the effects to perform, in order. */
  step(input: SlotInput, now: Instant): SlotEffect[] {
    this.#expire(now);
    this.#apply(input, now);
    this.#setTimer();
    return this.#effects.splice(0);
  }

  #apply(input: SlotInput, now: Instant): void {
    switch (input.type) {
      case "reserve":
        return this.#reserve(input, now);
      case "start":
        return this.#start(input, now);
      case "release":
        if (this.#leasedTo(input.client, input.jobId) === undefined) return;
        return this.#discard();
      case "end":
        return this.#endRun(input);
      case "put_out":
        return this.#evict(input);
      case "inputs_complete":
        if (this.#state.name !== "leased" || this.#state.jobId !== input.jobId) return;
        this.#state = { ...this.#state, complete: true };
        return;
      case "alive":
        if (this.#state.name !== "leased" || this.#state.client !== input.client) return;
        this.#state = { ...this.#state, until: addMs(now, LEASE_MS) };
        return;
      case "adopted":
        return this.#adopt(input);
      case "epoch_ended":
        this.#updatePace(input.epoch.epoch + 1, now);
        return this.#report((stamp) => ({ type: "job_metric", ...stamp, epoch: input.epoch }));
      case "printed":
        return this.#log(input.stream, input.text);
      case "remarked":
        return this.#remark(input.text);
      case "progressed":
        return this.#expectPrediction(input.progress, now);
      case "unstoppable":
        if (this.#state.name !== "running") return;
        this.#state = { ...this.#state, stopObstacle: input.obstacle };
        return;
      case "ended":
        return this.#end(input.verdict, now);
      case "moved":
        return this.#free();
      case "obstructed":
        return this.#obstruct(input.by, input.reason);
      case "cleared":
        return this.#clear(input.by);
      case "closed":
        return this.#close(input.notice);
      case "woke":
        this.#isTimerPending = false;
        return;
    }
    input satisfies never;
  }

  #reserve(request: Extract<SlotInput, { type: "reserve" }>, now: Instant): void {
    const { client, jobId, spec, inputs } = request;
    const lease = this.#leasedTo(client, jobId);
    if (lease !== undefined) return this.#reserveAgain(request, lease, now);
    const refused = this.refusalAt(now);
    if (refused !== undefined) return this.#refuse(request, refused);
    const complete = inputs.files.length === 0;
    this.#state = {
      name: "leased",
      client,
      jobId,
      spec,
      inputs,
      complete,
      until: addMs(now, LEASE_MS),
    };
    this.#effects.push({ type: "prepare", client, jobId, spec, inputs });
    this.#grant(request);
    this.#publishStatus("reserved", { job_id: jobId, client_id: client });
  }

  /** Makes reservations idempotent: an identical request means that the first answer was lost. */
  #reserveAgain(
    request: Extract<SlotInput, { type: "reserve" }>,
    state: Leased,
    now: Instant,
  ): void {
    const { spec, inputs } = request;
    if (JSON.stringify([spec, inputs]) !== JSON.stringify([state.spec, state.inputs])) {
      const reason =
        "The job is already reserved with different settings or files; release it first";
      return this.#refuse(request, { code: "unsuitable", reason });
    }
    this.#state = { ...state, until: addMs(now, LEASE_MS) };
    this.#grant(request);
  }

  #adopt(job: Extract<SlotInput, { type: "adopted" }>): void {
    if (this.#state.name !== "free") {
      throw new Error(`The slot for ${job.jobId} is in use by another job`);
    }
    const { client, jobId, spec, sequence, startedAt } = job;
    const epochsMax = runnerJobOf(spec).epochsMax();
    this.#state = { name: "running", client, jobId, spec, startedAt, epochsMax, sequence };
    this.#publishRunning(this.#state);
  }

  #updatePace(epochs: number, now: Instant): void {
    if (this.#state.name !== "running") return;
    // A resumed run reports its checkpoint's epochs all at once, which would distort the pace.
    const isRepeated = epochs <= (this.#state.spec.run?.resumed?.epochs ?? 0);
    const pace = paceAfter(isRepeated ? undefined : this.#state.pace, epochs, now);
    this.#state = { ...this.#state, pace };
  }

  /** The room learns of each estimate, so the many short videos of a batch get none. */
  #expectPrediction({ phase, left_ms: leftMs }: PhaseProgress, now: Instant): void {
    if (this.#state.name !== "running" || phase !== "predicting" || leftMs === undefined) return;
    if (leftMs < MINUTE_MS && this.#state.predictedBy === undefined) return;
    this.#state = { ...this.#state, predictedBy: addMs(now, leftMs) };
  }

  #start(request: Request, now: Instant): void {
    const state = this.#state;
    const lease = this.#leasedTo(request.client, request.jobId);
    if (state.name === "running" && state.client === request.client) {
      return this.#refuse(request, { code: "busy", reason: "The worker is already running a job" });
    }
    if (lease === undefined) {
      const reason = "The worker has no reservation for this job; submit it again";
      return this.#refuse(request, { code: "unknown_job", reason });
    }
    if (!lease.complete) {
      const reason = "Some of the job's inputs have not been uploaded";
      return this.#refuse(request, { code: "unsuitable", reason });
    }
    const { client, jobId, spec } = lease;
    const epochsMax = runnerJobOf(spec).epochsMax();
    const held = { client: spec.run?.mandate.client_id ?? client, jobId, spec };
    this.#state = { name: "running", ...held, startedAt: now, epochsMax, sequence: 0 };
    const resumed = spec.run?.resumed && { resumed: spec.run.resumed };
    const epochs_max = epochsMax ?? null;
    this.#publishRunning(this.#state);
    this.#effects.push({ type: "subscribe", client, jobId });
    this.#report((stamp) => ({ type: "job_accepted", ...stamp, epochs_max, ...resumed }));
    this.#effects.push({ type: "run", jobId, spec });
  }

  /** A stop can be escalated to a cancellation, but not the reverse. */
  #endRun(request: Extract<SlotInput, { type: "end" }>): void {
    const { client, jobId, requestId: request_id, how, notice } = request;
    const state = this.#state;
    if (state.name !== "running" || state.jobId !== jobId) {
      const reason = "The job is not running on this worker";
      return this.#refuse(request, { code: "unknown_job", reason });
    }
    if (how === "stop" && state.stopObstacle !== undefined && !state.hasPredictions) {
      return this.#refuse(request, {
        code: "busy",
        reason: stopRefusal(jobId, state.stopObstacle),
      });
    }
    const { sequence: after_sequence, ending } = state;
    const message = { type: "job_following", request_id, job_id: jobId, after_sequence } as const;
    this.#effects.push({ type: "tell", client, message }, { type: "subscribe", client, jobId });
    if (ending === how) return;
    if (notice !== undefined) this.#remark(notice);
    this.#endAs(how);
  }

  #endAs(how: EndRequest): void {
    if (this.#state.name !== "running" || this.#state.ending === "cancel") return;
    this.#state = { ...this.#state, ending: how };
    this.#effects.push({ type: "end", jobId: this.#state.jobId, how });
  }

  #evict({ reason, isReplaced }: Extract<SlotInput, { type: "put_out" }>): void {
    this.#remark(reason);
    if (isReplaced && this.#state.name === "running") {
      this.#state = { ...this.#state, lostFor: reason };
    }
    this.#discard();
    this.#endAs("cancel");
  }

  #end(verdict: Verdict, now: Instant): void {
    if (this.#state.name !== "running") return;
    const duration_ms = Math.max(0, msBetween(this.#state.startedAt, now));
    // An eviction may kill the trainer before the worker, in any way. That is not the job's fault.
    const { spec, ending } = this.#state;
    const isEvicted = verdict.type === "failed" && this.#closed && spec.run !== undefined &&
      (ending === undefined || (ending === "stop" && verdict.hasFrames === true));
    const reason = isEvicted
      ? verdict.reason
      : verdict.type === "cancelled"
      ? this.#state.lostFor
      : undefined;
    const trainer = spec.run?.chosen_trainer;
    const fields = verdictFields(
      reason === undefined ? verdict : { type: "lost", reason },
      trainer,
    );
    this.#report((stamp) => ({ ...fields, ...stamp, duration_ms }));
    this.#free();
  }

  #expire(now: Instant): void {
    if (this.#state.name === "leased" && now >= this.#state.until) this.#discard();
  }

  #discard(): void {
    if (this.#state.name !== "leased") return;
    this.#effects.push({ type: "discard", jobId: this.#state.jobId });
    this.#free();
  }

  #free(): void {
    this.#state = { name: "free" };
    const open = this.#refusals.size === 0 ? "available" : "maintenance";
    this.#publishStatus(this.#closed ? "draining" : open, null);
  }

  /**
   * Publishes the first refusal of a free slot, and tells a running job about pending maintenance.
   */
  #obstruct(by: RefusalSource, reason: string): void {
    const isNew = !this.#refusals.has(by);
    this.#refusals.set(by, reason);
    if (!isNew || this.#closed) return;
    if (this.#state.name === "free" && this.#refusals.size === 1) this.#free();
    if (by !== "maintenance" || this.#state.name !== "running") return;
    this.#publishRunning(this.#state);
    this.#remark(`${reason}; this job will finish first`);
  }

  #clear(by: RefusalSource): void {
    if (!this.#refusals.delete(by) || this.#closed) return;
    if (this.#state.name === "free" && this.#refusals.size === 0) this.#free();
    if (by === "maintenance" && this.#state.name === "running") this.#publishRunning(this.#state);
  }

  #close(notice?: string): void {
    if (this.#closed) return;
    this.#closed = true;
    switch (this.#state.name) {
      case "free":
        return this.#publishStatus("draining", null);
      case "leased":
        return this.#discard();
      case "running":
        this.#publishRunning(this.#state);
        if (notice !== undefined) this.#remark(notice);
        return;
      default:
        this.#state satisfies never;
    }
  }

  /**
   * Renewing a lease does not move the timer. When it fires, it is set again for the new expiry.
   */
  #setTimer(): void {
    if (this.#state.name !== "leased" || this.#isTimerPending) return;
    this.#isTimerPending = true;
    this.#effects.push({ type: "wake", at: this.#state.until });
  }

  #leasedTo(client: PeerId, jobId: JobId): Leased | undefined {
    const state = this.#state;
    if (state.name !== "leased" || state.client !== client) return undefined;
    return state.jobId === jobId ? state : undefined;
  }

  #grant({ client, requestId: request_id, jobId: job_id }: Request): void {
    const message = { type: "job_lease", request_id, job_id, lease_ms: LEASE_MS } as const;
    this.#effects.push({ type: "tell", client, message });
  }

  #refuse({ client, requestId: request_id, jobId: job_id }: Request, refused: Refused): void {
    const message = refusalMessage({ request_id, job_id }, refused);
    this.#effects.push({ type: "tell", client, message });
  }

  #report(build: (stamp: { job_id: JobId; attempt: number; sequence: number }) => JobEvent): void {
    if (this.#state.name !== "running") return;
    const sequence = this.#state.sequence + 1;
    this.#state = { ...this.#state, sequence };
    const { jobId: job_id, spec } = this.#state;
    const attempt = spec.run?.number ?? 1;
    this.#effects.push({ type: "report", event: build({ job_id, attempt, sequence }) });
  }

  #log(stream: "stdout" | "stderr", text: string): void {
    const line = decodeLine(text);
    if (line.stage?.code === "results" && this.#state.name === "running") {
      this.#state = { ...this.#state, hasPredictions: true };
    }
    this.#report((stamp) => ({ type: "job_log", ...stamp, stream, ...line }));
  }

  /** Logs a notice from the worker, in brackets to set it apart from the trainer's lines. */
  #remark(remark: string): void {
    const line = { stream: "stderr", text: `[${remark}]`, by_worker: true } as const;
    this.#report((stamp) => ({ type: "job_log", ...stamp, ...line }));
  }

  #publishRunning({ jobId: job_id, client: client_id }: Running): void {
    const isLast = this.#closed || this.#refusals.has("maintenance");
    this.#publishStatus(isLast ? "draining" : "busy", { job_id, client_id });
  }

  #publishStatus(status: WorkerStatus, currentJob: CurrentJob | null): void {
    this.#effects.push({ type: "status", status, currentJob });
  }
}
