/**
 * Checks the queue of a simulated room at every step.
 *
 * Invariants:
 * 1. No slot stays free for long while a job that it could run is waiting, even if its worker is
 *    partitioned.
 * 2. A worker takes the first request in ticket order that fits, whose client is connected and that
 *    no other worker serves. It skips requests that recently missed their turn.
 * 3. A slot is held for a bounded time.
 * 4. The stored queue has a bounded size.
 * 5. A request for several GPUs is not overtaken at the worker that saves slots for it, and keeps
 *    no other worker idle.
 */

import type { JobId, PeerId } from "../../../../lib/base/id.ts";
import { FAR_PAST, type Instant, msBetween } from "../../../../lib/base/time.ts";
import { HOLD_MS, SKIP_MS } from "../../../../lib/mesh/queue/slot_hold.ts";
import type { Effect } from "../../../../lib/mesh/step/effect.ts";
import { haveOneKey } from "../../../../lib/protocol/name/identity.ts";
import { unfitReason } from "../../../../lib/protocol/worker/fitness.ts";
import { rankGpus, reservingWorker } from "../../../../lib/protocol/worker/gpu_fit.ts";
import type { Waiting } from "../../../../lib/protocol/worker/queue_message.ts";
import { jobsOf } from "../../../../lib/protocol/worker/slots.ts";
import type { CurrentJob } from "../../../../lib/protocol/worker/worker.ts";
import type { SimTime } from "../base/timeline.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import type { World } from "../world/world.ts";
import { Violation } from "./violation.ts";

/** Tolerance for late timers on a slow machine. */
const SLACK_MS = 2_000;
/**
 * The time allowed for a worker to hold a free slot. It may first have to process a backlog of
 * messages.
 */
const IDLE_MS_MAX = 2_000;
/** The most requests that may wait at once. Each client has one, and abandoned ones may remain. */
const WAITING_MAX = 64;

export class QueueReferee {
  readonly #world: () => World;
  /**
   * When each request was skipped, by the worker's own clock. That clock stops while the machine
   * sleeps, so the worker cannot know that the time has elapsed elsewhere.
   */
  readonly #passed = new Map<WorkerLife, Map<JobId, Instant>>();
  /** Keyed by object identity, because each hold has its own `CurrentJob` object. */
  readonly #heldSince = new WeakMap<CurrentJob, SimTime>();
  /** Since when each worker has had a free slot that a waiting job could use. */
  readonly #idleSince = new Map<WorkerLife, SimTime>();

  constructor(world: () => World) {
    this.#world = world;
  }

