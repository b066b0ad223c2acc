/**
 * Manages a worker's slots, one per GPU: routes inputs to a job's slot and forwards the slots'
 * effects.
 *
 * A multi-GPU job runs in its first slot, the lead. Its other slots stay idle and report the lead's
 * status.
 *
 * When a run has finished its GPU work, it moves to a _CPU slot_, which exists only while it has that
 * run. If the worker is at its limit of CPU slots, the run keeps its GPUs until a CPU slot is free, so
 * CPU work cannot pile up. A job that needs no GPU at all leases a CPU slot from the start.
 */

import type { JobId, PeerId } from "../../../base/id.ts";
import type { Instant } from "../../../base/time.ts";
import {
  type JobOwner,
  type JobOwnership,
  mandatedOwner,
  type ReportedOutput,
} from "../../../files/core/job_record.ts";
import { kindTraits } from "../../../protocol/job/job_kind.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import { rankGpus } from "../../../protocol/worker/gpu_fit.ts";
import { CPU_SLOTS_MAX } from "../../../protocol/worker/slots.ts";
import type { SlotWork } from "../../../protocol/worker/worker.ts";
import { isExportOnly } from "../../../sleap/runner/prediction_export.ts";
import { runnerCalled } from "../../../sleap/runner/registry.ts";
import { refusalMessage, type Refused } from "../slot/refusal.ts";
import { JobSlot } from "../slot/slot.ts";
import type { SlotEffect } from "../slot/slot_effect.ts";
import type { SlotInput, Verdict } from "../slot/slot_input.ts";
import type { ClientTable } from "./client_table.ts";
import type { JobOutbox } from "./job_effect.ts";
import type { JobConditions, JobInquiry, JobLocation } from "./pending_request.ts";
import type { Survivor } from "./recovery.ts";

const RECOVERING: Refused = {
  code: "busy",
  reason: "The worker is recovering its jobs after a restart",
};

const NO_CPU_SLOT: Refused = { code: "busy", reason: "All CPU slots of the worker are in use" };

/** A client's request for slots. */
type Reservation = Extract<JobInquiry, { type: "job_reserve" }>;

/** A job that holds a slot. */
interface HeldJob extends JobOwnership {
  /** Empty in a CPU slot. */
  readonly slots: readonly number[];
  readonly isExport: boolean;
  /** The position reached in its trainer's output; absent before the first report. */
  readonly reported?: ReportedOutput | undefined;
}

export class JobSlots {
  readonly #emit: JobOutbox;
  readonly #clients: ClientTable;
  readonly #slots: readonly JobSlot[];
  readonly #cpuSlotCount: number;
  readonly #cpuSlots = new Map<JobId, JobSlot>();
  /** Never has a job. It tracks whether the whole worker is closed or obstructed. */
  readonly #cpuGate = new JobSlot();
  /** The runs that wait for a CPU slot, in order. */
  readonly #movable = new Set<JobId>();
  readonly #held = new Map<JobId, HeldJob>();
  /** The latest status of each slot. */
  readonly #statuses = new WeakMap<JobSlot, Extract<SlotEffect, { type: "status" }>>();
  /** The status last published to the room, as JSON. */
  #publishedJson = "";
  /** Jobs from before a restart that have not been adopted yet. */
  #survivors: readonly Survivor[] = [];

  constructor(emit: JobOutbox, clients: ClientTable, count: number, cpuSlotCount = 0) {
    this.#cpuSlotCount = cpuSlotCount;
    this.#slots = Array.from({ length: count }, () => new JobSlot());
    this.#emit = emit;
    this.#clients = clients;
  }

  get isBusy(): boolean {
    return this.#cpuSlots.size > 0 || this.#slots.some(({ jobId }) => jobId !== undefined);
  }

  /** Whether a slot of the kind that `spec` needs has no job. */
  hasFreeFor(spec: Reservation["spec"]): boolean {
    if (!isExportOnly(spec)) return this.#leads.some(({ jobId }) => jobId === undefined);
    // One export may exceed the count. The runs of a long batch would take each slot before it.
    const hasExport = this.#held.values().some(({ isExport }) => isExport);
    return this.#cpuSlots.size < (hasExport ? this.#cpuSlotCount : CPU_SLOTS_MAX);
  }

  /** When each slot is expected to be free; `undefined` if unknown. */
  get freeAt(): readonly (Instant | undefined)[] {
    return this.#leads.map(({ freeAt }) => freeAt);
  }

