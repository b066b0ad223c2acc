/**
 * Checks the safety of jobs at every step, and their completion at the end.
 *
 * Invariants:
 * 1. A slot has at most one trainer and one holder.
 * 2. Each attempt of a job starts at most once, on one worker.
 * 3. A job's events are numbered from 1 without gaps, report each trainer output once, and end with
 *    one verdict. A client that follows the job receives exactly those events.
 * 4. A slot is shown as available if and only if no lease or job holds it. Otherwise it names the
 *    job.
 * 5. A lease expires if its client is silent.
 * 6. No slot sets timers in a busy loop.
 * 7. A job gets a slot only if the machine can run it and its client still wants it.
 * 8. Only the key that submitted a job receives its events and results, and it gets the results of
 *    a finished job.
 * 9. A draining worker exits soon after its last job ends, and not before.
 * 10. At rest, every slot is free, every started job has a verdict, and no worker is draining.
 * 11. A job fails only if its trainer has failed by itself.
 */

import { isDeepStrictEqual } from "node:util";
import type { JobId, LinkId, PeerId } from "../../../../lib/base/id.ts";
import { isVerdict, type JobOwner } from "../../../../lib/files/core/job_record.ts";
import type { Manifest } from "../../../../lib/protocol/job/manifest.ts";
import type {
  JobEvent,
  JobMessage,
  JobRefusal,
} from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import { haveOneKey } from "../../../../lib/protocol/name/identity.ts";
import type { JobEffect } from "../../../../lib/worker/core/jobs/job_effect.ts";
import type { JobInput } from "../../../../lib/worker/core/jobs/job_input.ts";
import { LEASE_MS } from "../../../../lib/worker/core/slot/slot.ts";
import type { SimTime } from "../base/timeline.ts";
import { FAILURE_CODE } from "../job/job_trainer.ts";
import type { JobWatcher, WatchedJobService } from "../job/job_watcher.ts";
import { JobGrants } from "./job_grants.ts";
import { checkRoomState, checkShown } from "./shown_slots.ts";
import { ToldOrder } from "./told_order.ts";
import { Violation } from "./violation.ts";

/** Tolerance for late timers on a slow machine. */
const SLACK_MS = 2_000;

/**
 * The most timer events per second. A slot sets one timer, and another if its client was heard
 * meanwhile.
 */
const WAKES_MAX = 10;

/** The lease or job that holds a slot. */
interface Holder {
  readonly client: PeerId | undefined;
  readonly jobId: JobId;
  readonly slots: readonly number[];
  isRunning: boolean;
  /** When its client was last heard, in virtual time. */
  aliveAt: SimTime;
}

interface Told {
  readonly worker: string;
  readonly events: JobEvent[];
  /** The number of epochs reported. */
  epochs: number;
}

/** Counts of job outcomes. */
export interface JobTally {
  /** Jobs that a worker reported as started. `lost` counts those that were then lost. */
  readonly begun: number;
  readonly lost: number;
  /** Jobs whose final event reached a client. */
  readonly heardOut: number;
  /** Jobs that their owners stopped or cancelled. */
  readonly ended: number;
  /** Jobs that a restarted worker recovered. */
  readonly takenUp: number;
  /** Leases that ended without a job. */
  readonly discarded: number;
}

export class JobReferee implements JobWatcher {
  readonly #now: () => SimTime;
  /** The worker that started each attempt of each job. */
  readonly #begunAt = new Map<string, string>();
  readonly #told = new Map<JobId, Told>();
  readonly #holders = new Map<WatchedJobService, Map<JobId, Holder>>();
  /** The owner of each job. */
  readonly #owners = new Map<JobId, JobOwner>();
  readonly #grants = new JobGrants();
  readonly #toldOrder = new ToldOrder();
  readonly #wakes = new Map<WatchedJobService, { second: number; count: number }>();
  /** Whether the current step publishes a status. */
  #isNews = false;
  readonly #tally = { lost: 0, heardOut: 0, ended: 0, takenUp: 0, discarded: 0 };

  constructor(now: () => SimTime) {
    this.#now = now;
  }

