/**
 * Adds jobs to a simulated lab: a disk per machine, and a job service per worker incarnation, wired
 * up as in the real runtime.
 */

import type { PeerId } from "../../../../lib/base/id.ts";
import { pick, type Random } from "../../../../lib/base/random.ts";
import { WorkerJobs } from "../../../../lib/worker/core/jobs/worker_jobs.ts";
import type { Timeline } from "../base/timeline.ts";
import { JobDisk } from "../job/job_disk.ts";
import { SimulatedJobService } from "../job/job_service.ts";
import type { JobsFactory } from "../job/job_surroundings.ts";
import type { JobWatcher } from "../job/job_watcher.ts";
import type { LinkLayer } from "../network/link_layer.ts";
import type { WireCheck } from "../network/wire_check.ts";
import type { WorkerLife } from "./worker_life.ts";

export interface WorkshopOptions {
  readonly timeline: Timeline;
  readonly links: LinkLayer;
  readonly wire: WireCheck;
  /** A separate generator, so that the seeds of rooms without jobs are unaffected. */
  readonly random: Random;
  readonly watcher: JobWatcher;
  readonly createJobs?: JobsFactory | undefined;
}

export class Workshop {
  readonly #options: WorkshopOptions;
  readonly #disks = new Map<PeerId, JobDisk>();

  constructor(options: WorkshopOptions) {
    this.#options = options;
  }

  /** Creates the job service of a new incarnation. */
  open(life: WorkerLife): SimulatedJobService {
    const { createJobs, links, wire, ...parts } = this.#options;
    return new SimulatedJobService({
      ...parts,
      name: life.name,
      disk: this.#diskOf(life.peerId),
      createJobs: createJobs ?? ((options) => new WorkerJobs(options)),
      now: () => life.now,
      later: (delayMs, action) => life.process.later(delayMs, action),
      tell: (linkId, message) => links.send(life, linkId, wire.client(message)),
      drop: (linkId, reason) => links.drop(life, linkId, reason),
      status: (slots) => life.workIn(slots),
      shown: () => life.slots,
      known: () => life.entry,
      settledAt: () => life.state === "running" ? life.unsettledAt : Infinity,
      refusalOf: (client, jobId, slot) => life.node.refusalOf(client, jobId, slot),
      gpus: () => life.gpus,
      lacksFileOf: () => false,
      drained: () => {},
    });
  }

  /** Kills a random trainer together with its supervisor. */
  killTrainer(): void {
    const running = [...this.#disks.values()].flatMap(({ running }) => running ?? []);
    pick(running, this.#options.random)?.lose();
  }

  #diskOf(machine: PeerId): JobDisk {
    const disk = this.#disks.get(machine) ?? new JobDisk();
    this.#disks.set(machine, disk);
    return disk;
  }
}
