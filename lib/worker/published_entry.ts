/** Owns a worker's entry in the room state. No other part of the worker publishes anything. */

import type { BackendName } from "../net/link/lifecycle/link.ts";
import type { MeshPeer } from "../net/room/mesh_peer.ts";
import type { WorkerHold } from "../protocol/worker/hold.ts";
import type { Metadata } from "../protocol/worker/worker.ts";
import { UpdateCoalescer } from "./update_coalescer.ts";
import type { JobHost } from "./job_host.ts";
import { describeWorker, type WorkerInfo } from "./worker_description.ts";

type DescribedJobs = Pick<JobHost, "info" | "slots" | "addListener">;

export class PublishedEntry {
  readonly #worker: WorkerInfo;
  readonly #rtc: BackendName;
  readonly #jobs: DescribedJobs;
  #publisher: UpdateCoalescer | undefined;
  #hold: WorkerHold | undefined;
  #needsRestart = false;

  constructor(worker: WorkerInfo, rtc: BackendName, jobs: DescribedJobs) {
    this.#worker = worker;
    this.#rtc = rtc;
    this.#jobs = jobs;
  }

  get metadata(): Metadata {
    const { info } = this.#jobs;
    const needsRestart = this.#needsRestart || info.needsRestart === true;
    return describeWorker(this.#worker, this.#rtc, { ...info, hold: this.#hold, needsRestart });
  }

  /** Publishes every change from now on. The peer has started with the current entry. */
  publishTo(peer: Pick<MeshPeer, "describe">): void {
    const { slots } = this.#jobs;
    const publish = () => peer.describe(this.metadata, slots.properties, slots.work);
    this.#publisher = new UpdateCoalescer(publish);
    this.#jobs.addListener(this.#publisher);
  }

  setHold(hold: WorkerHold | undefined): void {
    this.#hold = hold;
    this.changed();
  }

  setNeedsRestart(needsRestart: boolean): void {
    this.#needsRestart = needsRestart;
    this.changed();
  }

  changed(): void {
    this.#publisher?.changed();
  }

  /** Publishes what is waiting, and nothing afterwards. */
  close(): void {
    this.#publisher?.close();
  }
}