  get tally(): JobTally {
    return { begun: this.#told.size, ...this.#tally };
  }

  stepped(service: WatchedJobService, input: JobInput, effects: readonly JobEffect[]): void {
    this.#hear(service, input);
    for (const effect of effects) {
      switch (effect.type) {
        case "prepare":
          this.#grants.check(service, effect);
          this.#owners.set(effect.jobId, effect.owner);
          this.#holds(service, effect, effect.owner.client_id);
          break;
        case "take_up":
          this.#tally.takenUp++;
          this.#holds(service, effect);
          break;
        case "discard":
          this.#tally.discarded++;
          this.#holdersAt(service).delete(effect.jobId);
          break;
        case "note":
          this.#said(service, effect.event);
          break;
        case "replay":
          this.#toldOrder.replays(service, effect);
          break;
        case "drained":
          this.#checkDrained(service);
          break;
        case "status":
          this.#isNews = true;
      }
    }
  }

  settled(service: WatchedJobService): void {
    checkShown(service);
    if (this.#isNews) checkRoomState(service);
    this.#isNews = false;
  }

  tells(service: WatchedJobService, linkId: LinkId, message: JobMessage | TransferMessage): void {
    this.#toldOrder.tells(service, linkId, message);
  }

  begins({ name }: WatchedJobService, jobId: JobId, beside: JobId | undefined): void {
    if (beside !== undefined) {
      throw new Violation(`${name} begins ${jobId} beside the trainer of ${beside}, which runs`);
    }
  }

  heard(client: PeerId, event: JobEvent): void {
    const said = this.#told.get(event.job_id)?.events[event.sequence - 1];
    if (!isDeepStrictEqual(said, event)) {
      throw new Violation(`${client} hears ${event.type} of ${event.job_id}, which nobody said`);
    }
    if (isVerdict(event)) this.#tally.heardOut++;
  }

  misheard(client: PeerId, event: JobEvent, heard: number): void {
    throw new Violation(
      `${client} hears word ${event.sequence} of ${event.job_id} (${event.type}) after word ${heard}`,
    );
  }

  offered(client: PeerId, jobId: JobId, results: Manifest): void {
    const last = this.#told.get(jobId)?.events.at(-1);
    if (last?.type === "job_done" && isDeepStrictEqual(last.results, results)) return;
    throw new Violation(`${client} is offered other results of ${jobId} than it has`);
  }

  withheld(client: PeerId, jobId: JobId, reason: string): void {
    throw new Violation(`${client} gets no results of ${jobId}, which is done: ${reason}`);
  }

  /** Checks that a message to a client does not reveal another client's job. */
  overheard(client: PeerId, message: JobMessage | TransferMessage): void {
    if (!("job_id" in message)) return;
    const isAnswer = message.type === "job_refused" || message.type === "transfer_failed";
    const owner = this.#owners.get(message.job_id);
    if (isAnswer || owner === undefined || haveOneKey(owner.client_id, client)) return;
    throw new Violation(`${client} is told ${message.type} of ${message.job_id}, another's job`);
  }

  denied(client: PeerId, jobId: JobId, code: JobRefusal): void {
    throw new Violation(`${client} is told ${code} of ${jobId}, of which it had heard before`);
  }

  /** Checks for leases that should have expired. Call this periodically. */
  inspect(services: readonly WatchedJobService[]): void {
    for (const service of services) {
      const holder = this.#holdersAt(service).values().find(({ isRunning, aliveAt }) =>
        !isRunning && this.#now() - Math.max(aliveAt, service.settledAt) > LEASE_MS + SLACK_MS
      );
      if (holder === undefined) continue;
      const { client, jobId } = holder;
      throw new Violation(`${service.name} is still leased to ${jobId}, but ${client} is silent`);
    }
  }

  /** Describes the first unfinished work, if any. `services` must be those of all live workers. */
  unrest(services: readonly WatchedJobService[]): string | undefined {
    const held = services.find(({ jobs }) => jobs.length > 0);
    if (held !== undefined) return `${held.name} has ${held.jobs[0]?.jobId}`;
    const closed = services.find(({ isClosed }) => isClosed);
    if (closed !== undefined) return `${closed.name} still drains`;
    for (const [jobId, { events, worker }] of this.#told) {
      const last = events.at(-1);
      if (last !== undefined && isVerdict(last)) continue;
      if (!services.some(({ name }) => name === worker)) continue;
      return `${jobId} is without a verdict at ${worker}, after ${last?.type ?? "nothing"}`;
    }
    return undefined;
  }

  #holdersAt(service: WatchedJobService): Map<JobId, Holder> {
    const holders = this.#holders.get(service) ?? new Map<JobId, Holder>();
    this.#holders.set(service, holders);
    return holders;
  }

