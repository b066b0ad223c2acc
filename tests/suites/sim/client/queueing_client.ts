/**
 * Simulates a client that submits one job after another. It watches the room through a worker and
 * waits in the queue, or skips the queue and asks a worker that looks free. While its job runs, it
 * detaches, reattaches and sometimes ends the job from another terminal.
 */

import {
  isJobId,
  isPeerId,
  type JobId,
  type PeerId,
  type RoomId,
} from "../../../../lib/base/id.ts";
import { below, pick, type Random } from "../../../../lib/base/random.ts";
import { isClientMessage } from "../../../../lib/protocol/link/link_message.ts";
import type { Needs } from "../../../../lib/protocol/worker/queue_message.ts";
import { SimClock } from "../base/sim_clock.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import type { JobWatcher } from "../job/job_watcher.ts";
import type { LinkLayer, LinkWord } from "../network/link_layer.ts";
import type { SignalServer } from "../network/signal_server.ts";
import type { WireCheck } from "../network/wire_check.ts";
import { ClientReferee } from "../referee/client_referee.ts";
import { ClientLine, type ClientLineOptions } from "./client_line.ts";
import { type ClientJobFactory, type JobErrand, REATTACH_MS } from "./job_errand.ts";
import { JobOwner } from "./job_owner.ts";
import { RoomWatch } from "./room_watch.ts";

/** The interval at which the client decides what to do next. */
const TICK_MS = 1_000;
/** The subscription is renewed after this many ticks. */
const RENEW_TICKS = 5;
/** The longest time for which a client stays detached. */
const AWAY_MS_MAX = 4_000;

export interface QueueingSurroundings {
  readonly timeline: Timeline;
  readonly server: SignalServer;
  readonly links: LinkLayer;
  readonly wire: WireCheck;
  readonly random: Random;
  readonly roomId: RoomId;
  readonly workers: readonly PeerId[];
  readonly isGone: (worker: PeerId) => boolean;
  readonly watcher: JobWatcher;
  /** Whether some machines have several GPUs. If so, some jobs ask for two. */
  readonly hasSeveralGpus: boolean | undefined;
  readonly createClientJob: ClientJobFactory;
}

interface Request {
  readonly jobId: JobId;
  readonly needs: Needs;
  /** Whether the job waits in the queue. Otherwise the client asks any worker that looks free. */
  readonly waits: boolean;
  readonly owner: JobOwner;
}

export class QueueingClient {
  readonly name: string;
  /** Whether it submits another job after the current one. */
  wantsMore = true;
  readonly #around: QueueingSurroundings;
  readonly #referee: ClientReferee;
  /**
   * Watches the room and holds the queue position. `#visit` is a separate process that submits the
   * job.
   */
  readonly #place: ClientLine;
  readonly #visit: ClientLine;
  readonly #room: RoomWatch;
  #request: Request | undefined;
  #count = 0;
  #ticks = 0;
  #idleUntil: SimTime = 0;
  #isDead = false;

