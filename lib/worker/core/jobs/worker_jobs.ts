/**
 * The pure state machine for all of a worker's jobs: `step(input, now): JobEffect[]`. It does no
 * I/O, and the runtime that performs its effects makes no decisions.
 *
 * Invariants, besides those in `slot/slot.ts` and `client_table.ts`:
 * 1. A job gets a slot only after the machine has been examined for it, and is checked against the
 *    state at that time.
 * 2. An answer goes to the link that asked.
 * 3. A client follows a job, ends it or gets its results only as `job_permission.ts` allows.
 * 4. Each job that started before a restart gets one verdict. It is adopted before its slot is
 *    leased again.
 * 5. A draining worker emits `drained` once: when no job holds a slot and no client may want
 *    results, or at the deadline.
 */

import type { PeerId } from "../../../base/id.ts";
import { addMs, type Instant } from "../../../base/time.ts";
import type { JobOwner, JobOwnership } from "../../../files/core/job_record.ts";
import type { EndRequest } from "../../../protocol/job/run.ts";
import { refusalMessage, type Refused } from "../slot/refusal.ts";
import { ClientTable } from "./client_table.ts";
import { Drain, type DrainStatus, SERVE_MS } from "./drain.ts";
import type { Offer } from "./eligibility.ts";
import type { JobEffect } from "./job_effect.ts";
import { JobHistory } from "./job_history.ts";
import type { JobInput, NonInquiryMessage } from "./job_input.ts";
import { JobInquiries } from "./job_inquiries.ts";
import { type JobGrant, permit, UNKNOWN_JOB } from "./job_permission.ts";
import type { JobLookup } from "./pending_request.ts";
import { JobSlots } from "./job_slots.ts";
import { recover } from "./recovery.ts";

export interface WorkerJobsOptions {
  readonly offer: Offer;
  /** Time for clients to fetch results during a drain. Defaults to {@linkcode SERVE_MS}. */
  readonly serveMs?: number | undefined;
}

export class WorkerJobs {
  readonly #effects: JobEffect[] = [];
  readonly #clients: ClientTable;
  readonly #slots: JobSlots;
  readonly #inquiries: JobInquiries;
  readonly #history: JobHistory;
  readonly #drain: Drain;
  #isRevoked: (owner: JobOwner) => boolean = () => false;
  #isStopping = false;

  constructor({ offer, serveMs = SERVE_MS }: WorkerJobsOptions) {
    const emit = (effect: JobEffect) => void this.#effects.push(effect);
    const clients = new ClientTable(emit);
    const slots = new JobSlots(emit, clients, offer.slotCount ?? 1, offer.cpuSlotCount);
    this.#clients = clients;
    this.#slots = slots;
    this.#inquiries = new JobInquiries({ emit, clients, slots, offer });
    this.#history = new JobHistory(emit, clients, (...request) => this.#permit(...request));
    this.#drain = new Drain(emit, serveMs);
  }

  /** When each slot is expected to be free; `undefined` if it is idle or that is unknown. */
  get freeAt(): readonly (Instant | undefined)[] {
    return this.#slots.freeAt;
  }

