/** Runs the real `ClusterNode` on a simulated machine that can pause, crash and lose Redis. */

import { type Instant, instant } from "../../../../lib/base/time.ts";
import { SIGNALING_LIMITS } from "../../../../signaling/guard/limits.ts";
import type { SocketOutput } from "../../../../signaling/ownership/body.ts";
import type { BusCommand } from "../../../../signaling/ownership/bus.ts";
import { ClusterNode } from "../../../../signaling/ownership/node.ts";
import type { ClusterInput } from "../../../../signaling/ownership/step.ts";
import type { PeerRequest, Registration } from "../../../../signaling/rooms/room_event.ts";
import { type ClusterWorld, SIM_LEASE_MS } from "./cluster_world.ts";

const BROKEN: SocketOutput = { kind: "close", code: 1006, reason: "" };

/** A peer's end of a socket. */
export interface ClusterSocket {
  send(message: PeerRequest): void;
  close(): void;
}

interface Life {
  readonly id: string;
  readonly node: ClusterNode;
  readonly sockets: Map<number, (output: SocketOutput) => void>;
  send(command: BusCommand): void;
  isDraining: boolean;
}

/** One machine, which runs one server session at a time. */
export class SimServer {
  readonly name: string;
  /** Until this time, nothing passes between the server and Redis. */
  cutUntil = 0;
  readonly #world: ClusterWorld;
  readonly #clock: { readonly offsetMs: number; readonly rate: number };
  /** Events buffered during a pause. `undefined` at other times. */
  #backlog: (() => void)[] | undefined;
  #life: Life | undefined;
  #count = 0;

  constructor(name: string, world: ClusterWorld) {
    this.name = name;
    this.#world = world;
    this.#clock = { offsetMs: world.between(0, 1e6), rate: world.between(0.95, 1.05) };
    this.#start();
  }

  /** Whether it accepts connections. */
  get isReady(): boolean {
    return this.#life?.isDraining === false && this.#life.node.isServing(this.#now);
  }

  /** Opens a socket and registers without checking credentials. The server must be ready. */
  connect(registration: Registration, hear: (output: SocketOutput) => void): ClusterSocket {
    const life = this.#life;
    if (life === undefined) throw new Error(`Expected ${this.name} to run`);
    const socket = ++this.#count;
    const up = this.#world.pipe();
    const down = this.#world.pipe();
    const arrive = (action: () => void) =>
      up(() => this.#run(life, () => life.sockets.has(socket) && action()));
    life.sockets.set(socket, (output) => down(() => hear(output)));
    const room = { room_id: registration.room_id, name: "lab", expires_at: null, max_workers: 10 };
    const admitted = { socket, address: "", connectedAt: 0, room, registration };
    arrive(() => this.#step(life, { kind: "admitted", ...admitted }));
    return {
      send: (message) => arrive(() => this.#step(life, { kind: "received", socket, message })),
      close: () => arrive(() => this.#closed(life, socket)),
    };
  }

  /** Ends the process, and starts another after `downMs`. */
  kill(downMs: number, previous?: string): void {
    if (this.#life === undefined) return;
    for (const write of this.#life.sockets.values()) write(BROKEN);
    this.#life = undefined;
    this.#world.timeline.after(downMs, () => this.#start(previous));
  }

  pause(durationMs: number): void {
    if (this.#backlog !== undefined) return;
    const backlog: (() => void)[] = this.#backlog = [];
    this.#world.timeline.after(durationMs, () => {
      this.#backlog = undefined;
      for (const action of backlog) action();
    });
  }

  /** Resets its connection to Redis. The server notices only once it is no longer cut off. */
  breakBus(): void {
    const life = this.#life;
    if (life === undefined) return;
    this.#world.inboxes.delete(life.id);
    const fail = () => this.#step(life, { kind: "bus_failed", reason: "reset" });
    this.#world.timeline.at(this.cutUntil, () => this.#run(life, fail));
  }

  /** Drains, stops and restarts, as in a rolling update. */
  update(): void {
    const life = this.#life;
    if (life === undefined || life.isDraining) return;
    const world = this.#world;
    const deadline = world.timeline.now + 5_000;
    life.isDraining = true;
    this.#every(life, 50, () => {
      const isDone = life.node.isDrained && life.sockets.size === 0;
      const goesOn = !isDone && !life.node.isLast && world.timeline.now < deadline;
      if (goesOn) return this.#step(life, { kind: "drain" });
      if (!isDone && world.isGentle) world.violate(`${this.name} did not finish draining`);
      life.send({ kind: "leave", server: life.id });
      this.kill(world.between(10, 500));
    });
  }

  get #now(): Instant {
    return instant(this.#clock.offsetMs + this.#world.timeline.now * this.#clock.rate);
  }

  #start(previous?: string): void {
    const world = this.#world;
    const { bus, options: { createNode = (options) => new ClusterNode(options) } } = world;
    const id = `${this.name}.${++this.#count}`;
    const up = world.pipe(() => this.cutUntil);
    const down = world.pipe(() => this.cutUntil);
    const node = createNode({
      id,
      leaseMs: SIM_LEASE_MS,
      limits: SIGNALING_LIMITS,
      keepsRegistry: () => true,
      openRelay: () => undefined,
    });
    const send = (command: BusCommand) => {
      const text = JSON.stringify(command);
      up(() => bus === world.bus && bus.apply(id, JSON.parse(text), world.timeline.now));
    };
    const life: Life = this.#life = { id, node, send, sockets: new Map(), isDraining: false };
    world.inboxes.set(id, (event) => {
      down(() => this.#run(life, () => this.#step(life, { kind: "bus", event })));
    });
    if (previous !== undefined) send({ kind: "leave", server: previous });
    this.#every(life, SIM_LEASE_MS / 5, () => this.#step(life, { kind: "renew" }));
    this.#every(life, 1_000, () => this.#step(life, { kind: "tick" }));
  }

  #every(life: Life, intervalMs: number, action: () => void): void {
    this.#run(life, () => {
      action();
      this.#world.timeline.after(intervalMs, () => this.#every(life, intervalMs, action));
    });
  }

  #run(life: Life, action: () => void): void {
    if (this.#backlog !== undefined) this.#backlog.push(() => this.#run(life, action));
    else if (life === this.#life) action();
  }

  #closed(life: Life, socket: number): void {
    if (life.sockets.delete(socket)) this.#step(life, { kind: "closed", socket });
  }

  #step(life: Life, input: ClusterInput): void {
    const world = this.#world;
    const closed: number[] = [];
    for (const effect of life.node.step(input, this.#now)) {
      if (effect.kind === "command") life.send(effect.command);
      else if (effect.kind === "output") {
        life.sockets.get(effect.socket)?.(effect.output);
        if (effect.output.kind === "close") closed.push(effect.socket);
      } else if (effect.kind === "fenced") {
        world.note(`${life.id} is fenced: ${effect.reason}`);
        this.kill(250, life.id);
      } else if (effect.kind === "log" && effect.level === "error") {
        world.violate(`${effect.message}: ${JSON.stringify(effect.fields)}`);
      }
    }
    if (input.kind === "bus" && input.event.kind === "granted" && life === this.#life) {
      world.note(`${life.id} owns ${input.event.room} in epoch ${input.event.epoch}`);
      world.latestOwners.set(input.event.room, life.id);
    }
    for (const { roomIds: [room] } of life.node.owned) {
      const latest = room === undefined ? life.id : world.latestOwners.get(room);
      if (latest !== life.id) world.violate(`${room} has two owners, ${life.id} and ${latest}`);
    }
    for (const socket of closed) this.#closed(life, socket);
  }
}
