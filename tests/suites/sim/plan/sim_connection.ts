/** Simulates a connection between two processes, which neither is told the state of. */

import type { SimHost } from "./sim_host.ts";
import type { SimRoom } from "./sim_room.ts";

export class SimConnection {
  readonly ends: readonly [SimHost, SimHost];
  readonly #room: SimRoom;
  readonly #incarnations: readonly [number, number];
  readonly #isForgotten: () => boolean;

  constructor(one: SimHost, other: SimHost, room: SimRoom) {
    this.ends = [one, other];
    this.#room = room;
    this.#incarnations = [one.incarnation, other.incarnation];
    this.#isForgotten = room.network.track(one.name, other.name);
  }

  /** Whether a request would be answered now. */
  get isSound(): boolean {
    const [one, other] = this.ends;
    return one === other || (this.carriesTo(one) && this.carriesTo(other));
  }

  /** Whether one process has ended, and its machine has told the other. */
  get isReset(): boolean {
    const isRefusing = (host: SimHost) =>
      !this.hasProcess(host) && !(this.#room.host(host.id) ?? host).isDark;
    const [one, other] = this.ends;
    return (isRefusing(one) || isRefusing(other)) && !this.#isForgotten() &&
      this.#room.network.passesBothWays(one.name, other.name);
  }

  /** Returns whether the process that has opened or accepted it still exists. */
  hasProcess(host: SimHost): boolean {
    const incarnation = this.#incarnations[host === this.ends[0] ? 0 : 1];
    return host.incarnation === incarnation && (host.state === "on" || host.state === "paused");
  }

  peerOf(host: SimHost): SimHost {
    return this.ends[host === this.ends[0] ? 1 : 0];
  }

  /** Returns whether packets get to one end. */
  passesTo(to: SimHost): boolean {
    return !this.#isForgotten() && this.#room.network.passes(this.peerOf(to).name, to.name);
  }

  /** Returns whether one end hears the other now. */
  carriesTo(to: SimHost): boolean {
    const from = this.peerOf(to);
    return from.state === "on" && to.state === "on" && this.hasProcess(from) &&
      this.hasProcess(to) && this.passesTo(to);
  }
}
