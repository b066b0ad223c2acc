/**
 * Simulates a client that keeps querying for workers, both through the server and over its own
 * link.
 */

import { isRequestId, type RoomId } from "../../../../lib/base/id.ts";
import type { WorkerList } from "../../../../lib/protocol/worker/query.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import { pick, type Random } from "../../../../lib/base/random.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import type { LinkLayer } from "../network/link_layer.ts";
import type { SignalServer } from "../network/signal_server.ts";
import type { WireCheck } from "../network/wire_check.ts";
import { Caller, type LinkQuestion } from "./caller.ts";
import { ClientSession } from "./client_session.ts";

/** The interval between queries. */
const ASK_MS = 1_500;
/** How long a query waits for its answer. */
export const ANSWER_MS = 3_000;

/** A query sent through the server, and its outcome. */
export interface Question {
  readonly askedAt: SimTime;
  answer: WorkerList | undefined;
  /** The error code, if the server refused the query. */
  refusal: string | undefined;
}

export interface ClientSurroundings {
  readonly timeline: Timeline;
  readonly server: SignalServer;
  readonly links: LinkLayer;
  readonly wire: WireCheck;
  readonly random: Random;
  readonly roomId: RoomId;
  readonly watcher: ClientWatcher;
}

/** Notified when each query's deadline passes. */
export interface ClientWatcher {
  answerDue(question: Question): void;
  linkAnswerDue(question: LinkQuestion): void;
}

export class AskingClient {
  readonly #around: ClientSurroundings;
  readonly #caller: Caller;
  readonly #open = new Map<string, Question>();
  #session: ClientSession | undefined;
  #count = 0;

  constructor(around: ClientSurroundings) {
    this.#around = around;
    this.#caller = new Caller({ ...around, tell: (message) => this.#session?.line.send(message) });
  }

  /** Whether it has a link to a worker. */
  get linked(): boolean {
    return this.#caller.linked;
  }

  /** Since when the server has really had its socket, or `Infinity`. */
  get soundSince(): SimTime {
    return this.#session?.line.soundSince ?? Infinity;
  }

  /** Starts the periodic queries. */
  start(): void {
    this.#session = new ClientSession(this.#caller, this.#around, (message) => this.#hear(message));
    this.#ask();
  }

  #hear(message: FromServer): void {
    switch (message.type) {
      case "worker_list": {
        const question = this.#open.get(message.request_id);
        if (question !== undefined) question.answer = message.list;
        const living = message.list.workers.filter((worker) => worker.alive);
        const called = pick(living, this.#around.random);
        if (called !== undefined) this.#caller.call(called.peer_id);
        return;
      }
      case "mesh_answer":
      case "ice_candidate":
        return this.#caller.hear(message);
      case "error": {
        const question = this.#open.get(message.request_id ?? "");
        if (question !== undefined) question.refusal = message.code;
        return;
      }
    }
  }

  #ask(): void {
    const { timeline, watcher } = this.#around;
    timeline.after(ASK_MS, () => this.#ask());
    const called = this.#caller.ask();
    if (called !== undefined) {
      timeline.after(ANSWER_MS, () => {
        watcher.linkAnswerDue(called);
        if (called.answer === undefined) this.#caller.giveUp(called);
      });
    }
    const line = this.#session?.line;
    if (line?.isRegistered !== true) return;
    const request_id = `question-${++this.#count}`;
    if (!isRequestId(request_id)) throw new Error(`Expected a request id, got ${request_id}`);
    const question: Question = { askedAt: timeline.now, answer: undefined, refusal: undefined };
    this.#open.set(request_id, question);
    line.send({ type: "query_workers", request_id, filters: {} });
    timeline.after(ANSWER_MS, () => {
      this.#open.delete(request_id);
      watcher.answerDue(question);
      if (!question.answer && !question.refusal) line.step({ type: "doubt" });
    });
  }
}
