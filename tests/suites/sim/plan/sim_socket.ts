/** Runs the real `Reconnection` of one process in the plan simulation, in steps of a second. */

import type { Clock } from "../../../../lib/base/time.ts";
import { ServerView } from "../../../../lib/mesh/membership/server_view.ts";
import { MESH_TIMING } from "../../../../lib/mesh/step/timing.ts";
import type { Reconnection, ReconnectionInput } from "../../../../lib/net/core/reconnection.ts";
import { SIGNALING_LIMITS } from "../../../../signaling/guard/limits.ts";
import type { SimHost } from "./sim_host.ts";
import type { Stage } from "./sim_keeper.ts";
import type { SimRoom } from "./sim_room.ts";
import type { Seat } from "./sim_server.ts";

const { heartbeatMs } = MESH_TIMING;
const { pingIntervalMs } = SIGNALING_LIMITS;

export class SimSocket {
  readonly #host: SimHost;
  readonly #room: SimRoom;
  readonly #clock: Clock;
  readonly #reconnection: Reconnection;
  readonly #view = new ServerView({ freshMs: 3 * heartbeatMs, pingMs: heartbeatMs });
  #state: "closed" | "opening" | Seat = "closed";
  /** Whether a ping waits to get through. */
  #isPinging = false;
  #isBusy = false;

  constructor(host: SimHost, { room, code }: Stage, clock: Clock) {
    this.#host = host;
    this.#room = room;
    this.#clock = clock;
    this.#reconnection = new code.Reconnection(host.isClient ? "client" : "worker", room.random);
  }

  /** Whether the process believes that it is registered. */
  get isRegistered(): boolean {
    return typeof this.#state === "object";
  }

  /** Whether the server has answered within the last seconds. */
  get isFresh(): boolean {
    return this.#view.freshRecord(this.#clock.now()) !== undefined;
  }

  /** Whether a message would really get through, and be answered. */
  get carries(): boolean {
    const { server } = this.#room;
    const seat = this.#state;
    return typeof seat === "object" && this.#host.state === "on" && server.knows(seat) &&
      server.responds(seat);
  }

  doubt(): void {
    this.#step({ type: "doubt" });
    this.#exchange();
  }

  /** Pings the server as a worker does that needs it as its witness. */
  keepFresh(): void {
    if (!this.#view.takePing(false, this.#clock.now())) return;
    this.#isPinging = true;
    this.#step({ type: "pinged" });
    this.#exchange();
  }

  /** Runs once per second. */
  tick(): void {
    const isBusy = this.#host.work !== undefined;
    if (isBusy !== this.#isBusy) this.#step({ type: "busy", isBusy });
    this.#isBusy = isBusy;
    this.#step({ type: "woke", addresses: this.#room.network.addressOf(this.#host.name) });
    this.#exchange();
  }

  #exchange(): void {
    const { server } = this.#room;
    const seat = this.#state;
    if (seat === "opening" && server.answers(this.#host)) {
      this.#state = server.register(this.#host);
      this.#step({ type: "registered", pingIntervalMs });
      this.#view.registered(null, 0, []);
      return this.#view.heard(this.#clock.now());
    }
    if (typeof seat !== "object" || !server.responds(seat)) return;
    if (!server.knows(seat)) return this.#isPinging ? this.#lose() : undefined;
    if (!this.#isPinging && seat.silentMs < pingIntervalMs) return;
    this.#isPinging = false;
    server.hear(seat);
    this.#step({ type: "heard" });
    this.#view.heard(this.#clock.now());
  }

  #step(input: ReconnectionInput): void {
    for (const { type } of this.#reconnection.step(input, this.#clock.now())) {
      if (type === "open") this.#state = "opening";
      else if (type === "ping") this.#isPinging = true;
      else this.#lose();
    }
  }

  #lose(): void {
    if (this.isRegistered) this.#room.note(`${this.#host.name} loses the server`);
    this.#state = "closed";
    this.#isPinging = false;
    this.#view.lost();
    this.#step({ type: "lost" });
  }
}
