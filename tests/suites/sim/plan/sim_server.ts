/** Models what the signaling server knows of the hosts in the plan simulation. */

import { SECOND_MS } from "../../../../lib/base/time.ts";
import type { WorkerView } from "../../../../lib/protocol/worker/worker.ts";
import { SIGNALING_LIMITS } from "../../../../signaling/guard/limits.ts";
import { SERVER } from "../network/signal_server.ts";
import type { SimHost } from "./sim_host.ts";
import type { SimRoom } from "./sim_room.ts";

/** A registration. It outlasts a host that vanishes without closing its socket. */
export interface Seat {
  readonly host: SimHost;
  readonly incarnation: number;
  readonly isForgotten: () => boolean;
  entry: WorkerView;
  silentMs: number;
}

export class SimServer {
  /** Unset while its machine has no power. */
  isUp = true;
  readonly #room: SimRoom;
  readonly #seats = new Map<string, Seat>();

  constructor(room: SimRoom) {
    this.#room = room;
  }

  /** The seats of the workers. */
  get workers(): Seat[] {
    return [...this.#seats.values()].filter(({ host }) => !host.isClient);
  }

  /** Returns whether a new connection from a host would be answered. */
  answers(host: SimHost): boolean {
    return this.isUp && this.#room.network.passesBothWays(host.name, SERVER);
  }

  register(host: SimHost): Seat {
    const { name, incarnation, entry } = host;
    const isForgotten = this.#room.network.track(name, SERVER);
    const seat = { host, incarnation, isForgotten, entry, silentMs: 0 };
    this.#seats.set(name, seat);
    return seat;
  }

  /** Returns whether packets of a socket are answered, if only with a reset. */
  responds(seat: Seat): boolean {
    return this.answers(seat.host) && !seat.isForgotten();
  }

  knows(seat: Seat): boolean {
    return this.#seats.get(seat.host.name) === seat;
  }

  lists(host: SimHost): boolean {
    return this.#seats.has(host.name);
  }

  /** A message has arrived on a socket. */
  hear(seat: Seat): void {
    seat.silentMs = 0;
  }

  /** Forgets all seats, and tells nobody. */
  losePower(): void {
    this.isUp = false;
    this.#seats.clear();
  }

  /** Runs once per second. */
  tick(): void {
    for (const [name, seat] of this.#seats) {
      const { host } = seat;
      const isSame = host.incarnation === seat.incarnation;
      const hasExited = !isSame || (host.state === "off" && !host.isDark);
      seat.silentMs += SECOND_MS;
      if (seat.silentMs >= SIGNALING_LIMITS.silenceMs || (hasExited && this.responds(seat))) {
        this.#seats.delete(name);
      } else if (isSame && host.state === "on" && this.responds(seat)) seat.entry = host.entry;
    }
  }
}
