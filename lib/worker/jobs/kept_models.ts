/**
 * Tracks the models that batches keep on GPUs between their tasks. Such a GPU counts as free, so the
 * queue may give it to anyone.
 *
 * 1. A task that leaves a model behind is not checked for its release of the GPU.
 * 2. That check is made when the model's process ends, or when anything else is to run on the GPU.
 *    The model is then unloaded first.
 * 3. Without a driver to query, the GPU is free once the model's fork has exited.
 */

import type { JobId } from "../../base/id.ts";
import type { ModelHolder } from "../trainer/warm_slot.ts";
import type { JobGpu } from "./job_gpu.ts";
import type { LeftoverWatch } from "./leftover_watch.ts";

/** Whether a run may start on its GPUs. */
export type GpuTakeover =
  /** `usedMb` is the memory in use on the fullest one, without the run's own model. */
  | { readonly type: "free"; readonly usedMb: number | undefined }
  | { readonly type: "held"; readonly reason: string };

interface Claim {
  readonly jobId: JobId;
  readonly slot: number;
  /** The memory in use, unless a model was on the GPU. */
  readonly reading: Promise<number | undefined> | undefined;
}

interface KeptModel {
  readonly holder: ModelHolder;
  /** The memory in use before it was loaded. */
  readonly usedBeforeMb: number | undefined;
  /** The last run that has used it, and whether that still has the GPU. */
  jobId: JobId;
  isInUse: boolean;
  hasEnded: boolean;
  /** Set once it is being unloaded. Resolves to what still holds the GPU, if anything. */
  unloaded?: Promise<string | undefined>;
}

export class KeptModels {
  readonly #gpus: readonly JobGpu[];
  readonly #leftovers: Pick<LeftoverWatch, "clearModel">;
  /** By slot. */
  readonly #models = new Map<number, KeptModel>();

  constructor(gpus: readonly JobGpu[], leftovers: Pick<LeftoverWatch, "clearModel">) {
    this.#gpus = gpus;
    this.#leftovers = leftovers;
  }

  /** Whether a model may be on that slot's GPU. */
  isOn(slot: number): boolean {
    return this.#models.has(slot);
  }

  /** Whether a run may leave its model on its GPU. */
  isKeptFor(jobId: JobId): boolean {
    return this.#usedBy(jobId).some(([, model]) => !model.hasEnded);
  }

  /**
   * Starts to read a new run's GPUs. Returns a function that frees them of any model but that of
   * `holder`, the process in which the run will start.
   */
  claim(
    jobId: JobId,
    slots: readonly number[],
  ): (holder: ModelHolder | undefined) => Promise<GpuTakeover> {
    const claims = slots.map((slot) => ({
      jobId,
      slot,
      reading: this.isOn(slot) ? undefined : this.#gpus[slot]?.memoryUsedMb(),
    }));
    return async (holder) => {
      const outcomes = await Promise.all(claims.map((claim) => this.#take(claim, holder)));
      const used = outcomes.flatMap((one) => one.type === "free" ? one.usedMb ?? [] : []);
      return outcomes.find(({ type }) => type === "held") ??
        { type: "free", usedMb: used.length === 0 ? undefined : Math.max(...used) };
    };
  }

  /** A run has left its GPU, and the model stays for the next task. */
  keep(jobId: JobId): void {
    for (const [slot, model] of this.#usedBy(jobId)) {
      model.isInUse = false;
      if (model.hasEnded) this.unload(slot);
    }
  }

  /** Frees a GPU that no run has. Returns what still holds it, if anything. Never rejects. */
  async unload(slot: number): Promise<string | undefined> {
    const model = this.#models.get(slot);
    if (model === undefined || model.isInUse) return undefined;
    return await (model.unloaded ??= this.#unload(slot, model));
  }

  /** A run has ended together with its model, so its own release of the GPU is checked. */
  forget(jobId: JobId): void {
    for (const [slot] of this.#usedBy(jobId)) this.#models.delete(slot);
  }

  #usedBy(jobId: JobId): [number, KeptModel][] {
    return [...this.#models].filter(([, model]) => model.isInUse && model.jobId === jobId);
  }

  async #take(
    { jobId, slot, reading }: Claim,
    holder: ModelHolder | undefined,
  ): Promise<GpuTakeover> {
    const gpu = this.#gpus[slot];
    const kept = this.#models.get(slot);
    // The slot has a new run, so the last one has left it.
    if (kept !== undefined) kept.isInUse = kept.holder === holder && kept.unloaded === undefined;
    if (kept?.isInUse) {
      kept.jobId = jobId;
      return { type: "free", usedMb: kept.usedBeforeMb };
    }
    const reason = await this.unload(slot);
    if (reason !== undefined) return { type: "held", reason };
    const usedMb = await (reading ?? gpu?.memoryUsedMb());
    if (holder !== undefined) {
      await holder.reuseForks();
      const model = { holder, usedBeforeMb: usedMb, jobId, isInUse: true, hasEnded: false };
      this.#models.set(slot, model);
      holder.ended.then(() => {
        model.hasEnded = true;
        if (this.#models.get(slot) === model) this.unload(slot);
      });
    }
    return { type: "free", usedMb };
  }

  async #unload(slot: number, model: KeptModel): Promise<string | undefined> {
    const { holder, jobId, usedBeforeMb } = model;
    if (!await holder.unload() && this.#gpus[slot] === undefined) {
      // It stays on record, so that the next run waits for it again.
      delete model.unloaded;
      return `The process with the model of ${jobId} has not exited, and may still be using the ` +
        `GPU; check ps -s ${holder.pid} on the worker`;
    }
    const ended = { trainerPid: holder.pid, usedBeforeMb };
    const reason = await this.#leftovers.clearModel(jobId, slot, ended);
    this.#models.delete(slot);
    return reason;
  }
}
