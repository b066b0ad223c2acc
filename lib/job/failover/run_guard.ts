/**
 * What the worker of a run decides about it: who keeps its copy, what the room is told, and when it has been
 * replaced. Knows no clock, link or file.
 *
 * Invariants
 *  1. A run that sees a newer one is ended, and its results are withheld for good.
 *  2. A running training has a keeper if any trusted worker can be one, on another machine if possible.
 *  3. A keeper that does not get its copy is passed over.
 */

import type { PeerId } from "../../base/id.ts";
import { type Instant, MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { type Mandate, runIdOf } from "../../protocol/job/run.ts";
import {
  type ClaimKey,
  type RunClaim,
  type RunRef,
  type RunState,
  tagOf,
} from "../../protocol/job/run_claim.ts";
import type { JobEvent } from "../../protocol/link/job_message.ts";
import { isNewerRun, surveyJob } from "./job_survey.ts";
import { chooseKeeper, isApart, type KeeperCandidate } from "./keeper_choice.ts";

/** From a run's start until it is copied. Lower: jobs that fail at once are copied for nothing. */
export const COPY_AFTER_MS = 3 * SECOND_MS;
/** For a keeper to get its copy, transfers not counted. Higher: a full disk leaves a job unprotected longer. */
const KEEPER_PATIENCE_MS = MINUTE_MS;
/** Until a keeper that was passed over is asked again. */
const PASSED_OVER_MS = 10 * MINUTE_MS;

/** What a worker remembers of a run across its own restarts. */
export interface RunMemory {
  readonly state: RunState;
  /** The run itself; once it has `moved`, the one that replaced it. */
  readonly run: RunRef;
  /** Who was last asked to keep its copy. */
  readonly keeper: PeerId | null;
}

/** Who has which run. */
export interface RunGuardOptions {
  readonly self: PeerId;
  readonly mandate: ClaimKey & Pick<Mandate, "pass">;
  /** Whether the job has checkpoints, which make it worth a copy. */
  readonly wantsKeeper: boolean;
  readonly memory: RunMemory;
}

/** One worker's decisions about one of its runs. */
export class RunGuard {
  readonly #options: RunGuardOptions;
  readonly #passedOver = new Map<PeerId, Instant>();
  #memory: RunMemory;
  #firstSeenAt: Instant | undefined;
  #keeperIdleSince: Instant | undefined;
  #isKept = false;
  #lacksKeeper = false;

  constructor(options: RunGuardOptions) {
    this.#options = options;
    this.#memory = options.memory;
  }

  /** The same object for as long as nothing changes. */
  get memory(): RunMemory {
    return this.#memory;
  }

  /** What the room is told; nothing where it is over and no other worker ever had to do with it. */
  get claim(): RunClaim | undefined {
    const { state, run, keeper } = this.#memory;
    const isOver = state === "closed" || state === "ended";
    if (isOver && run.number === 1 && keeper === null) return undefined;
    const { mandate } = this.#options;
    const claim = {
      jobId: mandate.job_id,
      state,
      run,
      keeper: keeper === null ? "" : tagOf(keeper),
    };
    if (state !== "running" || run.number === 1) return claim;
    return { ...claim, runId: runIdOf(mandate, run.number) };
  }

  /** Whether a worker on another machine had a copy at the last step. */
  get isKept(): boolean {
    return this.#isKept;
  }

  /** Whether no worker could be its keeper when one was last looked for. */
  get lacksKeeper(): boolean {
    return this.#lacksKeeper;
  }

  /** Takes in what the worker has said of the run. */
  hear(event: JobEvent): void {
    if (this.#memory.state !== "running") return;
    if (event.type === "job_done") this.#become(event.stopped_early ? "ended" : "done");
    if (event.type === "job_failed") this.#become("ended");
    if (event.type === "job_cancelled") this.#become("closed");
    if (event.type === "job_lost") this.#become("lost");
  }

  /** The owner has fetched what the run wrote. */
  delivered(): void {
    if (this.#memory.state === "done") this.#become("closed");
  }

  /**
   * Decides from the room as it looks at `now`. Gives why the trainer has to be ended, once.
   *
   * @param isCopying Whether files are on their way to the keeper.
   */
  step(workers: readonly KeeperCandidate[], isCopying: boolean, now: Instant): string | undefined {
    const { state, run: own } = this.#memory;
    if (state === "closed" || state === "moved") return undefined;
    const { run, holders, isClosed } = surveyJob(workers, this.#options.mandate, own);
    if (isNewerRun(run, own)) {
      this.#memory = { state: "moved", run, keeper: null };
      return state === "running" ? `Run ${run.number} has replaced this one` : undefined;
    }
    if (isClosed) {
      this.#become("closed");
      return state === "running" ? "The job was finished or cancelled elsewhere" : undefined;
    }
    this.#firstSeenAt ??= now;
    const isDue = this.#options.wantsKeeper && now - this.#firstSeenAt >= COPY_AFTER_MS;
    if (state === "running" && isDue) this.#appoint(workers, { holders, isCopying }, now);
    const { keeper } = this.#memory;
    this.#isKept = keeper !== null && holders.includes(keeper) &&
      isApart(workers, keeper, this.#options.self);
    return undefined;
  }

  #appoint(
    workers: readonly KeeperCandidate[],
    { holders, isCopying }: { holders: readonly PeerId[]; isCopying: boolean },
    now: Instant,
  ): void {
    const { keeper: current } = this.#memory;
    if (current === null || isCopying || holders.includes(current)) this.#keeperIdleSince = now;
    else if (now - (this.#keeperIdleSince ??= now) >= KEEPER_PATIENCE_MS) {
      this.#passedOver.set(current, now);
      this.#keeperIdleSince = now;
    }
    for (const [worker, since] of this.#passedOver) {
      if (now - since >= PASSED_OVER_MS) this.#passedOver.delete(worker);
    }
    const passedOver = [...this.#passedOver.keys()];
    const keeper = chooseKeeper(workers, {
      self: this.#options.self,
      ownerInvite: this.#options.mandate.pass?.name,
      current,
      holders,
      passedOver,
    });
    this.#lacksKeeper = keeper === undefined;
    if (keeper === undefined) return;
    if (keeper === current) {
      if (this.#passedOver.get(keeper) !== now) return;
      // All have failed once. The others get another turn: one may only have been out of reach.
      for (const other of passedOver) if (other !== keeper) this.#passedOver.delete(other);
      return;
    }
    this.#memory = { ...this.#memory, keeper };
    this.#keeperIdleSince = now;
  }

  #become(state: RunState): void {
    this.#memory = { ...this.#memory, state };
  }
}
