/** Reads the slots and jobs of a worker's entry, the same way for one GPU as for several. */

import { decodeJson } from "../decoding/decode.ts";
import { declaredProperties, propertyOf } from "./property.ts";
import {
  type CurrentJob,
  currentJobSchema,
  type Metadata,
  type Properties,
  type SlotWork,
  type WorkerEntry,
} from "./worker.ts";

/** Maximum CPU slots of a worker. Higher: a larger entry, and more idle Python processes. */
export const CPU_SLOTS_MAX = 8;

/** An unoccupied slot. */
export const FREE_SLOT: SlotWork = { status: "available", current_job: null };

/** The part of an entry that describes its slots. */
export type Slotted = Pick<WorkerEntry, "status" | "metadata" | "slots">;

/**
 * Each slot of `worker`, in the shape of a worker with that one GPU: it has the slot's `status` and
 * `current_job`, and the GPU's properties on top of the machine's. Never empty.
 */
export function slotsOf<Worker extends Slotted>(worker: Worker): readonly Worker[] {
  const { slots, metadata } = worker;
  if (slots === undefined) return [worker];
  // Hot in every queue: `Object.assign` is several times as fast here as spreading and `delete`.
  return slots.map(({ properties, status, current_job }) =>
    Object.assign({}, worker, {
      status,
      current_job,
      slots: undefined,
      metadata: {
        tags: metadata.tags,
        properties: Object.assign({}, metadata.properties, properties),
      } satisfies Required<Metadata>,
    })
  );
}

/** A job that holds slots of a worker. */
export interface SlottedJob extends CurrentJob {
  /** False while its slots are only reserved. */
  readonly isStarted: boolean;
  /** How many GPUs it holds: 0 in a CPU slot. */
  readonly gpus: number;
}

/** The jobs that hold slots of `worker`, each once. */
export function jobsOf(
  worker: Slotted & Pick<WorkerEntry, "current_job">,
): readonly SlottedJob[] {
  const onCpu = cpuJobsOf(worker);
  if (worker.slots === undefined && worker.current_job === null) return onCpu;
  const jobs = new Map<string, SlottedJob>();
  for (const { status, current_job: job } of worker.slots ?? [worker]) {
    if (job === null || status === "left") continue;
    const key = `${job.job_id} ${job.client_id}`;
    const gpus = (jobs.get(key)?.gpus ?? 0) + 1;
    jobs.set(key, { isStarted: status !== "reserved", gpus, ...job });
  }
  // A run that is moving is in both places for a moment.
  return [...jobs.values(), ...onCpu.filter((job) => !jobs.has(`${job.job_id} ${job.client_id}`))];
}

/** Returns the property that advertises the runs in a worker's CPU slots. */
export function cpuJobProperties(jobs: readonly CurrentJob[]): Properties {
  if (jobs.length === 0) return {};
  return declaredProperties({ cpu_jobs: jobs.map((job) => JSON.stringify(job)) });
}

/** The runs of `worker` that have released their GPUs. */
export function cpuJobsOf({ status, metadata }: Slotted): readonly SlottedJob[] {
  const listed = propertyOf(metadata, "cpu_jobs");
  if (listed === undefined || status === "left") return [];
  return listed.slice(0, CPU_SLOTS_MAX).flatMap((text) => {
    const job = decodeJson(text, currentJobSchema);
    return job.ok ? [{ isStarted: true, gpus: 0, ...job.value }] : [];
  });
}
