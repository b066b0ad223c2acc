/**
 * What the keeper of a job's copy decides, be it a worker or the owner's laptop: when to copy, when to restart
 * the job, and when the copy can go. Knows no clock, link or file.
 *
 * Invariants
 *  1. A job is restarted only if its newest run says that it is lost, or was missing for the whole grace time
 *     while the room was in view.
 *  2. A restart gets a higher number than every run that is known.
 *  3. Of the keepers that see each other one restarts the job, and a worker goes before the laptop.
 *  4. A copy is dropped only when the job is over, or the appointed keeper has had one for `HANDOVER_MS`.
 *  5. A finished run is repeated only when its owner asks for results that are out of reach.
 */

import type { PeerId } from "../../base/id.ts";
import { type Instant, SECOND_MS } from "../../base/time.ts";
import { type Mandate, RUNS_MAX } from "../../protocol/job/run.ts";
import { type ClaimKey, mayOmitClaims, type RunRef, tagOf } from "../../protocol/job/run_claim.ts";
import { isNewerRun, type JobSurvey, type SeenWorker, surveyJob } from "./job_survey.ts";

/** What a keeper should be doing now. It stops whatever else it did. */
export type StandbyAction =
  /** Keep the copy up to date with that run. */
  | { readonly type: "copy"; readonly number: number; readonly from: PeerId }
  | { readonly type: "wait" }
  /** That worker restarts the job. */
  | { readonly type: "defer"; readonly to: PeerId }
  /** Start the run of that number. `from` still has the last checkpoint of the one before. */
  | { readonly type: "restart"; readonly number: number; readonly from: PeerId | undefined }
  | { readonly type: "drop" };

/** What a keeper remembers across its own restarts. */
export interface StandbyMemory {
  /** The newest run that it knows. */
  readonly run: RunRef;
  /** Whether that was seen to finish, or has ended unseen. */
  readonly is_done: boolean;
}

/** Who keeps which job. */
export interface StandbyOptions {
  /** The keeper; `undefined` for the laptop. */
  readonly self: PeerId | undefined;
  readonly mandate: ClaimKey & Pick<Mandate, "grace_ms">;
  readonly memory: StandbyMemory;
}

/** How long a former keeper holds on to its copy. Lower: it may trust an outdated claim; higher: more disk. */
export const HANDOVER_MS = 30 * SECOND_MS;

/** Between a laptop's looks at the room. Higher: its sleep counts as grace time; lower: slow looks never do. */
const LOOK_GAP_MS_MAX = 15 * SECOND_MS;

const WAIT = { type: "wait" } as const;

/** One keeper's decisions about one job. */
export class Standby {
  readonly #options: StandbyOptions;
  #memory: StandbyMemory;
  #missingSince: Instant | undefined;
  /** The appointed keeper, if it has a copy, and since when that has been so. */
  #relief: { readonly by: PeerId; readonly since: Instant } | undefined;
  #isWanted = false;
  #lookedAt: Instant = -Infinity;

  constructor(options: StandbyOptions) {
    this.#options = options;
    this.#memory = options.memory;
  }

  /** The same object for as long as nothing changes. */
  get memory(): StandbyMemory {
    return this.#memory;
  }

  /** That run has started. */
  learn(run: RunRef): void {
    if (!isNewerRun(run, this.#memory.run)) return;
    this.#memory = { run, is_done: false };
    this.#missingSince = undefined;
    this.#isWanted = false;
  }

  /** The owner is waiting for the results. */
  want(): void {
    this.#isWanted = true;
  }

  /** Decides from the room as it looks at `now`; `undefined` where the keeper is cut off from it. */
  step(workers: readonly SeenWorker[] | undefined, now: Instant): StandbyAction {
    // A worker says when it is cut off. A laptop that is closed, or without its server, just stops looking.
    const wasAway = this.#options.self === undefined && now - this.#lookedAt > LOOK_GAP_MS_MAX;
    if (workers === undefined || wasAway) {
      this.#missingSince = undefined;
      this.#relief = undefined;
    }
    this.#lookedAt = now;
    if (workers === undefined) return WAIT;
    const survey = surveyJob(workers, this.#options.mandate, this.#memory.run);
    const state = survey.claim?.state;
    this.learn(survey.run);
    if (survey.isClosed || state === "ended") return { type: "drop" };
    const is_done = isDone(survey) ?? this.#memory.is_done;
    if (is_done !== this.#memory.is_done) this.#memory = { ...this.#memory, is_done };
    if (survey.worker === undefined || (state !== "running" && state !== "done")) {
      this.#relief = undefined;
      return this.#whileMissing(survey, now);
    }
    this.#missingSince = undefined;
    return this.#whilePresent(survey, survey.worker.peer_id, now);
  }

  #whilePresent({ run, claim, holders }: JobSurvey, from: PeerId, now: Instant): StandbyAction {
    const { self } = this.#options;
    const isAppointed = (keeper: PeerId) => tagOf(keeper) === claim?.keeper;
    const by = holders.find(isAppointed);
    if (by !== this.#relief?.by) this.#relief = by === undefined ? undefined : { by, since: now };
    if (self === undefined || isAppointed(self)) return { type: "copy", number: run.number, from };
    // Claims arrive late: just after a new appointment, two keepers could each rely on the other's copy.
    const isRelieved = this.#relief !== undefined && now - this.#relief.since >= HANDOVER_MS;
    return isRelieved ? { type: "drop" } : WAIT;
  }

  #whileMissing({ run, worker, claim, holders: [heir] }: JobSurvey, now: Instant): StandbyAction {
    const { self, mandate } = this.#options;
    this.#missingSince ??= now;
    const isLost = claim?.state === "lost";
    if (heir !== undefined && heir !== self) return { type: "defer", to: heir };
    if (!isLost && now - this.#missingSince < mandate.grace_ms) return WAIT;
    if (this.#memory.is_done && !this.#isWanted) return WAIT;
    if (run.number >= RUNS_MAX) return { type: "drop" };
    return { type: "restart", number: run.number + 1, from: isLost ? worker?.peer_id : undefined };
  }
}

/** Whether the newest run has come to its end; `undefined` where the room does not tell. */
function isDone({ worker, claim }: JobSurvey): boolean | undefined {
  if (claim?.state === "done") return true;
  if (worker === undefined) return undefined;
  if (claim !== undefined) return false;
  // A worker lists all that it runs: this one has ended, and later ones have taken its line.
  return mayOmitClaims(worker) ? true : undefined;
}
