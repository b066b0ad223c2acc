/**
 * Checks a client's handling of its jobs, using only the inputs and effects of its state machine.
 *
 * Invariants:
 * 1. After requesting a job's start, a client asks no other worker, unless the first says that the
 *    job is not running.
 * 2. A client that leaves releases the slot that is held for its job.
 * 3. After a worker has granted something, the client tries to reconnect for the configured time,
 *    and no longer.
 * 4. A job is done only when its results are downloaded.
 * 5. A client that reattaches asks for exactly the events that it missed.
 * 6. A client that gives up while `job_start` is unanswered first waits briefly for the answer.
 */

import { Failure } from "../../../../lib/base/failure.ts";
import type { JobId, PeerId } from "../../../../lib/base/id.ts";
import type { ClientJobEffect, ClientJobEnd } from "../../../../lib/remote/core/client_effect.ts";
import type { ClientJobInput } from "../../../../lib/remote/core/client_input.ts";
import type { JobOperation } from "../../../../lib/remote/core/job_operation.ts";
import type { JobState } from "../../../../lib/remote/core/job_state.ts";
import type { JobMessage } from "../../../../lib/protocol/link/job_message.ts";
import type { SimTime } from "../base/timeline.ts";
import { Violation } from "./violation.ts";

/** The time allowed between a failed attempt and the next. */
const ATTEMPT_MS = 2_000;

/** How long a client that gives up must wait to learn whether its job runs. */
const ANSWER_MS = 2_000;

/** A client's job at one worker. */
export interface WatchedErrand {
  readonly client: PeerId;
  readonly worker: PeerId;
  readonly jobId: JobId;
  readonly aim: JobOperation;
  readonly state: JobState;
}

/** What the worker may hold for the job, and when contact with it was lost. */
interface Contact {
  isLinked: boolean;
  /** Whether the slot may be held for the job. */
  isHeld: boolean;
  hasGranted: boolean;
  lostAt: SimTime | undefined;
  isHome: boolean;
  /** The sequence number of the last event received. */
  heard: number;
  /** Whether `job_start` is unanswered. */
  isStarting: boolean;
  givenUpAt: SimTime | undefined;
}

export class ClientReferee {
  readonly #now: () => SimTime;
  readonly #reattachMs: number;
  readonly #contacts = new WeakMap<WatchedErrand, Contact>();
  /** The worker on which each job may have started. */
  readonly #startedAt = new Map<JobId, PeerId>();

  /** @param reattachMs How long the client must try to reconnect to a lost worker. */
  constructor(now: () => SimTime, reattachMs: number) {
    this.#now = now;
    this.#reattachMs = reattachMs;
  }

  /** Checks one step. */
  stepped(
    errand: WatchedErrand,
    input: ClientJobInput,
    effects: readonly ClientJobEffect[],
  ): void {
    const contact = this.#contacts.get(errand) ?? {
      isLinked: false,
      isHeld: false,
      hasGranted: false,
      lostAt: undefined,
      isHome: false,
      heard: errand.state.heard.sequence,
      isStarting: false,
      givenUpAt: undefined,
    };
    this.#contacts.set(errand, contact);
    this.#happened(errand, contact, input);
    for (const effect of effects) this.#does(errand, contact, effect);
  }

  #happened({ jobId }: WatchedErrand, contact: Contact, input: ClientJobInput): void {
    if (input.type === "linked") contact.isLinked = true;
    if (input.type === "results_home") contact.isHome = true;
    if (input.type === "given_up") contact.givenUpAt ??= this.#now();
    if (input.type === "lost" || input.type === "heard") contact.isStarting = false;
    if (input.type === "lost") {
      contact.isLinked = false;
      contact.lostAt ??= this.#now();
    }
    if (input.type !== "heard") return;
    const { message } = input;
    if ("sequence" in message || message.type === "job_following") {
      contact.isHeld = false;
      contact.heard = "sequence" in message ? message.sequence : message.after_sequence;
    }
    if (message.type !== "job_refused") {
      contact.hasGranted = true;
      contact.lostAt = undefined;
      if (message.type === "job_lease") this.#startedAt.delete(jobId);
    } else if (message.code === "unknown_job") this.#startedAt.delete(jobId);
  }

  #does(errand: WatchedErrand, contact: Contact, effect: ClientJobEffect): void {
    const { aim, client, jobId, worker } = errand;
    switch (effect.type) {
      case "say":
        return this.#says(effect.message, errand, contact);
      case "tell":
        if (effect.event.type !== "worker_lost") return;
        contact.lostAt ??= this.#now();
        // This also covers a timed-out answer, as no link is left to wait on.
        contact.isStarting = false;
        return;
      case "link": {
        const lostMs = this.#lostMs(contact);
        if (lostMs <= this.#reattachMs + ATTEMPT_MS) return;
        throw new Violation(`${client} still looks for ${worker} after ${lostMs} ms`);
      }
      case "close":
        // Without a link the client cannot release the slot, so the lease expires by itself.
        if (!contact.isLinked) contact.isHeld = false;
        contact.isLinked = false;
        return;
      case "ended":
        if (contact.isHeld) {
          throw new Violation(`${client} leaves ${worker}, which holds its slot for ${jobId}`);
        }
        if (contact.isStarting && this.#now() - (contact.givenUpAt ?? -Infinity) < ANSWER_MS) {
          throw new Violation(
            `${client} leaves ${worker}, and has not heard whether ${jobId} runs`,
          );
        }
        if (effect.end.type === "done" && aim.type !== "end" && !contact.isHome) {
          throw new Violation(`${client} is done with ${jobId}, without its results`);
        }
        if (aim.type !== "end" && contact.hasGranted && isLoss(effect.end)) {
          const lostMs = this.#lostMs(contact);
          if (lostMs >= this.#reattachMs) return;
          throw new Violation(`${client} gives ${worker} up after ${lostMs} ms, with ${jobId}`);
        }
    }
  }

  #says(message: JobMessage, { client, jobId, worker }: WatchedErrand, contact: Contact): void {
    switch (message.type) {
      case "job_reserve": {
        contact.isHeld = true;
        const other = this.#startedAt.get(jobId) ?? worker;
        if (other === worker) return;
        throw new Violation(`${client} asks ${worker} for ${jobId}, which may run at ${other}`);
      }
      case "job_release":
        contact.isHeld = false;
        return;
      case "job_start":
        this.#startedAt.set(jobId, worker);
        contact.isStarting = true;
        return;
      case "job_follow": {
        const { heard } = contact;
        if (message.after_sequence === heard) return;
        const asked = `${client} asks for the words of ${jobId} after ${message.after_sequence}`;
        throw new Violation(`${asked}, and has heard ${heard}`);
      }
    }
  }

  #lostMs({ lostAt }: Contact): number {
    return lostAt === undefined ? 0 : this.#now() - lostAt;
  }
}

function isLoss(end: ClientJobEnd): boolean {
  if (end.type === "done") return false;
  const why = end.type === "failed" ? end.reason : end.cause;
  return why instanceof Failure && why.kind === "worker_lost";
}