  /** Checks one step. */
  stepped(life: WorkerLife, effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.type !== "log") continue;
      const { event, job_id } = effect.fields;
      if (event === "passed_over") this.#passedBy(life).set(jobIdIn(job_id, life), life.now);
      if (event === "held") this.#checkHold(life, job_id);
    }
  }

  /** Checks a worker's grant of `slots` to a job. */
  jobTaken(life: WorkerLife, job: CurrentJob, slots: readonly number[]): void {
    for (const slot of slots) {
      const held = life.view.held.get(slot);
      if (held === undefined) this.#checkOrder(life, job, slot);
      else if (held.job_id !== job.job_id) {
        throw new Violation(`${life.name} is held for ${held.job_id}, takes ${job.job_id}`);
      }
    }
  }

  /** Checks all nodes between steps. Call this periodically. */
  inspect(): void {
    for (const life of this.#world().lives) {
      const { held, waiting } = life.view;
      if (waiting.length > WAITING_MAX) {
        throw new Violation(`${life.name} lists ${waiting.length} requests`);
      }
      for (const job of held.values()) {
        const since = Math.max(this.#heldSince.get(job) ?? this.#now, life.unsettledAt);
        this.#heldSince.set(job, since);
        if (life.state === "running" && this.#now - since > HOLD_MS + SLACK_MS) {
          throw new Violation(`${life.name} is held for ${job.job_id} for too long`);
        }
      }
      this.#checkIdle(life);
    }
  }

  get #now(): SimTime {
    return this.#world().timeline.now;
  }

  #checkHold(life: WorkerLife, jobId: unknown): void {
    for (const [slot, job] of life.view.held) {
      if (job.job_id === jobId) this.#checkOrder(life, job, slot);
    }
  }

  #checkOrder(life: WorkerLife, job: CurrentJob, slot: number): void {
    const first = this.#lineAt(life, job).find(({ request, claimed }) =>
      isIt(request, job) || claimed.includes(slot)
    )?.request;
    if (first === undefined || isIt(first, job)) return;
    throw new Violation(`${life.name} takes ${job.job_id} before ${first.job_id}`);
  }

  /**
   * Returns the first request for which the worker has enough free slots that no earlier request
   * claims.
   */
  #servableAt(life: WorkerLife): Waiting | undefined {
    let free = (life.entry ?? []).flatMap(({ status }, slot) =>
      status === "available" ? [slot] : []
    );
    for (const { request, fitting, claimed } of this.#lineAt(life)) {
      const { length } = free.filter((slot) => fitting.includes(slot));
      if (length >= (request.needs.gpus ?? 1)) return request;
      free = free.filter((slot) => !claimed.includes(slot));
    }
    return undefined;
  }

  #checkIdle(life: WorkerLife): void {
    const first = life.state === "running" ? this.#servableAt(life) : undefined;
    if (first === undefined) {
      this.#idleSince.delete(life);
      return;
    }
    const since = Math.max(this.#idleSince.get(life) ?? this.#now, life.unsettledAt);
    this.#idleSince.set(life, since);
    if (this.#now - since > IDLE_MS_MAX) {
      throw new Violation(`${life.name} is free, and does not take ${first.job_id}`);
    }
  }

  /**
   * Lists, in order, the requests that the worker knows it could take. Each has the slots that fit
   * it, and those that later requests may not get. `taken` is included although the worker already
   * serves it.
   */
  #lineAt(life: WorkerLife, taken?: CurrentJob) {
    const { entries, liveness, waiting } = life.view;
    const passed = this.#passedBy(life);
    const living = (peerId: PeerId) => ["alive", "suspect"].includes(liveness.get(peerId) ?? "");
    const self = life.unheld;
    const others = [...entries.values()].filter(({ peer_id }) =>
      peer_id !== life.peerId && living(peer_id)
    );
    const own = jobsOf(entries.get(life.peerId) ?? self).filter(({ job_id }) =>
      job_id !== taken?.job_id
    );
    const isServed = (request: Waiting) =>
      [...own, ...others.flatMap(jobsOf)].some((job) => isIt(request, job));
    return waiting.filter((request) =>
      request.is_present && unfitReason(self, request.needs) === undefined &&
      msBetween(passed.get(request.job_id) ?? FAR_PAST, life.now) >= SKIP_MS && !isServed(request)
    ).toSorted((one, other) => one.ticket - other.ticket || (one.job_id < other.job_id ? -1 : 1))
      .map((request) => {
        const { needs } = request;
        const fitting = rankGpus(life.gpus, needs);
        const able = [self, ...others].filter((entry) => unfitReason(entry, needs) === undefined);
        const hasClaim = (needs.gpus ?? 1) === 1 || reservingWorker(able, needs) === self;
        return { request, fitting, claimed: hasClaim ? fitting : [] };
      });
  }

  #passedBy(life: WorkerLife): Map<JobId, Instant> {
    const passed = this.#passed.get(life) ?? new Map<JobId, Instant>();
    this.#passed.set(life, passed);
    return passed;
  }
}

function isIt({ job_id, client_id }: Waiting, job: CurrentJob): boolean {
  return job_id === job.job_id && haveOneKey(client_id, job.client_id);
}

function jobIdIn(field: unknown, life: WorkerLife): JobId {
  const found = life.view.waiting.find(({ job_id }) => job_id === field)?.job_id;
  if (found === undefined) {
    throw new Violation(`${life.name} passes over ${field}, which waits not`);
  }
  return found;
}