  locate(jobId: JobId): JobLocation {
    const slot = this.#slotOf(jobId);
    return { isHere: slot !== undefined, sequence: slot?.sequenceOf(jobId) };
  }

  /** Returns a job's ownership, or `undefined` unless it is running. */
  runningJob(jobId: JobId): JobOwnership | undefined {
    return this.locate(jobId).sequence === undefined ? undefined : this.#held.get(jobId);
  }

  /** Returns the inputs that `client` must upload for its leased job. */
  inputsFrom(client: PeerId, jobId: JobId): Manifest | undefined {
    return this.#slotOf(jobId)?.inputsFrom(client, jobId);
  }

  /** Applies an input to every slot, or to those in `only`. */
  stepAll(input: SlotInput, now: Instant, only?: readonly number[]): void {
    if (only === undefined) this.#cpuGate.step(input, now);
    const steps = this.#slots.filter((_, position) => only?.includes(position) ?? true)
      .concat(only === undefined ? [...this.#cpuSlots.values()] : [])
      .flatMap((slot) => slot.step(input, now).map((effect) => ({ slot, effect })));
    // Record all statuses first, so that the room gets them in one update.
    for (const { slot, effect } of steps) {
      if (effect.type === "status") this.#statuses.set(slot, effect);
    }
    for (const { slot, effect } of steps) this.#forward(effect, slot);
  }

  /** Applies an input to the job's slot, if it has one. */
  step(jobId: JobId, input: SlotInput, now: Instant): void {
    const slot = this.#slotOf(jobId);
    if (slot !== undefined) this.#step(slot, input, now);
  }

  /**
   * Passes a request to the job's slot. Without one, another slot refuses it, preferably a free
   * one.
   */
  ask(request: Extract<SlotInput, { type: "start" | "end" }>, now: Instant): void {
    const slot = this.#slotOf(request.jobId) ??
      this.#slots.find(({ jobId }) => jobId === undefined) ?? this.#slots[0];
    if (slot !== undefined) this.#step(slot, request, now);
  }

  /** Expires overdue leases and renews the others of `client`. Returns whether any expired. */
  expireLeases(client: PeerId, now: Instant): boolean {
    const before = this.#held.size;
    this.stepAll({ type: "alive", client }, now);
    return this.#held.size < before;
  }

  /** Leases slots to a job, or tells its client why not. */
  reserve(client: PeerId, request: Reservation, conditions: JobConditions, now: Instant): void {
    const { request_id: requestId, job_id: jobId, spec, inputs } = request;
    const input = { type: "reserve", client, requestId, jobId, spec, inputs } as const;
    if (this.#held.has(jobId)) return this.step(jobId, input, now);
    const awaited = this.#survivors.flatMap(({ slots = [] }) => slots);
    const refusals = this.#leads.map((slot, position) =>
      slot.refusalAt(now) ?? (awaited.includes(position) ? RECOVERING : undefined)
    );
    const slots = isExportOnly(spec)
      ? this.#cpuGate.refusalAt(now) ?? (this.hasFreeFor(spec) ? [] : NO_CPU_SLOT)
      : chooseSlots(request, refusals, conditions);
    if ("code" in slots) return this.#clients.send(client, refusalMessage(request, slots));
    const owner = mandatedOwner(spec) ?? this.#clients.asOwner(client);
    this.#held.set(jobId, {
      owner,
      mandate: spec.run?.mandate,
      slots,
      isExport: isExportOnly(spec),
    });
    if (slots.length === 0) this.#addCpuSlot(jobId);
    this.step(jobId, input, now);
  }

  /** Delivers a timer to its slot. A CPU slot is named by its job. */
  wake(name: number | JobId, now: Instant): void {
    const slot = typeof name === "number" ? this.#slots[name] : this.#cpuSlots.get(name);
    if (slot !== undefined) this.#step(slot, { type: "woke" }, now);
  }

  /**
   * Applies an input from the trainer's output, and records the position reached in that output.
   */
  reportOutput(jobId: JobId, input: SlotInput, reported: ReportedOutput, now: Instant): void {
    const held = this.#held.get(jobId);
    if (held === undefined) return;
    this.#held.set(jobId, { ...held, reported });
    this.step(jobId, input, now);
  }

  /** Queues recovered jobs for adoption, in order. Their slots are not leased meanwhile. */
  expect(survivors: readonly Survivor[]): void {
    this.#survivors = survivors;
  }

