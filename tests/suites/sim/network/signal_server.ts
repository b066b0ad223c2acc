/**
 * Runs the real `Rooms` behind simulated sockets. It does not check credentials, which the server's
 * own tests cover.
 */

import type { RoomId } from "../../../../lib/base/id.ts";
import { WORKERS_MAX } from "../../../../lib/base/limits.ts";
import type { FromServer, ToServer } from "../../../../lib/protocol/signal/signal_message.ts";
import type { Metadata } from "../../../../lib/protocol/worker/worker.ts";
import { SIGNALING_LIMITS } from "../../../../signaling/guard/limits.ts";
import type {
  Registration,
  RoomsEffect,
  RoomsInput,
} from "../../../../signaling/rooms/room_event.ts";
import { Rooms, type RoomsLimits } from "../../../../signaling/rooms/rooms.ts";
import { SimClock } from "../base/sim_clock.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import type { Network, Path } from "./network.ts";
import { WireCheck } from "./wire_check.ts";

/** The name of the server's machine. */
export const SERVER = "server";

/** The peer at the other end of a socket. */
export interface SocketUser {
  readonly name: string;
  /** Handles a message from the server. */
  hear(message: FromServer): void;
  /** Handles the loss of the socket. */
  lose(): void;
}

export interface Socket {
  /** When it was opened, or `Infinity` if the server or the network has forgotten it. */
  readonly soundSince: SimTime;
  send(message: ToServer): void;
  /** Closes the socket from the peer's side, as when its process exits. */
  close(): void;
}

interface Line {
  readonly user: SocketUser;
  readonly down: Path<() => void>;
  readonly up: Path<() => void>;
}

export interface ServerOptions {
  /** Creates the state of each server process. Default: the real one. */
  readonly createRooms?: ((limits: RoomsLimits) => Rooms) | undefined;
  /** Watches every message that the server sends. */
  readonly serverSent?: (message: FromServer) => void;
}

/** The interval at which the server checks its deadlines. */
const TICK_MS = 2_000;

export class SignalServer {
  readonly #timeline: Timeline;
  readonly network: Network;
  readonly #roomId: RoomId;
  readonly #wire: WireCheck;
  readonly #lines = new Map<number, Line>();
  readonly #options: ServerOptions;
  #rooms: Rooms;
  #clock: SimClock;
  #up = true;
  #startedAt: SimTime = 0;
  #sockets = 0;

  constructor(
    timeline: Timeline,
    network: Network,
    roomId: RoomId,
    wire: WireCheck,
    options: ServerOptions = {},
  ) {
    this.#timeline = timeline;
    this.network = network;
    this.#roomId = roomId;
    this.#wire = wire;
    this.#options = options;
    this.#rooms = newRooms(options);
    this.#clock = new SimClock(timeline, SERVER);
    this.#tick();
  }

  get up(): boolean {
    return this.#up;
  }

  /** The admin and term that the server has recorded. */
  get admin(): { readonly peerId: string | null; readonly term: number } {
    const { admin_peer_id, term } = this.#rooms.workerList(
      this.#roomId,
      {},
      this.#clock.now(),
    );
    return { peerId: admin_peer_id, term };
  }

  /** Its copy of a worker's metadata, including the status; `undefined` if it does not list the worker. */
  metadataOf(peerId: string): Metadata | undefined {
    const { workers } = this.#rooms.workerList(this.#roomId, {}, this.#clock.now());
    return workers.find(({ peer_id }) => peer_id === peerId)?.metadata;
  }

  /** Stops the server, which loses all state. Unless it has lost power, it closes all sockets. */
  stop({ hasPower = true } = {}): void {
    if (!this.#up) return;
    this.#up = false;
    for (const { user, down } of hasPower ? this.#lines.values() : []) down.send(() => user.lose());
    this.#lines.clear();
    this.#rooms = newRooms(this.#options);
    this.#clock = new SimClock(this.#timeline, SERVER);
  }

  /** When it was last started. */
  get startedAt(): SimTime {
    return this.#startedAt;
  }

  start(): void {
    this.#up = true;
    this.#startedAt = this.#timeline.now;
  }

  /** Opens a socket and registers, or returns why that is not possible now. */
  connect(user: SocketUser, registration: Registration): Socket | "refused" | "unanswered" {
    if (!this.network.passesBothWays(user.name, SERVER)) return "unanswered";
    if (!this.#up) return "refused";
    const id = ++this.#sockets;
    const arrive = (action: () => void): void => action();
    const line: Line = {
      user,
      up: this.network.path(user.name, SERVER, arrive),
      down: this.network.path(SERVER, user.name, arrive),
    };
    this.#lines.set(id, line);
    const room = {
      room_id: this.#roomId,
      name: this.#roomId,
      expires_at: null,
      max_workers: WORKERS_MAX,
    };
    const admitted = { kind: "admitted", socket: id, connectedAt: 0, room, registration } as const;
    const openedAt = this.#timeline.now;
    const isOpen = () => this.#lines.has(id);
    // Its machine answers a packet of an unknown connection with a reset.
    const deliver = (input: RoomsInput) => () =>
      isOpen() ? this.#step(input) : line.down.send(() => user.lose());
    line.up.send(deliver(admitted), registration);
    return {
      get soundSince() {
        return isOpen() && !line.up.isForgotten ? openedAt : Infinity;
      },
      send: (sent) => {
        const message = this.#wire.toServer(sent);
        if (message.type === "register") throw new Error("Expected one registration a socket");
        line.up.send(deliver({ kind: "received", socket: id, message }), message);
      },
      close: () => {
        line.down.cut();
        line.up.send(() => this.#end(id));
      },
    };
  }

  #step(input: RoomsInput): void {
    if (!this.#up) return;
    this.#perform(this.#rooms.step(input, this.#clock.now()));
  }

  #perform(effects: readonly RoomsEffect[]): void {
    for (const effect of effects) {
      if (effect.kind === "send") {
        const line = this.#lines.get(effect.socket);
        const message = this.#wire.fromServer(effect.message);
        this.#options.serverSent?.(message);
        line?.down.send(() => line.user.hear(message), message);
      } else if (effect.kind === "close") {
        const line = this.#lines.get(effect.socket);
        this.#lines.delete(effect.socket);
        line?.down.send(() => line.user.lose());
      }
    }
  }

  #end(id: number): void {
    if (!this.#lines.delete(id)) return;
    this.#step({ kind: "closed", socket: id });
  }

  #tick(): void {
    this.#step({ kind: "tick" });
    this.#timeline.after(TICK_MS, () => this.#tick());
  }
}

function newRooms({ createRooms = (limits) => new Rooms(limits) }: ServerOptions): Rooms {
  return createRooms(SIGNALING_LIMITS);
}
