/**
 * Simulates a lab in virtual time: workers, a server, clients and a network. It can break and
 * repair each of them.
 */

import { isRoomId, type PeerId, type RoomId } from "../../../../lib/base/id.ts";
import { type Random, SeededRandom } from "../../../../lib/base/random.ts";
import { ClientJob } from "../../../../lib/remote/core/client_job.ts";
import { MeshNode } from "../../../../lib/mesh/node.ts";
import { Reconnection } from "../../../../lib/net/core/reconnection.ts";
import { type SimTime, Timeline } from "../base/timeline.ts";
import { AskingClient, type ClientWatcher } from "../client/asking_client.ts";
import { CLIENT } from "../client/caller.ts";
import type { ClientJobFactory } from "../client/job_errand.ts";
import { QueueingClient } from "../client/queueing_client.ts";
import type { JobsFactory } from "../job/job_surroundings.ts";
import { type JobWatcher, NOBODY } from "../job/job_watcher.ts";
import { LinkLayer } from "../network/link_layer.ts";
import { Network, type Trouble } from "../network/network.ts";
import { SERVER, type ServerOptions, SignalServer } from "../network/signal_server.ts";
import { WireCheck } from "../network/wire_check.ts";
import { type Machine, newMachine } from "./machine.ts";
import type { NodeFactory, Surroundings, Watcher } from "./surroundings.ts";
import { WorkerLife } from "./worker_life.ts";
import { Workshop } from "./workshop.ts";

export interface WorldOptions extends ServerOptions {
  readonly seed: number;
  /** The GPU memory of each machine. The machines are named w0, w1 and so on. */
  readonly gpuMemoryMb: readonly number[];
  readonly hasSeveralGpus?: boolean;
  /** The one-way latency between machines. */
  readonly latencyMs?: number;
  readonly watcher?: Watcher;
  readonly createNode?: NodeFactory;
  readonly Reconnection?: typeof Reconnection | undefined;
  /** Whether workers can reach each other's ports, and so need no server to reconnect. */
  readonly hasPorts?: boolean;
  readonly clientWatcher?: ClientWatcher;
  /** The number of clients that submit jobs, 0 by default. */
  readonly queuers?: number;
  /** Watches the jobs of those clients. */
  readonly jobWatcher?: JobWatcher;
  readonly createJobs?: JobsFactory | undefined;
  readonly createClientJob?: ClientJobFactory | undefined;
}

export class World {
  readonly roomId = simulatedRoom();
  readonly timeline = new Timeline();
  readonly wire = new WireCheck();
  readonly network: Network;
  readonly links: LinkLayer;
  readonly server: SignalServer;
  readonly client: AskingClient;
  readonly queuers: readonly QueueingClient[];
  /** Runs jobs. Absent if no client submits any. */
  readonly workshop: Workshop | undefined;
  readonly machines: Machine[];
  /**
   * Keys that write to the room state but belong to no worker. The referee does not check their
   * changes.
   */
  readonly strangers = new Set<PeerId>();
  readonly #surroundings: Surroundings;
  readonly #mends = new Set<() => void>();
  /** When a fault last occurred or ended. */
  #wrongAt: SimTime = 0;
  #mended = false;
  #changes = 0;

