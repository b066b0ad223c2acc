/** Simulates a worker in the race: its machine's disk, and one job service per incarnation. */

import { isPeerId, type JobId, type LinkId, type PeerId } from "../../../../lib/base/id.ts";
import { below, pick } from "../../../../lib/base/random.ts";
import type { JobMessage } from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import { FREE_SLOT } from "../../../../lib/protocol/worker/slots.ts";
import type { Properties } from "../../../../lib/protocol/worker/worker.ts";
import { SimClock } from "../base/sim_clock.ts";
import { JobDisk } from "../job/job_disk.ts";
import { SimulatedJobService } from "../job/job_service.ts";
import type { Shown } from "../job/job_watcher.ts";
import type { JobWorld } from "./job_world.ts";

const RESTART_MS_MAX = 8_000;
/** The downtime of a machine that needs repair, which is longer than clients try to reconnect. */
const REPAIRED_MS = 60_000;
const SHUTDOWN_MS_MAX = 200;
const GPU_FAULT_MS_MAX = 20_000;
/** A client's link. Newer links have higher numbers. */
export interface ClientLink {
  readonly number: number;
  readonly linkId: LinkId;
}

export class JobWorker {
  readonly name: string;
  readonly peerId: PeerId;
  readonly #world: JobWorld;
  readonly #disk = new JobDisk();
  /** The job service of the current incarnation, or `undefined` while the worker is down. */
  #jobService: SimulatedJobService | undefined;
  #shown: Shown = [];
  /** The newest link of each client. */
  readonly #links = new Map<PeerId, ClientLink>();
  readonly #gpus: Properties[];

  constructor(number: number, world: JobWorld) {
    this.name = `gpu-${number}`;
    const peerId = `${this.name}-aaaaaaaaaa`;
    if (!isPeerId(peerId)) throw new Error(`Expected a peer id, got ${peerId}`);
    this.peerId = peerId;
    this.#world = world;
    const memoryMb = number % 4 === 0 ? [24_000, 8_000, 24_000] : [24_000];
    this.#gpus = memoryMb.map((gpu_memory_mb) => ({ gpu_memory_mb }));
    this.begin();
  }

  get jobService(): SimulatedJobService | undefined {
    return this.#jobService;
  }

  /** The jobs on its disk. */
  get jobIds(): readonly JobId[] {
    return this.#disk.folders.map(({ jobId }) => jobId);
  }

  /** Whether clients would ask it. */
  get seemsFree(): boolean {
    return this.#jobService !== undefined &&
      this.#shown.some(({ status }) => status === "available");
  }

  /** Handles a client's message, unless it came on an outdated link. */
  hear(client: PeerId, link: ClientLink, message: JobMessage | TransferMessage): void {
    const { number } = this.#links.get(client) ?? { number: -1 };
    if (this.#jobService === undefined || link.number < number) return;
    if (link.number > number) {
      this.#links.set(client, link);
      this.#jobService.welcome(client, link.linkId);
    }
    this.#jobService?.hear(client, message);
  }

  /** Handles the end of a client's link. A newer link may already be open. */
  leave(client: PeerId, { linkId }: ClientLink): void {
    this.#jobService?.leave(client, linkId);
  }

  /**
   * Kills the process and schedules its restart. Its trainers survive unless `losesPower` is set.
   */
  crash(losesPower: boolean): void {
    if (this.#jobService === undefined) return;
    this.#jobService = undefined;
    this.#links.clear();
    this.#world.cutOff(this);
    if (losesPower) this.#disk.losePower();
    const { random, timeline } = this.#world;
    const awayMs = random.next() < 0.1 ? REPAIRED_MS : below(RESTART_MS_MAX, random);
    timeline.after(100 + awayMs, () => this.begin());
  }

  /** Shuts the machine down and starts it again. The worker may or may not see its trainers end. */
  reboot(): void {
    const { random, timeline } = this.#world;
    this.#disk.terminateTrainers();
    timeline.after(
      random.next() < 0.5 ? 0 : below(SHUTDOWN_MS_MAX, random),
      () => this.crash(true),
    );
  }

  /** Asks the process to drain. */
  drain(): void {
    this.#jobService?.drain();
  }

  /** Makes a random GPU fail for a while. */
  failGpu(): void {
    const { random, timeline } = this.#world;
    const gpu = pick(this.#gpus, random) ?? {};
    gpu["gpu_fault"] = "It fell off the bus";
    timeline.after(below(GPU_FAULT_MS_MAX, random), () => delete gpu["gpu_fault"]);
  }

  /** Kills a trainer together with its supervisor. */
  killTrainer(): void {
    this.#disk.running?.lose();
  }

  /** Starts the process. */
  begin(): void {
    const { createJobs, random, referee, timeline } = this.#world;
    this.#shown = this.#gpus.map(() => FREE_SLOT);
    const clock = new SimClock(timeline, this.name);
    const jobService: SimulatedJobService = new SimulatedJobService({
      name: this.name,
      disk: this.#disk,
      timeline,
      random,
      watcher: referee,
      createJobs,
      now: () => clock.now(),
      later: (delayMs, action) =>
        timeline.after(delayMs, () => {
          if (this.#jobService === jobService) action();
        }),
      tell: (linkId, message) => {
        this.#world.tell(linkId, message);
      },
      // A client with a newer link already knows that the older one has ended.
      drop: () => {},
      status: (slots) => {
        this.#shown = slots;
      },
      shown: () => this.#shown,
      settledAt: () => 0,
      refusalOf: () => undefined,
      gpus: () => this.#gpus,
      lacksFileOf: (jobId) => this.#lacksFileOf(jobId),
      drained: () => this.crash(false),
    });
    this.#jobService = jobService;
    jobService.takeUp();
  }

  /** Each machine lacks a file for a different fifth of the jobs. */
  #lacksFileOf(jobId: JobId): boolean {
    const sum = [...`${this.name}${jobId}`].reduce((sum, letter) => sum + letter.charCodeAt(0), 0);
    return sum % 5 === 0;
  }
}
