/** Keeps a simulated process registered, as `SignalClient` does, under the real `Reconnection`. */

import { addMs, FAR_FUTURE, type Instant, SECOND_MS } from "../../../../lib/base/time.ts";
import type { Reconnection, ReconnectionInput } from "../../../../lib/net/core/reconnection.ts";
import type { FromServer, ToServer } from "../../../../lib/protocol/signal/signal_message.ts";
import type { Registration } from "../../../../signaling/rooms/room_event.ts";
import type { SimTime } from "../base/timeline.ts";
import type { WorkerProcess } from "../world/worker_process.ts";
import type { SignalServer, Socket } from "./signal_server.ts";

export interface ServerLineOptions {
  /** The name of the machine. */
  readonly name: string;
  readonly server: SignalServer;
  readonly process: WorkerProcess;
  readonly reconnection: Reconnection;
  readonly registration: () => Registration;
  /** These two are called in a turn of the process. */
  readonly heard: (message: FromServer) => void;
  readonly lost: () => void;
}

/** One attempt to connect, and the socket that it becomes. */
interface Attempt {
  socket?: Socket;
  isRegistered?: boolean;
}

export class ServerLine {
  readonly #options: ServerLineOptions;
  #attempt: Attempt | undefined;
  #wakeAt: Instant = FAR_FUTURE;

  constructor(options: ServerLineOptions) {
    this.#options = options;
  }

  /** Whether the process believes that it is registered. */
  get isRegistered(): boolean {
    return this.#attempt?.isRegistered === true;
  }

  /** Since when the server has really had its socket, or `Infinity`. Only a referee knows. */
  get soundSince(): SimTime {
    return this.isRegistered ? this.#attempt?.socket?.soundSince ?? Infinity : Infinity;
  }

  start(): void {
    this.#wake();
  }

  /** Sends a message, if the process is registered. */
  send(message: ToServer): void {
    if (!this.isRegistered) return;
    this.#attempt?.socket?.send(message);
    if (message.type === "ping") this.step({ type: "pinged" });
  }

  /** Closes the socket, as the exit of the process does. */
  close(): void {
    this.#attempt?.socket?.close();
    this.#attempt = undefined;
  }

  step(input: ReconnectionInput): void {
    const { process, reconnection } = this.#options;
    for (const { type } of reconnection.step(input, process.now)) {
      if (type === "open") this.#connect(this.#attempt = {});
      else if (type === "ping") this.send({ type });
      else this.#lose();
    }
    const at = reconnection.wakeAt;
    if (at >= this.#wakeAt) return;
    this.#wakeAt = at;
    process.at(at, () => process.enqueue(() => this.#wakeAt === at && this.#wake()));
  }

  #wake(): void {
    const { name, server } = this.#options;
    this.#wakeAt = FAR_FUTURE;
    this.step({ type: "woke", addresses: server.network.addressOf(name) });
  }

  /** The kernel repeats its first packet until the attempt is given up. */
  #connect(attempt: Attempt): void {
    const { name, server, process, registration } = this.#options;
    if (this.#attempt !== attempt) return;
    const inTurn = (action: () => void) =>
      process.enqueue(() => this.#attempt === attempt && action());
    const outcome = server.connect({
      name,
      hear: (message) => inTurn(() => this.#hear(attempt, message)),
      lose: () => inTurn(() => this.#lose()),
    }, registration());
    if (outcome === "refused") return this.#lose();
    if (outcome !== "unanswered") return void (attempt.socket = outcome);
    process.at(addMs(process.now, SECOND_MS), () => inTurn(() => this.#connect(attempt)));
  }

  #hear(attempt: Attempt, message: FromServer): void {
    if (message.type === "registered_auth") {
      attempt.isRegistered = true;
      this.step({ type: "registered", pingIntervalMs: message.ping_interval_ms });
    } else this.step({ type: "heard" });
    if (message.type === "ping") this.send({ type: "pong" });
    this.#options.heard(message);
  }

  #lose(): void {
    this.close();
    this.step({ type: "lost" });
    this.#options.lost();
  }
}
