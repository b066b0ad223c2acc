/**
 * Performs the effects of the real `WorkerJobs` with a simulated disk, trainer and network. It is
 * the counterpart of `lib/worker/jobs/job_service.ts`.
 */

import type { JobId, LinkId, PeerId } from "../../../../lib/base/id.ts";
import { below } from "../../../../lib/base/random.ts";
import { msBetween } from "../../../../lib/base/time.ts";
import type { JobMessage } from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import type { JobEffect } from "../../../../lib/worker/core/jobs/job_effect.ts";
import type { JobInput } from "../../../../lib/worker/core/jobs/job_input.ts";
import type { JobConditions } from "../../../../lib/worker/core/jobs/pending_request.ts";
import type { SimTime } from "../base/timeline.ts";
import { JobExecutor } from "./job_executor.ts";
import { JobReplays } from "./job_replays.ts";
import type { JobSurroundings, SimulatedJobs } from "./job_surroundings.ts";
import type { Shown, WatchedJob, WatchedJobService } from "./job_watcher.ts";

/** The longest upload of a job's inputs. */
const UPLOAD_MS_MAX = 8_000;
/** The longest disk read of a job's record or events. */
const LOOK_MS_MAX = 200;
/** The longest check that the machine can run a job. Network disks may hang. */
const EXAMINE_MS_MAX = 3_000;
/**
 * How long a draining worker waits for clients to fetch results. It is shorter than in production,
 * so that seeds reach it.
 */
const SERVE_MS = 5_000;

type Effect<Type extends JobEffect["type"]> = Extract<JobEffect, { type: Type }>;

/** The job service of one worker incarnation. */
export class SimulatedJobService implements WatchedJobService {
  readonly #options: JobSurroundings;
  readonly #jobs: SimulatedJobs;
  readonly #benches = new Map<JobId, JobExecutor>();
  readonly #inputs: JobInput[] = [];
  readonly #replays: JobReplays;
  readonly #uploads = new Map<JobId, Effect<"receive">>();
  readonly #held = new Map<JobId, WatchedJob>();
  #isStepping = false;
  #isClosed = false;
  #isOver = false;

