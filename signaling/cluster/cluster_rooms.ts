/** Drives the rooms of a clustered server, and starts a new session whenever it loses its lease. */

import { addAbortListener } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { hex } from "@scure/base";
import { z } from "zod";
import type { PeerId, RoomId } from "../../lib/base/id.ts";
import { msBetween, SECOND_MS } from "../../lib/base/time.ts";
import { within } from "../../lib/os/deadline.ts";
import { type PresentMember, presentMemberSchema } from "../../lib/protocol/member/member_list.ts";
import { isRevoked } from "../../lib/protocol/member/removal.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import {
  type Filters,
  type WorkerList,
  workerListSchema,
} from "../../lib/protocol/worker/query.ts";
import { readMembers } from "../guard/member_list.ts";
import type { Admitted } from "../ownership/body.ts";
import type { ClusterInput } from "../ownership/step.ts";
import { CLOSE_CODE, type RoomsInput } from "../rooms/room_event.ts";
import type { RoomsCounts } from "../rooms/rooms.ts";
import { performNotice, type RoomDriver, type RoomDriverPorts } from "../socket/room_driver.ts";
import type { Traffic } from "../socket/socket.ts";
import { StoreUnavailable } from "../store/store.ts";
import { ClusterSession, type ServerEffect } from "./cluster_session.ts";

const ID_BYTES = 6;
/** Delay between attempts to rejoin. */
const REJOIN_MS = 250;
/** Delay between two batches of peers that are asked to move. */
const DRAIN_STEP_MS = 50;
/** The room's owner charges a peer for the traffic that it causes. */
const NO_TRAFFIC: Traffic = { frames: 0, bytes: 0 };

/** Timeout for all replies. Higher: longer waits for a dead server. Lower: a busy one times out. */
const REPLY_TIMEOUT_MS = 3 * SECOND_MS;

export interface ClusterMembership {
  readonly url: string;
  readonly leaseMs: number;
  /** `host:port` at which other servers reach this one's relay. */
  readonly address: string;
}

/** Routes this server's inputs to the servers that own their rooms. */
export class ClusterRooms implements RoomDriver {
  readonly #membership: ClusterMembership;
  readonly #ports: RoomDriverPorts;
  readonly #requests = new PendingRequests();
  #session: ClusterSession;
  #rejoinLoop: Promise<void> | undefined;
  #isLeaving = false;

  constructor(membership: ClusterMembership, ports: RoomDriverPorts) {
    this.#membership = membership;
    this.#ports = ports;
    this.#session = this.#newSession();
  }

  /**
   * Joins the cluster, and rejoins whenever the lease is lost.
   *
   * @throws {StoreUnavailable} If the first attempt fails or `signal` aborts it.
   */
  async join(signal?: AbortSignal): Promise<void> {
    using _listener = signal && addAbortListener(signal, () => void this.#session.leave());
    const failure = await this.#session.join();
    if (failure !== undefined) {
      const text = `The server could not join its cluster: ${failure}`;
      throw new StoreUnavailable(text, { retryAfterMs: REJOIN_MS });
    }
    this.#rejoinLoop = this.#rejoinUntilLeaving();
  }

  /** Hands rooms and peers over to the other servers, if there are any. */
  async handOver(): Promise<void> {
    const { clock, limits, log, sockets } = this.#ports;
    const { node } = this.#session;
    const before = { rooms: this.counts().rooms, sockets: sockets.size };
    const startedAt = clock.now();
    // Waits for unregistered sockets too: a command that loses one reports the server as down.
    const isDone = () => node.isLast || (node.isDrained && sockets.size === 0);
    while (!isDone() && msBetween(startedAt, clock.now()) < limits.handOverMs) {
      this.#session.step({ kind: "drain" });
      await sleep(DRAIN_STEP_MS);
    }
    log.write("info", "The handover has finished", {
      ...before,
      rooms_left: this.counts().rooms,
      sockets_left: sockets.size,
      took_ms: Math.round(msBetween(startedAt, clock.now())),
    });
  }

  async leave(): Promise<void> {
    this.#isLeaving = true;
    await this.#session.leave();
    await this.#rejoinLoop;
  }

  /** Returns `host:port` of the server that issued a relay ticket, unless it is this one. */
  relayAddress(ticket: string): string | undefined {
    const id = ticket.slice(0, 2 * ID_BYTES);
    return id === this.#session.id ? undefined : this.#session.node.servers.get(id)?.address;
  }

  get isServing(): boolean {
    return this.#session.node.isServing(this.#ports.clock.now());
  }

  get occupiedRoomIds(): RoomId[] {
    return this.#session.node.owned.flatMap((rooms) => rooms.occupiedRoomIds);
  }

  counts(): RoomsCounts & { readonly servers: number } {
    const { owned, servers } = this.#session.node;
    const each = owned.map((rooms) => rooms.counts());
    const sum = (name: keyof RoomsCounts) => each.reduce((all, counts) => all + counts[name], 0);
    return {
      rooms: sum("rooms"),
      registryRooms: sum("registryRooms"),
      workers: sum("workers"),
      clients: sum("clients"),
      servers: servers.size,
    };
  }

  step(input: RoomsInput): Traffic {
    if (input.kind === "admitted") {
      const address = this.#ports.sockets.get(input.socket)?.caller.address ?? "unknown";
      // The ID token is a credential that the room does not need, so it stays off the bus.
      const registration = { ...input.registration, id_token: undefined };
      this.#session.step({ ...input, address, registration });
    } else this.#session.step(input);
    return NO_TRAFFIC;
  }

  async workerList(room_id: RoomId, filters: Filters): Promise<WorkerList> {
    const [answer] = await this.#ask(1, (id) => ({ kind: "list_workers", room_id, id, filters }));
    return workerListSchema.parse(answer);
  }

  async presentIn(room_id: RoomId): Promise<PresentMember[]> {
    const [answer] = await this.#ask(1, (id) => ({ kind: "list_members", room_id, id }));
    return z.array(presentMemberSchema).parse(answer);
  }

  async roomOf(peer_id: PeerId): Promise<RoomId | undefined> {
    const { size } = this.#session.node.servers;
    const answers = await this.#ask(size, (id) => ({ kind: "find_peer", id, peer_id }));
    return roomIdSchema.optional().parse(answers.find((answer) => answer !== null));
  }

  #ask(count: number, request: (id: number) => ClusterInput): Promise<unknown[]> {
    return this.#requests.ask(count, (id) => this.#session.step(request(id)));
  }