  #checkPace(service: WatchedJobService): void {
    const second = Math.floor(this.#now() / 1_000);
    const before = this.#wakes.get(service);
    const count = before?.second === second ? before.count + 1 : 1;
    this.#wakes.set(service, { second, count });
    if (count > WAKES_MAX) throw new Violation(`${service.name} is woken all the time`);
  }

  /** Treats any message from a client as a keepalive. A reservation counts again once it is examined. */
  #hear(service: WatchedJobService, input: JobInput): void {
    if (input.type === "woke") return this.#checkPace(service);
    this.#grants.hear(service, input);
    const isSign = ["client_inquired", "client_said", "client_sent"].includes(input.type);
    const sender = isSign && "client" in input ? input.client : undefined;
    const isReserving = input.type === "examined" && input.asked.request.type === "job_reserve";
    const client = isReserving ? input.asked.client : sender;
    if (client === undefined) return;
    for (const holder of this.#holdersAt(service).values()) {
      if (holder.client === client) holder.aliveAt = this.#now();
    }
  }

  #checkDrained(service: WatchedJobService): void {
    const [holder] = this.#holdersAt(service).values();
    if (holder === undefined) return;
    throw new Violation(`${service.name} says that it has drained, and has ${holder.jobId}`);
  }

  /** A job recovered from an earlier incarnation is already running, and has no `client`. */
  #holds(
    service: WatchedJobService,
    { jobId, slots }: Pick<Holder, "jobId" | "slots">,
    client?: PeerId,
  ): void {
    const holder = this.#holdersAt(service).values().find((other) =>
      other.jobId === jobId || other.slots.some((slot) => slots.includes(slot))
    );
    if (holder !== undefined) {
      throw new Violation(`${service.name} is given to ${jobId} while ${holder.jobId} holds it`);
    }
    const isRunning = client === undefined;
    this.#holdersAt(service).set(jobId, { client, jobId, slots, isRunning, aliveAt: this.#now() });
  }

  /** Checks an event that a worker logged for a job. */
  #said(service: WatchedJobService, event: JobEvent): void {
    const worker = service.name;
    const told = this.#told.get(event.job_id) ?? { worker, events: [], epochs: 0 };
    this.#told.set(event.job_id, told);
    const last = told.events.at(-1);
    const word = `${worker} says ${event.type} of ${event.job_id}`;
    if (event.type === "job_accepted") this.#begun(event, service);
    if (last !== undefined && isVerdict(last)) throw new Violation(`${word} after ${last.type}`);
    const wanted = told.events.length + 1;
    if (event.sequence !== wanted) {
      throw new Violation(`${word} as word ${event.sequence}, not ${wanted}`);
    }
    if (event.type === "job_metric" && event.epoch.epoch !== told.epochs++) {
      throw new Violation(`${word} for epoch ${event.epoch.epoch}, not ${told.epochs - 1}`);
    }
    if (event.type === "job_failed" && event.exit_code !== FAILURE_CODE) {
      throw new Violation(`${word}, although its trainer has not failed: ${event.reason}`);
    }
    told.events.push(event);
    if (event.type === "job_lost") this.#tally.lost++;
    const isStopped = event.type === "job_done" && event.stopped_early;
    if (isStopped || event.type === "job_cancelled") this.#tally.ended++;
    if (isVerdict(event)) this.#holdersAt(service).delete(event.job_id);
  }

  #begun({ job_id, attempt }: JobEvent, service: WatchedJobService): void {
    const worker = service.name;
    const holder = this.#holdersAt(service).get(job_id);
    if (holder === undefined) {
      throw new Violation(`${worker} begins ${job_id} without a lease`);
    }
    holder.isRunning = true;
    const run = `${job_id}, attempt ${attempt}`;
    const before = this.#begunAt.get(run);
    if (before !== undefined) {
      throw new Violation(`${worker} begins ${run}, which ${before} has begun`);
    }
    this.#begunAt.set(run, worker);
  }
}