  constructor(options: WorldOptions) {
    const random: Random = new SeededRandom(options.seed);
    const { roomId } = this;
    this.network = new Network(this.timeline, random, options.latencyMs ?? 1);
    this.links = new LinkLayer(this.timeline, this.network, random);
    this.server = new SignalServer(this.timeline, this.network, roomId, this.wire, options);
    this.client = new AskingClient({
      timeline: this.timeline,
      server: this.server,
      links: this.links,
      wire: this.wire,
      random,
      roomId,
      watcher: options.clientWatcher ?? { answerDue: () => {}, linkAnswerDue: () => {} },
    });
    const { gpuMemoryMb, hasSeveralGpus } = options;
    this.machines = gpuMemoryMb.map((mb, index) => newMachine(index, mb, hasSeveralGpus));
    const { timeline, links, wire } = this;
    const { createJobs, jobWatcher: watcher = NOBODY, queuers = 0 } = options;
    // A separate generator leaves the seeds of rooms without jobs unchanged.
    const jobs = {
      timeline,
      links,
      wire,
      random: new SeededRandom(options.seed ^ 0x10b5),
      watcher,
    };
    this.workshop = queuers === 0 ? undefined : new Workshop({ ...jobs, createJobs });
    this.queuers = Array.from(
      { length: queuers },
      (_, index) =>
        new QueueingClient(index, {
          ...jobs,
          hasSeveralGpus,
          createClientJob: options.createClientJob ?? ((job) => new ClientJob(job)),
          server: this.server,
          roomId,
          isGone: (worker) =>
            this.machines.some(({ isGone, peerId }) => isGone && peerId === worker),
          workers: this.machines.map(({ peerId }) => peerId),
        }),
    );
    this.#surroundings = {
      timeline: this.timeline,
      links: this.links,
      server: this.server,
      wire: this.wire,
      random,
      changeWritten: () => this.noteWritten(),
      watcher: options.watcher ?? { stepped: () => {} },
      createNode: options.createNode ?? ((nodeOptions) => new MeshNode(nodeOptions)),
      Reconnection: options.Reconnection ?? Reconnection,
      hasPorts: options.hasPorts ?? false,
      listenerAt: (worker) => this.lives.find(({ peerId }) => peerId === worker),
      roomId,
      workshop: this.workshop,
    };
  }

  /** The names of all network endpoints. */
  get endpoints(): string[] {
    const queuers = this.queuers.map(({ name }) => name);
    return [...this.machines.map((machine) => machine.peerId), SERVER, CLIENT, ...queuers];
  }

  /** Changes to the room state that workers have written so far. */
  get changesWritten(): number {
    return this.#changes;
  }

  /** Counts a change written to the room state. */
  noteWritten(): void {
    this.#changes++;
  }

  /**
   * Since when no fault has been active, or `Infinity` if one is. Dead workers do not count as a
   * fault.
   */
  get wellSince(): SimTime {
    return this.#mends.size > 0 ? Infinity : this.#wrongAt;
  }

  /** Records an instantaneous fault. */
  noteWrong(): void {
    this.#wrongAt = this.timeline.now;
  }

  /** The incarnations that are running or paused. */
  get lives(): WorkerLife[] {
    return this.machines.flatMap(({ life }) =>
      life === undefined || life.state === "dead" ? [] : [life]
    );
  }

  /** Returns the latest incarnation of the worker called `name`. */
  worker(name: string): WorkerLife {
    const life = this.machines.find((machine) => machine.peerId === name)?.life;
    if (life === undefined) throw new Error(`Expected a worker that was started, got ${name}`);
    return life;
  }

  /**
   * Starts a new incarnation of a machine's worker. With `clockSetBack`, its number is lower than
   * all earlier ones.
   */
  start(machine: Machine, clockSetBack = false): void {
    if (machine.isGone || machine.life !== undefined && machine.life.state !== "dead") return;
    const incarnation = clockSetBack ? --machine.lowest : ++machine.highest;
    const { peerId, metadata, gpus } = machine;
    machine.life = new WorkerLife({ peerId, metadata, gpus, incarnation }, this.#surroundings);
    machine.life.start();
  }

  /** Starts a machine's worker after a delay, unless the fault phase is over by then. */
  startLater(machine: Machine, delayMs: number, clockSetBack = false): void {
    this.duringFaults(delayMs, () => this.start(machine, clockSetBack));
  }

  /** Schedules `action`, unless the fault phase is over by then. */
  duringFaults(delayMs: number, action: () => void): void {
    this.timeline.after(delayMs, () => {
      if (!this.#mended) action();
    });
  }

  /** Removes a machine permanently, without a goodbye from its worker. */
  takeAway(machine: Machine): void {
    machine.isGone = true;
    machine.life?.kill(true);
    this.noteWrong();
  }

  /** Tells one worker which machines are permanently gone, as `room forget` does. */
  tellGone(life: WorkerLife): void {
    const gone = this.machines.filter(({ isGone }) => isGone).map(({ peerId }) => peerId);
    if (gone.length > 0) life.take({ type: "forget_asked", peerIds: gone });
  }

  /** Starts every worker that is not running. */
  startAll(): void {
    for (const machine of this.machines) this.start(machine);
  }

  /** Applies a network fault for a while. */
  trouble(trouble: Trouble, durationMs: number): void {
    this.#mendLater(this.network.begin(trouble, this.endpoints), durationMs);
  }

  /**
   * Blocks a machine from all other workers for a while, like a firewall that allows only the
   * server.
   */
  unreachable(machine: Machine, durationMs: number): void {
    const workers = new Set<string>(this.machines.map(({ peerId }) => peerId));
    const isIt = (name: string) => name === machine.peerId;
    const blocks = (from: string, to: string) =>
      (isIt(from) && workers.has(to)) || (isIt(to) && workers.has(from));
    this.trouble({ blocks }, durationMs);
  }

  /** Makes the server unreachable for a while. It keeps its state. */
  serverUnreachable(durationMs: number): void {
    this.trouble({ blocks: (from, to) => from === SERVER || to === SERVER }, durationMs);
  }

  /** Stops the server for a while. It restarts without any state. */
  serverDown(durationMs: number): void {
    this.server.stop();
    this.#mendLater(() => this.server.start(), durationMs);
  }

  /** Like `serverDown`, but its machine answers no packet meanwhile, and closes no socket. */
  serverLosesPower(durationMs: number): void {
    this.server.stop({ hasPower: false });
    this.#mendLater(() => this.server.start(), durationMs);
    this.serverUnreachable(durationMs);
  }

  /** Silently ends the connections between some machines. */
  forget(isHit: (one: string, other: string) => boolean): void {
    this.network.forget(isHit, this.endpoints);
    this.noteWrong();
  }

  changeAddress(name: string): void {
    this.network.changeAddress(name, this.endpoints);
    this.noteWrong();
  }

  /** Pauses a process for a while. */
  pause(life: WorkerLife, durationMs: number): void {
    life.process.pause();
    this.#mendLater(() => life.process.resume(), durationMs);
  }

  /** Suspends a machine for a while: its process and clock stop, and nothing reaches it. */
  sleep(life: WorkerLife, durationMs: number): void {
    if (life.state !== "running") return;
    const { timeline } = this;
    const fellAsleepAt = timeline.now;
    const { name } = life;
    const away = { blocks: (from: string, to: string) => from === name || to === name };
    const plugIn = this.network.begin(away, this.endpoints);
    life.process.pause();
    this.#mendLater(() => {
      plugIn();
      life.process.wake(timeline.now - fellAsleepAt);
    }, durationMs);
  }

  /** Delays all of a process's inputs by `delayMs` for a while. */
  slow(life: WorkerLife, delayMs: number, durationMs: number): void {
    life.process.slow(delayMs);
    this.#mendLater(() => life.process.slow(0), durationMs);
  }

  /** Changes the cost and reliability of dials and closes for a while. */
  weather(weather: Partial<LinkLayer["weather"]>, durationMs: number): void {
    const before = { ...this.links.weather };
    Object.assign(this.links.weather, weather);
    const mend = () => {
      for (
        const key of ["handshakeMs", "failurePercent", "lateCloseMs", "doubleClosePercent"] as const
      ) {
        if (key in weather) this.links.weather[key] = before[key];
      }
    };
    this.#mendLater(mend, durationMs);
  }

  /** Ends all faults, but does not restart dead workers. */
  mend(): void {
    this.#mended = true;
    for (const mend of [...this.#mends]) mend();
    Object.assign(this.links.weather, {
      handshakeMs: 40,
      failurePercent: 0,
      lateCloseMs: 0,
      doubleClosePercent: 0,
    });
  }

  /** Frees the replicas of all workers and clients. */
  dispose(): void {
    for (const life of this.lives) life.kill();
    for (const queuer of this.queuers) queuer.dispose();
  }

  #mendLater(mend: () => void, durationMs: number): void {
    const once = () => {
      if (!this.#mends.delete(once)) return;
      mend();
      this.noteWrong();
    };
    this.#mends.add(once);
    this.timeline.after(durationMs, once);
  }
}

function simulatedRoom(): RoomId {
  const id = "simulated00";
  if (!isRoomId(id)) throw new Error(`Expected a room id, got ${id}`);
  return id;
}
