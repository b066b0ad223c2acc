/**
 * Holds the shared state of a simulated cluster: time, randomness, the bus and the first violation.
 */

import type { RoomId } from "../../../../lib/base/id.ts";
import { SeededRandom } from "../../../../lib/base/random.ts";
import type { BusEvent, ServerId } from "../../../../signaling/ownership/bus.ts";
import type { ClusterNode } from "../../../../signaling/ownership/node.ts";
import type { ClusterNodeOptions } from "../../../../signaling/ownership/step.ts";
import { Digest } from "../base/digest.ts";
import { Timeline } from "../base/timeline.ts";
import { SimBus } from "./sim_bus.ts";

/** Shorter than the real lease, so that more leases expire per seed. */
export const SIM_LEASE_MS = 2_000;

export interface ClusterSimulationOptions {
  readonly seed: number;
  readonly trace?: ((line: string) => void) | undefined;
  /** Creates a node with a planted fault. */
  readonly createNode?: (options: ClusterNodeOptions) => ClusterNode;
}

/** One direction of a TCP connection, which delivers late but in order. */
export type Pipe = (arrive: () => void) => void;

export class ClusterWorld {
  readonly options: ClusterSimulationOptions;
  readonly timeline: Timeline = new Timeline();
  readonly digest: Digest = new Digest();
  readonly random: SeededRandom;
  readonly inboxes: Map<ServerId, (event: BusEvent) => void> = new Map();
  /** The server session that most recently took over each room. */
  readonly latestOwners: Map<RoomId, ServerId> = new Map();
  bus: SimBus = this.newBus();
  /** Whether drains are the only faults so far. */
  isGentle = true;
  violation: string | undefined;

  constructor(options: ClusterSimulationOptions) {
    this.options = options;
    this.random = new SeededRandom(options.seed);
  }

  newBus(): SimBus {
    return new SimBus(SIM_LEASE_MS, (server, event) => this.inboxes.get(server)?.(event));
  }

  between(low: number, high: number): number {
    return low + this.random.next() * (high - low);
  }

  /** @param stalledUntil Returns the earliest time at which a message sent now can arrive. */
  pipe(stalledUntil: () => number = () => 0): Pipe {
    const delayMsMax = this.between(1, 40);
    let last = 0;
    return (arrive) => {
      last = Math.max(last, stalledUntil(), this.timeline.now + this.between(0, delayMsMax));
      this.timeline.at(last, arrive);
    };
  }

  note(text: string): void {
    const line = `${(this.timeline.now / 1_000).toFixed(3)} cluster: ${text}`;
    this.digest.add(line);
    this.options.trace?.(line);
  }

  violate(text: string): void {
    this.note(text);
    this.violation ??= `Cluster: ${text}`;
  }
}