  constructor(index: number, around: QueueingSurroundings) {
    this.name = `queuer${index}`;
    this.#around = around;
    const { server, links, wire, roomId, random, timeline } = around;
    this.#referee = new ClientReferee(() => timeline.now, REATTACH_MS);
    const common = { name: this.name, server, links, wire, roomId, random, timeline };
    this.#place = this.#line("place", index, {
      ...common,
      opened: () => this.#terminal === undefined ? this.#room.renew() : this.#terminal.opened(),
      heard: (message) => {
        if (this.#terminal === undefined) this.#observe(message);
        else if (isClientMessage(message)) this.#terminal.hear(message);
      },
      closed: () => this.#terminal === undefined ? this.#room.forget() : this.#terminal.closed(),
    });
    this.#visit = this.#line("visit", index, {
      ...common,
      opened: () => this.#request?.owner.errand?.opened(),
      heard: (message) => {
        if (isClientMessage(message)) this.#request?.owner.errand?.hear(message);
      },
      closed: () => this.#request?.owner.errand?.closed(),
    });
    this.#room = new RoomWatch({
      ...around,
      line: this.#place,
      waiting: () => {
        const request = this.#request;
        return request?.waits === true && !request.owner.isSettled ? request : undefined;
      },
    });
    timeline.after(6_000 * random.next(), () => this.#tick());
  }

  /** The job that it waits for or follows. */
  get request(): Request | undefined {
    return this.#request;
  }

  /** Kills the client's processes. It remembers the job that it was waiting for. */
  kill(): void {
    if (this.#isDead) return;
    this.#isDead = true;
    if (this.#request?.owner.kill() === false) this.#request = undefined;
    this.#visit.kill();
    this.#place.kill();
    this.#room.forget();
  }

  /** Restarts the client with the job that it had. */
  revive(): void {
    this.#isDead = false;
    this.#visit.revive();
    this.#place.revive();
  }

  /**
   * Misses its turns for `durationMs` while staying in the queue, as if it could not reach the
   * worker that is held for it.
   */
  idle(durationMs: number): void {
    this.#idleUntil = this.#around.timeline.now + durationMs;
  }

  /** Withdraws the job if it is still waiting. */
  withdraw(): void {
    if (!this.#isDead && this.#request?.owner.isSettled === false) this.#request.owner.giveUp();
  }

  /** Frees its replica. */
  dispose(): void {
    this.#room.forget();
  }

  /** The errand of the other terminal, which reuses `#place` once the job has left the queue. */
  get #terminal(): JobErrand | undefined {
    return this.#request?.owner.terminal;
  }

  #tick(): void {
    const { timeline, random } = this.#around;
    timeline.after(TICK_MS, () => this.#tick());
    if (this.#isDead) return;
    this.#ticks++;
    this.#place.connect();
    this.#visit.connect();
    if (this.#request === undefined && this.wantsMore && random.next() < 0.5) {
      this.#request = this.#draw();
    }
    const request = this.#request;
    if (request === undefined) return;
    if (request.owner.isSettled) return this.#stay(request.owner);
    if (this.#place.isOpen && this.#ticks % RENEW_TICKS === 0) this.#room.renew();
    this.#room.begin();
    this.#look(request);
  }

  /** Randomly stays attached, detaches, reattaches or ends the job. */
  #stay(owner: JobOwner): void {
    const { random, timeline: { now } } = this.#around;
    if (now >= this.#idleUntil) owner.comeBack();
    const what = random.next();
    if (what < 0.06) {
      this.#idleUntil = now + AWAY_MS_MAX * random.next();
      owner.letGo();
    } else if (what < 0.11) owner.end(random.next() < 0.5 ? "cancel" : "stop");
  }

  /** Submits to the worker that is held for the job, or else to one that looks free. */
  #look({ jobId, owner, waits }: Request): void {
    const { random, timeline, workers } = this.#around;
    if (owner.isSettled || owner.errand !== undefined) return;
    if (timeline.now < this.#idleUntil) return;
    const living = this.#room.workers.filter(({ alive, status }) => alive && status !== "left");
    const held = living.find(({ current_job }) => current_job?.job_id === jobId);
    const free = waits ? [] : living.filter(({ status }) => status === "available");
    // Occasionally ignore the queue and ask any worker.
    const anywhere = random.next() < 0.02 ? pick(workers, random) : undefined;
    const worker = held?.peer_id ?? pick(free, random)?.peer_id ?? anywhere;
    if (worker !== undefined) owner.bringTo(worker);
  }

  #observe(message: LinkWord): void {
    const request = this.#request;
    if (message.type === "queue_refused") {
      // `queue_refused` is also sent for a job that left the queue because it is starting.
      const isOurs = request?.jobId === message.job_id && request.owner.errand === undefined;
      if (isOurs && !request.owner.isSettled) request.owner.giveUp();
      return;
    }
    this.#room.hear(message);
    if (message.type !== "watch_refused" && request !== undefined) this.#look(request);
  }

  #draw(): Request {
    const { random, workers } = this.#around;
    const jobId = `job-${this.name}x${++this.#count}`;
    if (!isJobId(jobId)) throw new Error(`Expected a job id, got ${jobId}`);
    const worker = random.next() < 0.1 ? pick(workers, random) ?? null : null;
    const min_gpu_memory_mb = [0, 0, 8_000, 24_000][below(4, random)] ?? 0;
    const waits = random.next() < 0.75;
    const isLarge = this.#around.hasSeveralGpus === true && random.next() < 0.3;
    const needs = { runner: "demo", min_gpu_memory_mb, worker, ...(isLarge && { gpus: 2 }) };
    return { jobId, needs, waits, owner: this.#newOwner(jobId, needs) };
  }

  #newOwner(jobId: JobId, needs: Needs): JobOwner {
    const { createClientJob, timeline, watcher } = this.#around;
    const clock = new SimClock(timeline, this.name);
    return new JobOwner({
      jobId,
      needs,
      line: this.#visit,
      terminalLine: this.#place,
      createClientJob,
      referee: this.#referee,
      watcher,
      now: () => clock.now(),
      after: (delayMs, action) => timeline.after(delayMs, action),
      settled: () => this.#room.end(jobId),
      rejected: () => {},
      over: () => {
        this.#room.end(jobId);
        this.#request = undefined;
      },
    });
  }

  /** Two processes of one installation share a key but have different names. */
  #line(
    role: "place" | "visit",
    index: number,
    options: Omit<ClientLineOptions, "peerId">,
  ): ClientLine {
    const key = "abcdefghijklmnop"[index]?.repeat(20);
    const peerId = `${role}${index}-${key}`;
    if (key === undefined || !isPeerId(peerId)) {
      throw new Error(`Expected a peer id, got ${peerId}`);
    }
    return new ClientLine({ ...options, peerId });
  }
}