  constructor(options: JobSurroundings) {
    const { createJobs, disk, gpus } = options;
    this.#options = options;
    const offer = { runners: ["demo"], executables: { programs: {} }, slotCount: gpus().length };
    this.#jobs = createJobs({ offer, serveMs: SERVE_MS });
    this.#replays = new JobReplays({
      eventsOf: (jobId) => disk.get(jobId)?.events ?? [],
      soon: (action) => this.#soon(action),
      tell: (linkId, event) => this.#tell(linkId, event),
      caughtUp: ({ client, linkId }) => this.#push({ type: "caught_up", client, linkId }),
    });
  }

  get name(): string {
    return this.#options.name;
  }

  get jobs(): readonly WatchedJob[] {
    return [...this.#held.values()];
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get shown(): Shown {
    return this.#options.shown();
  }

  get known(): Shown | undefined {
    return this.#options.known?.();
  }

  get settledAt(): SimTime {
    return this.#options.settledAt();
  }

  lackingFor(jobId: JobId, slots: readonly number[], memoryMb: number): string | undefined {
    const gpus = this.#options.gpus().filter((_, slot) => slots.includes(slot));
    if (gpus.some((gpu) => "gpu_fault" in gpu)) return "its GPU has failed";
    if (gpus.some((gpu) => Number(gpu["gpu_memory_mb"]) < memoryMb)) return "its GPU is too small";
    return this.#options.lacksFileOf(jobId) ? "a file is not there" : undefined;
  }

  /** Recovers the jobs of earlier incarnations. Call this before any client connects. */
  takeUp(): void {
    const { disk, now } = this.#options;
    this.#push({ type: "started", left: disk.folders.map((folder) => folder.leftAt(now())) });
  }

  /** Handles the opening of a client's link. */
  welcome(client: PeerId, linkId: LinkId): void {
    // Without a pass, every client would be the room's owner.
    const pass = { name: "everyone", key: "A".repeat(43), made_at: 0 };
    this.#push({ type: "client_came", client, linkId, pass });
  }

  /** Handles the end of a client's link. Its job keeps running. */
  leave(client: PeerId, linkId: LinkId): void {
    for (const [jobId, upload] of this.#uploads) {
      if (upload.linkId === linkId) this.#uploads.delete(jobId);
    }
    this.#push({ type: "client_left", client, linkId });
  }

  /** Handles a message from a client. */
  hear(client: PeerId, message: JobMessage | TransferMessage): void {
    if (message.type === "job_reserve" || message.type === "job_inquire") {
      const conditions = this.#conditionsFor(client, message.job_id);
      return this.#push({ type: "client_inquired", client, request: message, conditions });
    }
    this.#push({ type: "client_said", client, message });
  }

  /** Refuses new jobs, and exits once the current ones are done. */
  drain(): void {
    this.#isClosed = true;
    this.#push({ type: "draining", notice: "The worker is to stop", limitMs: Infinity });
  }

  /** Refuses new jobs, and leaves running ones to the next incarnation. */
  stop(): void {
    this.#isClosed = true;
    this.#push({ type: "stopping" });
    this.#isOver = true;
    for (const bench of this.#benches.values()) bench.leave();
  }

  /** Simulates a power cut. Call this after killing the worker. */
  losePower(): void {
    this.#options.disk.losePower();
  }

  #push(input: JobInput): void {
    if (this.#isOver) return;
    this.#inputs.push(input);
    if (this.#isStepping) return;
    const { now, watcher } = this.#options;
    this.#isStepping = true;
    for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
      const effects = this.#jobs.step(next, now());
      watcher.stepped(this, next, effects);
      for (const effect of effects) this.#perform(effect);
      watcher.settled(this);
    }
    this.#isStepping = false;
  }

  #perform(effect: JobEffect): void {
    const { disk, drained, drop, later, now, status } = this.#options;
    switch (effect.type) {
      case "tell":
        return this.#tell(effect.linkId, effect.message);
      case "close_link":
        return drop(effect.linkId, effect.reason);
      case "examine":
        return this.#examine(effect);
      case "look_up":
        return this.#soon(() => {
          const record = disk.record(effect.asked.request.job_id);
          this.#push({ type: "looked_up", asked: effect.asked, record });
        });
      case "list_results":
        return this.#soon(() => {
          this.#push({ ...effect, type: "results_listed", results: { files: [] } });
        });
      case "peek": {
        const { request_id, job_id } = effect.request;
        return this.#tell(effect.linkId, { type: "job_peeked", request_id, job_id, models: [] });
      }
      case "stop_model": {
        const { request_id, job_id } = effect.request;
        return this.#tell(effect.linkId, { type: "job_model_stopping", request_id, job_id });
      }
      case "send_results": {
        const { jobId: job_id, linkId, results: manifest } = effect;
        return this.#tell(linkId, { type: "transfer_offer", job_id, purpose: "results", manifest });
      }
      case "prepare":
        this.#held.set(effect.jobId, { ...effect, sequence: undefined });
        disk.create(effect.jobId, effect.owner, effect.spec);
        return;
      case "receive":
        return this.#receive(effect);
      case "discard":
        return this.#discard(effect.jobId);
      case "take_up":
        this.#held.set(effect.jobId, {
          ...effect,
          sequence: disk.get(effect.jobId)?.events.length,
        });
        return;
      case "note": {
        const job = this.#held.get(effect.event.job_id);
        if (job !== undefined) job.sequence = effect.event.sequence;
        return disk.get(effect.event.job_id)?.note(effect.event, effect.reported);
      }
      case "replay":
        return this.#replays.begin(effect);
      case "end_replay":
        return this.#replays.end(effect.linkId);
      case "run":
        return this.#run(effect);
      case "end":
        return this.#benches.get(effect.jobId)?.end(effect.how);
      case "release":
        this.#held.delete(effect.jobId);
        return;
      case "dismiss":
        return disk.remove(effect.jobId);
      case "status":
        return status(effect.slots);
      case "wake":
        return later(
          msBetween(now(), effect.at),
          () => this.#push({ type: "woke", slot: effect.slot }),
        );
      case "drained":
        return drained();
      // Simulated trainers need their GPUs to the end.
      case "left_gpu":
      case "cpu_jobs":
      case "log":
        return;
    }
    effect satisfies never;
  }

  #conditionsFor(client: PeerId, jobId: JobId): JobConditions {
    const gpus = this.#options.gpus();
    const queueRefusals = gpus.map((_, slot) => this.#options.refusalOf(client, jobId, slot));
    return { gpus, queueRefusals };
  }

  #run({ jobId, slots, reported: told }: Effect<"run">): void {
    const { disk, watcher } = this.#options;
    const folder = disk.get(jobId);
    if (folder === undefined) throw new Error("Expected a folder to run the job in");
    const begins = () => {
      watcher.begins(this, jobId, disk.runningOn(slots));
      folder.slots = slots;
    };
    const bench = new JobExecutor({
      ...this.#options,
      begins,
      happened: (what) => this.#push(what),
    });
    this.#benches.set(jobId, bench);
    bench.begin(folder, told);
  }

  #tell(linkId: LinkId, message: JobMessage | TransferMessage): void {
    this.#options.watcher.tells(this, linkId, message);
    this.#options.tell(linkId, message);
  }

  #soon(action: () => void): void {
    const { later, random } = this.#options;
    later(below(LOOK_MS_MAX, random), action);
  }

  #examine({ asked }: Effect<"examine">): void {
    const { lacksFileOf, later, random } = this.#options;
    const { client, request: { job_id } } = asked;
    later(below(EXAMINE_MS_MAX, random), () => {
      const refused = lacksFileOf(job_id)
        ? { code: "unsuitable", reason: "The worker does not find a video" } as const
        : undefined;
      const conditions = this.#conditionsFor(client, job_id);
      this.#push({ type: "examined", asked, conditions, refused });
    });
  }

  #receive(upload: Effect<"receive">): void {
    const { disk, later, random } = this.#options;
    const { jobId, linkId } = upload;
    // A folder from an earlier run prevented creating a new one, so the upload never completes.
    if (disk.get(jobId)?.events.length !== 0) return;
    this.#uploads.set(jobId, upload);
    later(below(UPLOAD_MS_MAX, random), () => {
      if (this.#uploads.get(jobId) !== upload) return;
      this.#uploads.delete(jobId);
      this.#push({ type: "inputs_complete", jobId });
      this.#tell(linkId, { type: "transfer_done", job_id: jobId, purpose: "inputs" });
    });
  }

  #discard(jobId: JobId): void {
    const { disk } = this.#options;
    const upload = this.#uploads.get(jobId);
    this.#uploads.delete(jobId);
    if (upload !== undefined) {
      const reason = "The lease of the job ended";
      const ended = { job_id: jobId, purpose: "inputs", reason } as const;
      this.#tell(upload.linkId, { type: "transfer_failed", ...ended });
    }
    this.#held.delete(jobId);
    // Keep the folder of an earlier run.
    if (disk.get(jobId)?.events.length === 0) disk.remove(jobId);
  }
}
