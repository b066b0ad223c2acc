/** Performs the calls of a `Redial`, which reconnect a worker to the others without the server. */

import type { PeerId } from "../../base/id.ts";
import { systemClock } from "../../os/clock.ts";
import { systemRandom } from "../../os/random_ids.ts";
import { Redial, type RedialInput } from "../core/redial.ts";
import { Alarm } from "./alarm.ts";
import type { RememberedWorker } from "./known_room.ts";
import type { LinkHub } from "./link_hub.ts";
import type { RoomMemory } from "./room_memory.ts";

export class WorkerRedial {
  readonly #self: PeerId;
  readonly #hub: Pick<LinkHub, "call" | "isLinked">;
  readonly #memory: Pick<RoomMemory, "workers">;
  readonly #redial = new Redial(systemRandom);
  readonly #alarm = new Alarm(() => this.#redial.wakeAt, () => this.#wake());
  /** The pending calls, and how to abort each. */
  readonly #calls = new Map<Promise<void>, AbortController>();
  #isStopped = false;

  constructor(
    self: PeerId,
    hub: Pick<LinkHub, "call" | "isLinked">,
    memory: Pick<RoomMemory, "workers">,
  ) {
    this.#self = self;
    this.#hub = hub;
    this.#memory = memory;
  }

  /** Starts to call every remembered worker that has no link. */
  serverLost(): void {
    this.#step({ type: "server_lost" });
  }

  /** Ends the calls, because the server introduces the workers again. */
  registered(): void {
    this.#step({ type: "registered" });
    for (const call of this.#calls.values()) call.abort();
  }

  /** Ends the calls for good. */
  async stop(): Promise<void> {
    this.registered();
    this.#isStopped = true;
    this.#alarm.stop();
    await Promise.all(this.#calls.keys());
  }

  #wake(): void {
    const unlinked = this.#memory.workers.map(({ peer_id }) => peer_id)
      .filter((worker) => worker !== this.#self && !this.#hub.isLinked(worker));
    this.#step({ type: "woke", unlinked });
  }

  #step(input: RedialInput): void {
    if (this.#isStopped) return;
    const called = this.#redial.step(input, systemClock.now());
    for (const port of this.#memory.workers) if (called.includes(port.peer_id)) this.#call(port);
    this.#alarm.set();
  }

  #call(port: RememberedWorker): void {
    const ended = new AbortController();
    const call = this.#hub.call(port.peer_id, port, ended.signal).finally(() => {
      this.#calls.delete(call);
      this.#step({ type: "call_ended", worker: port.peer_id });
    });
    this.#calls.set(call, ended);
  }
}