  /** The clients for which a drain waits once no job holds a slot, and its current deadline. */
  get drainStatus(): DrainStatus {
    return { downloaders: this.#clients.downloaders, until: this.#drain.until };
  }

  /** Applies one input and returns the effects to perform, in order. */
  step(input: JobInput, now: Instant): JobEffect[] {
    this.#apply(input, now);
    this.#reconcile(now);
    return this.#effects.splice(0);
  }

  #apply(input: JobInput, now: Instant): void {
    switch (input.type) {
      case "started":
        return this.#recover(input);
      case "client_came":
        return this.#clients.connect(input.client, input.linkId, input.pass);
      case "client_left":
        return this.#clients.disconnect(input.client, input.linkId);
      case "client_sent":
        return this.#slots.stepAll({ type: "alive", client: input.client }, now);
      case "client_said":
        this.#slots.stepAll({ type: "alive", client: input.client }, now);
        return this.#onMessage(input.client, input.message, now);
      case "client_inquired": {
        const { client, request, conditions } = input;
        this.#slots.stepAll({ type: "alive", client }, now);
        return this.#inquiries.ask(client, request, conditions, now);
      }
      case "examined":
        return this.#inquiries.answer(input.asked, input.conditions, input.refused, now);
      case "looked_up":
        return this.#history.answer(input.asked, input.record);
      case "results_listed":
        return this.#history.answerWith(input.asked, input.verdict, input.results);
      case "caught_up":
        return this.#clients.caughtUp(input.client, input.linkId);
      case "inputs_complete":
      case "remarked":
      case "unstoppable":
        return this.#slots.step(input.jobId, input, now);
      case "progressed":
        this.#slots.step(input.jobId, input, now);
        return this.#clients.publish({
          type: "job_progress",
          job_id: input.jobId,
          progress: input.progress,
        });
      case "printed":
      case "epoch_ended":
        return this.#slots.reportOutput(input.jobId, input, input.reported, now);
      case "gpu_use":
        return this.#slots.setGpuUse(input.jobId, input.isNeeded);
      case "ended":
        return this.#slots.end(input.jobId, input.verdict, now);
      case "obstructed":
        this.#history.noteLeftover(input.by, input.reason);
        return this.#slots.stepAll(input, now, input.slots);
      case "cleared":
        this.#history.noteLeftover(input.by, undefined);
        return this.#slots.stepAll(input, now, input.slots);
      case "members_removed":
        this.#isRevoked = input.isRevoked;
        return this.#slots.cancelRevoked(input.isRevoked, now);
      case "superseded":
        return this.#slots.step(input.jobId, {
          type: "put_out",
          reason: input.reason,
          isReplaced: true,
        }, now);
      case "draining":
        this.#drain.begin(addMs(now, input.limitMs));
        return this.#slots.stepAll({ type: "closed", notice: input.notice }, now);
      case "stopping":
        this.#isStopping = true;
        this.#history.stop();
        return this.#slots.stepAll({ type: "closed" }, now);
      case "woke":
        return input.slot === undefined ? this.#drain.woke() : this.#slots.wake(input.slot, now);
    }
    input satisfies never;
  }

  #recover({ left }: Extract<JobInput, { type: "started" }>): void {
    const { dismissed, survivors } = recover(left);
    this.#slots.expect(survivors);
    for (const jobId of dismissed) this.#effects.push({ type: "dismiss", jobId });
  }

  #onMessage(client: PeerId, message: NonInquiryMessage, now: Instant): void {
    switch (message.type) {
      case "job_start": {
        const { request_id: requestId, job_id: jobId } = message;
        return this.#slots.ask({ type: "start", client, requestId, jobId }, now);
      }
      case "job_release": {
        const { job_id: jobId } = message;
        this.#inquiries.forget(client, jobId);
        return this.#slots.step(jobId, { type: "release", client, jobId }, now);
      }
      case "job_cancel":
        return this.#end(client, "cancel", message, now);
      case "job_stop":
        return this.#end(client, "stop", message, now);
      case "job_follow":
      case "job_fetch":
      case "job_peek":
      case "job_stop_model":
        return this.#lookUp(client, message);
      case "transfer_offer":
        return this.#receive(client, message);
      case "job_alive":
        return this.#clients.send(client, message);
      // The sender and receiver of the transfer handle these.
      case "transfer_chunks_want":
      case "transfer_chunks":
      case "transfer_want":
      case "transfer_block":
      case "transfer_credit":
      case "transfer_done":
      case "transfer_failed":
        return;
      case "job_lease":
      case "job_suitable":
      case "job_refused":
      case "job_following":
      case "job_peeked":
      case "job_model_stopping":
      case "job_accepted":
      case "job_metric":
      case "job_progress":
      case "job_log":
      case "job_done":
      case "job_failed":
      case "job_cancelled":
      case "job_lost": {
        const warning = `A client sent ${message.type}, which only workers may send`;
        const fields = { client_id: client };
        this.#effects.push({ type: "log", level: "warning", message: warning, fields });
        return;
      }
    }
    message satisfies never;
  }

  /** Stops or cancels a running job. For any other job, its record explains the refusal. */
  #end(
    client: PeerId,
    how: EndRequest,
    request: Extract<JobLookup, { type: "job_cancel" | "job_stop" }>,
    now: Instant,
  ): void {
    const { request_id: requestId, job_id: jobId } = request;
    const job = this.#slots.runningJob(jobId);
    if (job === undefined) return this.#lookUp(client, request);
    const grant = this.#permit(client, request, job);
    if (typeof grant !== "string") {
      return this.#clients.send(client, refusalMessage(request, grant));
    }
    const notice = grant === "supervisor" ? "The room's owner cancelled this job" : undefined;
    this.#slots.ask({ type: "end", client, requestId, jobId, how, notice }, now);
  }

  #permit(client: PeerId, request: JobLookup, job: JobOwnership): JobGrant | Refused {
    // A client that has left has no pass on record, and would pass for the room's owner.
    if (this.#clients.linkOf(client) === undefined) return UNKNOWN_JOB;
    return permit(this.#clients.asOwner(client), request, job, this.#isRevoked);
  }

  #lookUp(client: PeerId, request: JobLookup): void {
    const linkId = this.#clients.linkOf(client);
    if (linkId === undefined) return;
    const location = this.#slots.locate(request.job_id);
    this.#effects.push({ type: "look_up", asked: { client, linkId, request, location } });
  }

  #receive(client: PeerId, offer: Extract<NonInquiryMessage, { type: "transfer_offer" }>): void {
    const { job_id, purpose, manifest, is_fresh: isFresh } = offer;
    const linkId = this.#clients.linkOf(client);
    const inputs = purpose === "inputs" ? this.#slots.inputsFrom(client, job_id) : undefined;
    if (linkId === undefined) return;
    if (inputs === undefined || JSON.stringify(manifest) !== JSON.stringify(inputs)) {
      const reason = "The worker only accepts inputs for a reserved job";
      return this.#clients.send(client, { type: "transfer_failed", job_id, purpose, reason });
    }
    const files = { inputs, isFresh: isFresh === true };
    this.#effects.push({ type: "receive", linkId, jobId: job_id, ...files });
  }

  /** Adopts the recovered jobs whose slots are free, fills the CPU slots, and advances the drain. */
  #reconcile(now: Instant): void {
    while (!this.#isStopping && this.#slots.adoptNext(now)) {
      this.#slots.cancelRevoked(this.#isRevoked, now);
    }
    this.#slots.moveToCpu(now);
    this.#drain.reconcile({
      isBusy: this.#slots.isBusy,
      mayWantResults: this.#clients.downloaders.length > 0,
      isStopping: this.#isStopping,
    }, now);
  }
}