  async #rejoinUntilLeaving(): Promise<void> {
    const { log, meter } = this.#ports;
    while (!this.#isLeaving) {
      const { id, ended } = this.#session;
      log.write("info", "The server has joined its cluster", { server_id: id });
      let reason: string | undefined = await ended;
      if (!this.#isLeaving) meter.count({ kind: "lease_lost" });
      for (let loggedReason = ""; reason !== undefined && !this.#isLeaving;) {
        const text =
          "The server is disconnected from its cluster and rejects peers until it reconnects";
        if (reason !== loggedReason) log.write("error", text, { reason });
        loggedReason = reason;
        await sleep(REJOIN_MS);
        if (this.#isLeaving) return;
        this.#session = this.#newSession();
        reason = await this.#session.join(id);
      }
    }
  }

  #newSession(): ClusterSession {
    const id = hex.encode(this.#ports.randomBytes(ID_BYTES));
    return new ClusterSession({
      ...this.#ports,
      ...this.#membership,
      id,
      openRelay: (roomId, address) => this.#ports.relay.open(roomId, address, id),
      perform: (effect) => this.#perform(effect),
    });
  }

  #perform(effect: ServerEffect): void {
    if (effect.kind === "output") {
      const { output } = effect;
      const socket = this.#ports.sockets.get(effect.socket);
      if (output.kind === "frame") socket?.write(output);
      else socket?.end(output.code, output.reason);
    } else if (effect.kind === "answer") this.#requests.answer(effect.id, effect.answer);
    else if (effect.kind === "seated") void this.#confirm(effect.admitted);
    else performNotice(effect, this.#ports);
  }

  /**
   * Rechecks the store, since a removal through another server may have overtaken the registration.
   */
  async #confirm({ socket, room, registration }: Admitted): Promise<void> {
    const { gate, clock, log, sockets } = this.#ports;
    try {
      const now = Math.floor(clock.wallMs() / SECOND_MS);
      const stored = await gate.store.findRoom(room.room_id, now);
      const { removals } = readMembers(stored?.members ?? "");
      if (stored !== undefined && !isRevoked(registration.public_key, room.pass, removals)) {
        const missed = removals.slice(room.removals?.length ?? 0);
        if (missed.length > 0) {
          sockets.get(socket)?.send({ type: "members_removed", removals: missed });
        }
        return;
      }
    } catch (error) {
      log.write("warning", "A registration could not be confirmed", { error: String(error) });
    }
    sockets.get(socket)?.end(CLOSE_CODE.tryLater, "The registration could not be confirmed");
  }
}

/** Matches the replies of other servers to this server's requests. */
class PendingRequests {
  readonly #open = new Map<number, (answer: unknown) => void>();
  #lastId = 0;

  /**
   * Calls `send` with a new request ID, and returns the first `count` replies.
   *
   * @throws {StoreUnavailable} If they do not arrive in time.
   */
  async ask(count: number, send: (id: number) => void): Promise<unknown[]> {
    const id = ++this.#lastId;
    const answers: unknown[] = [];
    const request = new Promise<unknown[]>((resolve) => {
      this.#open.set(id, (answer) => answers.push(answer) === count && resolve(answers));
      send(id);
    });
    const text = `The cluster did not respond within ${REPLY_TIMEOUT_MS} ms`;
    const timeoutError = () => new StoreUnavailable(text, { retryAfterMs: REPLY_TIMEOUT_MS });
    return await within(request, REPLY_TIMEOUT_MS, timeoutError).finally(() =>
      this.#open.delete(id)
    );
  }

  /** Delivers a reply. A late one is dropped. */
  answer(id: number, answer: unknown): void {
    this.#open.get(id)?.(answer);
  }
}