  /** Adopts the first recovered job whose slots are free. Returns whether there was one. */
  adoptNext(now: Instant): boolean {
    for (const survivor of this.#survivors) {
      const free = this.#leads.flatMap(({ jobId }, slot) => jobId === undefined ? [slot] : []);
      const { slots: own = [], isOnCpu = isExportOnly(survivor.spec) } = survivor;
      const slots = isOnCpu ? [] : own.length > 0 ? own : free.slice(0, 1);
      const isFree = slots.length > 0 && slots.every((slot) => free.includes(slot));
      if (!isOnCpu && !isFree) continue;
      this.#survivors = this.#survivors.filter((other) => other !== survivor);
      this.#adopt(survivor, slots, now);
      return true;
    }
    return false;
  }

  setGpuUse(jobId: JobId, isNeeded: boolean): void {
    const hasGpu = this.runningJob(jobId) !== undefined && !this.#cpuSlots.has(jobId);
    if (hasGpu && !isNeeded) this.#movable.add(jobId);
    else this.#movable.delete(jobId);
  }

  /** Frees the GPUs of the runs that do not need them, as far as there are CPU slots. */
  moveToCpu(now: Instant): void {
    for (const jobId of this.#movable) {
      const lead = this.#slotOf(jobId);
      if (lead === undefined || this.#cpuSlots.size >= this.#cpuSlotCount) return;
      this.#movable.delete(jobId);
      this.#held.set(jobId, { ...this.#jobOf(jobId), slots: [] });
      this.#cpuSlots.set(jobId, lead.successor());
      this.#log("The job continues in a CPU slot, so that another can start", { job_id: jobId });
      this.#emit({ type: "left_gpu", jobId });
      // In this order, the room sees the run at all times.
      this.#publishCpuJobs();
      this.#step(lead, { type: "moved" }, now);
    }
  }

  end(jobId: JobId, verdict: Verdict, now: Instant): void {
    const reason = "reason" in verdict && verdict.reason !== undefined
      ? { reason: verdict.reason }
      : {};
    const { activity } = kindTraits(this.#slotOf(jobId)?.kind);
    this.#log(`${activity} ended: ${verdict.type}`, { job_id: jobId, ...reason });
    this.step(jobId, { type: "ended", verdict }, now);
    this.#held.delete(jobId);
    this.#movable.delete(jobId);
    if (this.#cpuSlots.delete(jobId)) this.#publishCpuJobs();
    this.#emit({ type: "release", jobId });
  }

  /** Cancels the jobs and leases of removed members. */
  cancelRevoked(isRevoked: (owner: JobOwner) => boolean, now: Instant): void {
    const reason = "The person who submitted this job was removed from the room";
    for (const [jobId, { owner }] of [...this.#held]) {
      if (isRevoked(owner)) this.step(jobId, { type: "put_out", reason }, now);
    }
  }

  /** Gives a recovered job its slots again and resumes reporting where it stopped. */
  #adopt(survivor: Survivor, slots: readonly number[], now: Instant): void {
    const { jobId, owner, spec, sequence, startedAt, told: reported } = survivor;
    this.#held.set(jobId, {
      owner,
      mandate: spec.run?.mandate,
      slots,
      reported,
      isExport: isExportOnly(spec),
    });
    if (slots.length === 0) this.#addCpuSlot(jobId);
    this.#emit({ type: "take_up", jobId, slots });
    const adopted = { client: owner.client_id, jobId, spec, sequence, startedAt: startedAt ?? now };
    this.step(jobId, { type: "adopted", ...adopted }, now);
    if (startedAt !== undefined) {
      return this.#emit({ type: "run", jobId, slots, owner, spec, reported });
    }
    this.end(jobId, { type: "lost", reason: "The worker stopped before the trainer started" }, now);
  }

  #addCpuSlot(jobId: JobId): void {
    this.#cpuSlots.set(jobId, new JobSlot());
    this.#publishCpuJobs();
  }

  /** The lead of each slot: the first slot of the job that holds it, or else the slot itself. */
  get #leads(): readonly JobSlot[] {
    const leads = [...this.#slots];
    for (const [jobId, { slots }] of this.#held) {
      const lead = this.#slotOf(jobId);
      if (lead?.jobId === jobId) slots.forEach((slot) => leads[slot] = lead);
    }
    return leads;
  }

