/**
 * Simulates the owner of one job, who submits it, detaches, reattaches, ends it from another
 * terminal or gives up. The caller chooses the worker.
 */

import { Failure } from "../../../../lib/base/failure.ts";
import type { JobId, PeerId } from "../../../../lib/base/id.ts";
import { type Instant, msBetween } from "../../../../lib/base/time.ts";
import type { ClientJobEnd } from "../../../../lib/remote/core/client_effect.ts";
import type { JobOperation } from "../../../../lib/remote/core/job_operation.ts";
import { JobState } from "../../../../lib/remote/core/job_state.ts";
import type { EndRequest } from "../../../../lib/protocol/job/run.ts";
import type { GpuNeeds } from "../../../../lib/protocol/worker/gpu_fit.ts";
import {
  type ErrandLine,
  type ErrandOptions,
  JobErrand,
  REATTACH_MS,
  runAim,
} from "./job_errand.ts";

/** A connection, with the peer ID of the client that uses it. */
export interface OwnedLine extends ErrandLine {
  readonly peerId: PeerId;
}

export interface JobOwnerOptions
  extends
    Pick<ErrandOptions, "jobId" | "createClientJob" | "referee" | "watcher" | "now" | "after"> {
  /** The GPUs that the job asks for. */
  readonly needs: GpuNeeds;
  /** Submits and follows the job. */
  readonly line: OwnedLine;
  /** Stops or cancels the job from another terminal. */
  readonly terminalLine: OwnedLine;
  /** Called once a worker has the job. */
  readonly settled: () => void;
  /** Called if the worker refuses the job. Another worker may accept it. */
  readonly rejected: () => void;
  /** Called when the owner is done with the job. */
  readonly over: () => void;
}

export class JobOwner {
  readonly #options: JobOwnerOptions;
  #state = new JobState();
  /** The worker that has the job. */
  #worker: PeerId | undefined;
  #errand: JobErrand | undefined;
  #terminal: JobErrand | undefined;
  /** When the owner started trying to reattach. */
  #backSince: Instant | undefined;
  #isUnwanted = false;

  constructor(options: JobOwnerOptions) {
    this.#options = options;
  }

  get jobId(): JobId {
    return this.#options.jobId;
  }

  /** Whether a worker has the job, as far as its owner knows. */
  get isSettled(): boolean {
    return this.#worker !== undefined;
  }

  /** The errand in progress on the main connection. `terminal` is that of the other terminal. */
  get errand(): JobErrand | undefined {
    return this.#errand;
  }

  get terminal(): JobErrand | undefined {
    return this.#terminal;
  }

  /** Submits the job to `worker`, unless it is already submitted or being submitted. */
  bringTo(worker: PeerId): void {
    if (this.#errand === undefined && !this.isSettled) {
      this.#begin(worker, runAim(this.#options.needs));
    }
  }

  /** Reattaches to the job, unless already attached. */
  comeBack(): void {
    if (this.#errand !== undefined || this.#worker === undefined) return;
    this.#backSince ??= this.#options.now();
    this.#state = JobState.after(this.#state);
    this.#begin(this.#worker, { type: "follow" });
  }

  /** Detaches from the job, which keeps running. */
  letGo(): void {
    this.#errand?.giveUp();
  }

  /** Abandons the job, whether or not it is running. */
  giveUp(): void {
    this.#isUnwanted = true;
    if (this.#errand === undefined) this.#leave();
    else this.#errand.giveUp();
  }

  /** Stops or cancels the job from another terminal. */
  end(how: EndRequest): void {
    const { jobId, terminalLine: line } = this.#options;
    if (this.#worker === undefined || this.#terminal !== undefined) return;
    const job = {
      jobId,
      worker: this.#worker,
      aim: { type: "end", how },
      state: new JobState(),
    } as const;
    this.#terminal = new JobErrand({
      ...this.#options,
      ...job,
      client: line.peerId,
      line,
      settled: () => {},
      ended: () => this.#terminal = undefined,
    });
    this.#terminal.begin();
  }

  /**
   * Kills the owner's processes, and returns whether the owner remembers the job. An abandoned job
   * is forgotten, and so is one whose start was not answered.
   */
  kill(): boolean {
    const isForgotten = this.#isUnwanted ||
      (!this.isSettled && this.#errand?.isStartAsked === true);
    this.#errand?.die();
    this.#terminal?.die();
    this.#errand = undefined;
    this.#terminal = undefined;
    return !isForgotten;
  }

  #begin(worker: PeerId, aim: JobOperation): void {
    const { line, settled } = this.#options;
    this.#errand = new JobErrand({
      ...this.#options,
      client: line.peerId,
      worker,
      aim,
      state: this.#state,
      settled: () => {
        this.#worker = worker;
        this.#backSince = undefined;
        settled();
      },
      ended: (end) => {
        this.#errand = undefined;
        this.#ended(end);
      },
    });
    this.#errand.begin();
  }

  #ended(end: ClientJobEnd): void {
    if (this.#isUnwanted) return this.#leave();
    if (!this.isSettled) return end.type === "rejected" ? this.#options.rejected() : this.#leave();
    // An owner who detached comes back, and retries for a while if the worker is unreachable.
    const isLetGo = end.type === "failed" && !(end.reason instanceof Failure);
    const lostMs = msBetween(this.#backSince ?? this.#options.now(), this.#options.now());
    if (!isLetGo && (end.type !== "rejected" || lostMs >= REATTACH_MS)) this.#leave();
  }

  #leave(): void {
    if (this.#terminal !== undefined) this.#options.terminalLine.hangUp();
    this.kill();
    this.#options.over();
  }
}
