/** Checks that a job gets a slot only if the machine can run it and its client still wants it. */

import type { JobId } from "../../../../lib/base/id.ts";
import type { JobEffect } from "../../../../lib/worker/core/jobs/job_effect.ts";
import type { JobInput } from "../../../../lib/worker/core/jobs/job_input.ts";
import type { WatchedJobService } from "../job/job_watcher.ts";
import { Violation } from "./violation.ts";

/** Tracks the slot grants of one simulation. */
export class JobGrants {
  /** The jobs that clients have released since they last asked for them. */
  readonly #released = new Map<WatchedJobService, Set<JobId>>();
  /** The GPU memory in MB that jobs asked for. */
  readonly #memoryMb = new Map<JobId, number>();

  /** Records a client's request for a slot, or its release of one. */
  hear(service: WatchedJobService, input: JobInput): void {
    const released = this.#released.get(service) ?? new Set<JobId>();
    this.#released.set(service, released);
    if (input.type === "client_inquired") released.delete(input.request.job_id);
    if (input.type === "client_inquired" && input.request.type === "job_reserve") {
      this.#memoryMb.set(input.request.job_id, input.request.min_gpu_memory_mb ?? 0);
    }
    if (input.type === "client_said" && input.message.type === "job_release") {
      released.add(input.message.job_id);
    }
  }

  /** Checks a worker's grant of slots to a job. */
  check(
    service: WatchedJobService,
    { jobId, slots, spec: { gpus = 1 } }: Extract<JobEffect, { type: "prepare" }>,
  ): void {
    if (slots.length !== gpus) throw new Violation(`${jobId} gets ${slots.length} of ${gpus} GPUs`);
    const grant = `${service.name} gives its slot to ${jobId}`;
    const lacking = service.lackingFor(jobId, slots, this.#memoryMb.get(jobId) ?? 0);
    if (lacking !== undefined) throw new Violation(`${grant}, which it cannot run: ${lacking}`);
    if (this.#released.get(service)?.has(jobId) !== true) return;
    throw new Violation(`${grant}, which its client has let go of`);
  }
}
