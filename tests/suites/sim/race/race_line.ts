/**
 * Simulates a client's connection to one worker at a time in the race. Messages arrive late but in
 * order, and only those in flight at a break are lost. Each end notices a break after its own
 * delay.
 */

import { isLinkId, type LinkId, type PeerId } from "../../../../lib/base/id.ts";
import { below } from "../../../../lib/base/random.ts";
import type { JobMessage } from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import type { SimTime } from "../base/timeline.ts";
import type { OwnedLine } from "../client/job_owner.ts";
import type { ClientLink, JobWorker } from "./job_worker.ts";
import type { JobWorld } from "./job_world.ts";

const DELAY_MS_MAX = 400;
/** The probability that a message stalls. */
const STALL = 0.02;
const STALL_MS_MAX = 20_000;
/** The probability that a message breaks the link. */
const BREAK = 0.01;
/**
 * The longest delays before a client and a worker notice a break. The client may reconnect before
 * the worker notices.
 */
const CLIENT_NOTICES_MS_MAX = 10_000;
const WORKER_NOTICES_MS_MAX = 30_000;

type Word = JobMessage | TransferMessage;

interface Call {
  readonly link: ClientLink;
  readonly worker: JobWorker;
  /** When the latest message arrives at each end. */
  readonly arrivals: { worker: SimTime; client: SimTime };
  isBroken: boolean;
}

export interface RaceLineHandlers {
  readonly opened: () => void;
  readonly heard: (message: Word) => void;
  readonly closed: () => void;
}

export class RaceLine implements OwnedLine {
  readonly peerId: PeerId;
  readonly #world: JobWorld;
  readonly #handlers: RaceLineHandlers;
  #calls = 0;
  #call: Call | undefined;

  constructor(peerId: PeerId, world: JobWorld, handlers: RaceLineHandlers) {
    this.peerId = peerId;
    this.#world = world;
    this.#handlers = handlers;
  }

  /** The worker at its other end. */
  get worker(): JobWorker | undefined {
    return this.#call?.worker;
  }

  call(peerId: PeerId): boolean {
    const worker = this.#world.workers.find((worker) => worker.peerId === peerId);
    if (worker?.jobService === undefined) return false;
    const { now } = this.#world.timeline;
    const link = { linkId: this.#linkId(++this.#calls), number: this.#calls };
    const call = { link, worker, arrivals: { worker: now, client: now }, isBroken: false };
    this.#call = call;
    this.#world.open(link.linkId, this);
    this.#carry(call, "client", () => {
      if (this.#call === call) this.#handlers.opened();
    });
    return true;
  }

  say(message: Word): void {
    const call = this.#call;
    if (call === undefined) return;
    this.#carry(call, "worker", () => call.worker.hear(this.peerId, call.link, message));
  }

  /** Closes the link. Messages already sent still arrive. */
  hangUp(): void {
    const call = this.#call;
    this.#call = undefined;
    if (call !== undefined) this.#leave(call);
  }

  /** Simulates a hung process: the worker never notices that the link is dead. */
  freeze(): void {
    this.#call = undefined;
  }

  /** Delivers a worker's message, unless it was sent on an outdated link. */
  tell(linkId: LinkId, message: Word): void {
    const call = this.#call;
    if (call?.link.linkId !== linkId) return;
    this.#carry(call, "client", () => {
      if (this.#call === call) this.#handlers.heard(message);
    });
  }

  /** Breaks the link if it leads to `worker`, whose process has died. */
  lose(worker: JobWorker): void {
    if (this.#call?.worker === worker) this.#break(this.#call);
  }

  #carry(call: Call, to: "worker" | "client", deliver: () => void): void {
    const { isTrouble, random, timeline } = this.#world;
    if (isTrouble && random.next() < BREAK) this.#break(call);
    const isStalled = isTrouble && random.next() < STALL;
    const delayMs = below(isStalled ? STALL_MS_MAX : DELAY_MS_MAX, random);
    const at = Math.max(call.arrivals[to], timeline.now + delayMs);
    call.arrivals[to] = at;
    timeline.after(at - timeline.now, () => {
      if (!call.isBroken) deliver();
    });
  }

  #break(call: Call): void {
    if (call.isBroken) return;
    const { random, timeline } = this.#world;
    call.isBroken = true;
    this.#leave(call);
    timeline.after(below(CLIENT_NOTICES_MS_MAX, random), () => {
      if (this.#call !== call) return;
      this.#call = undefined;
      this.#handlers.closed();
    });
  }

  #leave({ arrivals, link, worker }: Call): void {
    const { random, timeline } = this.#world;
    const noticedMs = arrivals.worker - timeline.now + below(WORKER_NOTICES_MS_MAX, random);
    timeline.after(noticedMs, () => worker.leave(this.peerId, link));
  }

  #linkId(number: number): LinkId {
    const linkId = `${this.peerId.replace("-", ".")}.${number}`;
    if (!isLinkId(linkId)) throw new Error(`Expected a link id, got ${linkId}`);
    return linkId;
  }
}