  #slotOf(jobId: JobId): JobSlot | undefined {
    const [first] = this.#held.get(jobId)?.slots ?? [];
    return first === undefined ? this.#cpuSlots.get(jobId) : this.#slots[first];
  }

  #step(slot: JobSlot, input: SlotInput, now: Instant): void {
    for (const effect of slot.step(input, now)) this.#forward(effect, slot);
  }

  #forward(effect: SlotEffect, slot: JobSlot): void {
    switch (effect.type) {
      case "tell":
        return this.#clients.send(effect.client, effect.message);
      case "subscribe":
        return this.#clients.subscribe(effect.client, effect.jobId);
      case "report": {
        const { event } = effect;
        this.#emit({ type: "note", event, reported: this.#held.get(event.job_id)?.reported });
        return this.#clients.publish(event);
      }
      case "prepare": {
        const { jobId, spec, inputs } = effect;
        const { owner, slots } = this.#jobOf(jobId);
        return this.#emit({ type: "prepare", jobId, slots, owner, spec, inputs });
      }
      case "run": {
        const { owner, slots } = this.#jobOf(effect.jobId);
        return this.#emit({ ...effect, owner, slots, reported: undefined });
      }
      case "end":
        this.#log(`Stopping the training: ${effect.how}`, { job_id: effect.jobId });
        return this.#emit(effect);
      case "discard":
        this.#held.delete(effect.jobId);
        if (this.#cpuSlots.delete(effect.jobId)) this.#publishCpuJobs();
        return this.#emit(effect);
      case "status":
        this.#statuses.set(slot, effect);
        return this.#publishStatus();
      case "wake": {
        const position = this.#slots.indexOf(slot);
        return this.#emit({ ...effect, slot: position < 0 ? slot.jobId : position });
      }
    }
    effect satisfies never;
  }

  #publishStatus(): void {
    const slots = this.#leads.map((slot): SlotWork => {
      const { status = "available", currentJob: job = null } = this.#statuses.get(slot) ?? {};
      // A slot knows only the client's ID. Add the owner's pass, which has their name.
      return {
        status,
        current_job: job && { job_id: job.job_id, ...this.#jobOf(job.job_id).owner },
      };
    });
    const reported = JSON.stringify(slots);
    if (reported !== this.#publishedJson) this.#emit({ type: "status", slots });
    this.#publishedJson = reported;
  }

  #publishCpuJobs(): void {
    const jobs = [...this.#cpuSlots.keys()]
      .map((job_id) => ({ job_id, ...this.#jobOf(job_id).owner }));
    this.#emit({ type: "cpu_jobs", jobs });
  }

  #jobOf(jobId: JobId): HeldJob {
    const held = this.#held.get(jobId);
    if (held === undefined) throw new Error(`${jobId} has no slot`);
    return held;
  }

  #log(message: string, fields: Readonly<Record<string, string>>): void {
    this.#emit({ type: "log", level: "info", message, fields });
  }
}

/**
 * Returns the indexes of as many slots as the job needs, or the refusal.
 *
 * @param refusals For each slot, why it cannot be given to any job.
 */
function chooseSlots(
  { spec: { gpus: count = 1, runner, run }, min_gpu_memory_mb = 0 }: Reservation,
  refusals: readonly (Refused | undefined)[],
  { gpus, queueRefusals = [] }: JobConditions,
): readonly number[] | Refused {
  const needs = { min_gpu_memory_mb, free_gpu_memory_mb: runnerCalled(runner)?.freeGpuMemoryMb };
  const fitting = gpus === undefined ? [...refusals.keys()] : rankGpus(gpus, needs);
  const refusalOf = (slot: number): Refused | undefined => {
    const reason = queueRefusals[slot];
    return refusals[slot] ?? (reason === undefined ? undefined : { code: "busy", reason });
  };
  const free = fitting.filter((slot) => refusalOf(slot) === undefined);
  const isSuspect = (slot: number) =>
    Number(run?.suspects?.includes(String(gpus?.[slot]?.["gpu_uuid"])) === true);
  if (free.length >= count) {
    return free.toSorted((one, other) => isSuspect(one) - isSuspect(other)).slice(0, count);
  }
  const [soonest] = fitting.flatMap((slot) => refusalOf(slot) ?? []).toSorted((one, other) =>
    (one.retryAfterMs ?? Number.MAX_VALUE) - (other.retryAfterMs ?? Number.MAX_VALUE)
  );
  return soonest ?? {
    code: "closed",
    reason:
      `The job needs ${count} working GPU${count === 1 ? "" : "s"} with enough free memory; ` +
      `the worker has ${fitting.length} now`,
  };
}
