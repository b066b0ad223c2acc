/** Checks invariant 2 of docs/dev/liveness.md against what the simulated network really did. */

import { SERVER } from "../network/signal_server.ts";
import type { SimTime } from "../base/timeline.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import type { World } from "../world/world.ts";
import { Violation } from "./violation.ts";

/** As the manual states it. */
const REGISTERED_MS = 25_000;
/** The time for a worker to declare all others dead, even if its inputs are delayed. */
const CUT_OFF_MS = 12_000;

export class LivenessReferee {
  readonly #world: () => World;
  /** When each worker was last registered, or could not have been. */
  readonly #excusedAt = new WeakMap<WorkerLife, SimTime>();
  /** When each worker last reached anybody. */
  readonly #reachedAt = new WeakMap<WorkerLife, SimTime>();

  constructor(world: () => World) {
    this.#world = world;
  }

  /** Call this periodically. */
  inspect(): void {
    for (const life of this.#world().lives) {
      this.#checkRegistration(life);
      this.#checkIsolation(life);
    }
  }

  #checkRegistration(life: WorkerLife): void {
    const { network, server, timeline: { now } } = this.#world();
    if (life.serverLine.soundSince <= now || life.state !== "running" || !server.up) {
      this.#excusedAt.set(life, now);
    }
    const since = Math.max(
      this.#excusedAt.get(life) ?? 0,
      life.unsettledAt,
      server.startedAt,
      network.fineSince(life.name, SERVER),
    );
    if (now - since <= REGISTERED_MS) return;
    throw new Violation(`${life.name} is not registered after ${REGISTERED_MS} ms`);
  }

  /** Its keeper starts no run once it knows that it is cut off. */
  #checkIsolation(life: WorkerLife): void {
    const { network, machines, timeline: { now } } = this.#world();
    const others = [SERVER, ...machines.map(({ peerId }) => peerId)];
    const hears = others.some((other) => other !== life.name && network.passes(other, life.name));
    if (hears || life.state !== "running") this.#reachedAt.set(life, now);
    const since = Math.max(this.#reachedAt.get(life) ?? 0, life.unsettledAt);
    if (now - since <= CUT_OFF_MS) return;
    const { partitioned, isCutOff } = life.view;
    if (partitioned && !isCutOff) {
      throw new Violation(`${life.name} trusts the server, although it hears nobody`);
    }
  }
}
