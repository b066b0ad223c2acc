/**
 * Simulates a room in which one worker is replaced every hour, as under a batch scheduler. The idle
 * part of each hour is skipped, so the room has less time to forget than a real one.
 */

import assert from "node:assert/strict";
import { pending } from "../referee/convergence.ts";
import { type Machine, newMachine } from "../world/machine.ts";
import { World } from "../world/world.ts";

/** The simulated part of an hour. */
const HOUR_MS = 4_000;
/** One in this many workers is killed instead of stopped. */
const KILLED_ONE_IN = 10;
/** The time allowed for a newcomer to join, and for the room to converge at the end. */
const PATIENCE_MS = 90_000;

/** The measurements of one hour. */
export interface ChurnHour {
  /**
   * The virtual time until the newcomer was linked to all workers and they had exchanged their
   * entries.
   */
  readonly joinMs: number;
  /** Changes that the newcomer fetched. */
  readonly fetched: number;
  /** Changes held by the worker that never leaves. */
  readonly held: number;
}

/** A room with 5 ms of latency between machines. It must be disposed of. */
export class Churn implements Disposable {
  readonly #world: World;
  #started: number;

  /** Starts at least three `workers`, the first of which never leaves. Automerge must be ready. */
  constructor(workers: number) {
    this.#world = new World({
      seed: 1,
      latencyMs: 5,
      gpuMemoryMb: Array.from({ length: workers }, () => 0),
    });
    this.#started = workers;
    this.#world.startAll();
    this.settle();
  }

  /** Changes that all workers have written so far. */
  get written(): number {
    return this.#world.changesWritten;
  }

  /**
   * Starts or ends a job on every worker, and replaces the oldest one. Throws if the newcomer does
   * not join.
   */
  hour(): ChurnHour {
    const world = this.#world;
    for (const life of world.lives) life.work(life.status === "busy" ? "available" : "busy", null);
    const [oldest] = world.machines.splice(1, 1);
    if (this.#started % KILLED_ONE_IN === 0) oldest?.life?.kill();
    else oldest?.life?.stop();
    this.#pass(HOUR_MS / 2);
    const machine = this.#nextMachine();
    world.machines.push(machine);
    world.start(machine);
    const newcomer = world.worker(machine.peerId);
    const joinMs = this.#until(() =>
      newcomer.view.links.length === world.lives.length - 1 &&
        world.lives.every((life) =>
          newcomer.node.entries.get(life.peerId)?.status === life.status &&
          life.node.entries.has(newcomer.peerId)
        )
        ? undefined
        : `${newcomer.name} has not joined`
    );
    this.#pass(HOUR_MS / 2);
    return {
      joinMs,
      fetched: newcomer.view.size.changes,
      held: world.worker("w0").view.size.changes,
    };
  }

  /** Advances time until all replicas are equal and one admin leads. Throws on a timeout. */
  settle(): void {
    this.#until(() => pending(this.#world));
  }

  [Symbol.dispose](): void {
    this.#world.dispose();
  }

  /** GPU memory varies, so that the admin changes too. */
  #nextMachine(): Machine {
    const machine = newMachine(this.#started, 8_000 * (this.#started % 7));
    machine.highest += this.#started++;
    return machine;
  }

  #until(obstacle: () => string | undefined): number {
    const { timeline } = this.#world;
    const startedAt = timeline.now;
    for (let reason = obstacle(); reason !== undefined; reason = obstacle()) {
      assert.ok(timeline.now - startedAt < PATIENCE_MS, reason);
      this.#pass(25);
    }
    return timeline.now - startedAt;
  }

  #pass(durationMs: number): void {
    this.#world.timeline.run(this.#world.timeline.now + durationMs);
  }
}
