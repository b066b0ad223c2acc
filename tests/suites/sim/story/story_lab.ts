/** Provides a converged simulated room for scripted fault scenarios. */

import assert from "node:assert/strict";
import type { Trouble } from "../network/network.ts";
import { pending } from "../referee/convergence.ts";
import type { NodeFactory } from "../world/surroundings.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import { World } from "../world/world.ts";

/** A converged room. w0 ranks highest, then w1, w2 and so on. */
export class Lab {
  readonly world: World;
  readonly logged: { readonly who: string; readonly event: string }[] = [];
  /** When each worker registered with the server. `listed` holds when it received the peer list. */
  readonly letIn: Map<string, number> = new Map();
  readonly listed: Map<string, number> = new Map();

  /** `later` adds machines whose workers the test starts itself. */
  constructor(
    workers: number,
    { later = 0, seed = workers, createNode }: {
      later?: number;
      seed?: number;
      createNode?: NodeFactory | undefined;
    } = {},
  ) {
    const machines = workers + later;
    this.world = new World({
      seed,
      gpuMemoryMb: Array.from({ length: machines }, (_, index) => 80_000 - 8_000 * index),
      ...(createNode === undefined ? {} : { createNode }),
      watcher: {
        stepped: (life, input, effects) => {
          const { now } = this.world.timeline;
          const said = input.type === "server_said" || input.type === "peer_said"
            ? input.message.type
            : undefined;
          if (said === "registered_auth") this.letIn.set(life.name, now);
          if (said === "mesh_peer_list") this.listed.set(life.name, now);
          for (const effect of effects) {
            if (effect.type !== "log") continue;
            this.logged.push({ who: life.name, event: String(effect.fields["event"]) });
          }
        },
      },
    });
    for (const machine of this.world.machines.slice(0, workers)) this.world.start(machine);
    this.pass(5_000);
    assert.equal(pending(this.world), undefined);
    this.logged.length = 0;
  }

  /** Starts the worker of a machine. */
  start(name: string): void {
    const machine = this.world.machines.find(({ peerId }) => peerId === name);
    assert.ok(machine);
    this.world.start(machine);
  }

  pass(durationMs: number): void {
    this.world.timeline.run(this.world.timeline.now + durationMs);
  }

  worker(name: string): WorkerLife {
    return this.world.worker(name);
  }

  /** Advances time until `reached`, and returns the elapsed milliseconds. Fails after `limitMs`. */
  until(reached: () => boolean, limitMs: number): number {
    const start = this.world.timeline.now;
    while (!reached()) {
      assert.ok(this.world.timeline.now - start <= limitMs, `Not within ${limitMs} ms`);
      this.pass(10);
    }
    return this.world.timeline.now - start;
  }

  /**
   * Formats the admin that each worker follows: `-` for none, and in parentheses if the worker is
   * partitioned.
   */
  admins(...names: string[]): string {
    return names.map((name) => {
      const { admin, partitioned } = this.worker(name).view;
      return partitioned ? `(${admin ?? "-"})` : admin ?? "-";
    }).join(" ");
  }

  /** Formats the leaders, each that has no majority followed by `*`. */
  get leaders(): string {
    return this.world.lives.filter(({ view, state }) => view.leads && state === "running")
      .map(({ name, view }) => view.quorum === "majority" ? name : `${name}*`).join(" ");
  }

  events(event: string): string[] {
    return this.logged.filter((logged) => logged.event === event).map(({ who }) => who);
  }

  [Symbol.dispose](): void {
    this.world.dispose();
  }
}

/** Builds a fault that blocks both directions between two sets of machines. */
export function between(some: readonly string[], others: readonly string[]): Trouble {
  return {
    blocks: (from: string, to: string) =>
      (some.includes(from) && others.includes(to)) || (others.includes(from) && some.includes(to)),
  };
}
