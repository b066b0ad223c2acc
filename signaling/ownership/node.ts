/**
 * Tracks the rooms that one server owns during a session, and routes their inputs and outputs
 * (docs/dev/connections.md#server-clusters). This is a pure state machine.
 */

import type { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import { type Instant, instant } from "../../lib/base/time.ts";
import { utf8Length } from "../../lib/base/utf8.ts";
import { decode, lazilyCompiled } from "../../lib/protocol/decoding/decode.ts";
import type { Rooms } from "../rooms/rooms.ts";
import {
  handOverSchema,
  type Mail,
  mailSchema,
  type OwnerInput,
  ownerInputSchema,
  type OwnerMail,
} from "./body.ts";
import type { BusCommand, BusEvent, ClusterServer, Grant, ServerId } from "./bus.ts";
import { BusWindow } from "./bus_window.ts";
import { Lease } from "./lease.ts";
import { CONGESTED, SEAT_LOST } from "./output.ts";
import { OwnedRoom } from "./owned_room.ts";
import { SocketTable } from "./socket_table.ts";
import type { ClusterEffect, ClusterInput, ClusterNodeOptions, Emit } from "./step.ts";

const compiledInput = lazilyCompiled(ownerInputSchema);
const compiledMail = lazilyCompiled(mailSchema);

interface Holding {
  readonly grant: Grant;
  readonly room: OwnedRoom;
  state:
    /** This server's inputs from before the grant may still be on the bus, so newer ones wait. */
    | { readonly kind: "catching_up"; readonly waiting: OwnerInput[] }
    | { readonly kind: "serving" | "freezing" };
}

/**
 * Invariants:
 * 1. No room is stepped once the lease may have ended, so no room has two owners.
 * 2. A socket's inputs and outputs are delivered once and in order, or else the socket is closed.
 * 3. A room is handed over only after the bus has frozen it, so the snapshot misses no input.
 */
export class ClusterNode {
  readonly #options: ClusterNodeOptions;
  readonly #lease: Lease;
  readonly #window: BusWindow;
  readonly #holdings = new Map<RoomId, Holding>();
  readonly #effects: ClusterEffect[] = [];
  readonly #emit: Emit = (effect) => void this.#effects.push(effect);
  readonly #sockets = new SocketTable(this.#emit);
  #servers: ReadonlyMap<ServerId, ClusterServer> = new Map();

  constructor(options: ClusterNodeOptions) {
    this.#options = options;
    this.#lease = new Lease(options.leaseMs);
    this.#window = new BusWindow(options.limits.busBytesMax);
  }

  /** The servers of the cluster, including this one. */
  get servers(): ReadonlyMap<ServerId, ClusterServer> {
    return this.#servers;
  }

  /** The rooms that this server owns. */
  get owned(): Rooms[] {
    return [...this.#holdings.values()].map(({ room }) => room.rooms);
  }

  /** Whether no server can take over. This is certain only once the bus has confirmed the drain. */
  get isLast(): boolean {
    return this.#servers.size === 0 || (this.#isDraining && this.#successors.length === 0);
  }

  /** Whether the server is draining and has nothing left to hand over. */
  get isDrained(): boolean {
    return this.#isDraining && this.#holdings.size === 0 && this.#sockets.size === 0;
  }

  /** Whether the server holds its lease at `now`. */
  isServing(now: Instant): boolean {
    return this.#lease.isHeld(now);
  }

  /** Applies an input and returns the effects to perform, in order. */
  step(input: ClusterInput, now: Instant): ClusterEffect[] {
    // Check the lease first, because the process may have been paused (invariant 1).
    if (this.#lease.isOverdue(now)) this.#fence("its lease ran out before it was renewed");
    if (input.kind === "admitted" && !this.#lease.isHeld(now)) {
      this.#emit({ kind: "output", socket: input.socket, output: SEAT_LOST });
    } else if (!this.#lease.isOver) this.#handleInput(input, now);
    return this.#effects.splice(0);
  }

  /**
   * True only once the bus confirms it. Until then, the bus may still grant rooms to this server.
   */
  get #isDraining(): boolean {
    return this.#servers.get(this.#options.id)?.isDraining ?? false;
  }

  get #successors(): ServerId[] {
    return [...this.#servers.values()]
      .filter(({ id, isDraining }) => !isDraining && id !== this.#options.id).map(({ id }) => id);
  }

  #handleInput(input: ClusterInput, now: Instant): void {
    if (input.kind === "bus") return this.#handleBusEvent(input.event, now);
    if (input.kind === "bus_failed") return this.#fence(input.reason);
    if (input.kind === "renew") return this.#command(this.#lease.request(now));
    if (!this.#lease.isHeld(now)) return;
    switch (input.kind) {
      case "tick":
        this.#window.tick(this.#options.leaseMs, now);
        for (const { room } of this.#holdings.values()) room.tick(this.#servers, now);
        return this.#reconcile();
      case "drain":
        if (!this.#isDraining) return this.#command({ kind: "drain" });
        if (!this.isLast) this.#sockets.askToMove(this.#options.limits.retryAfterMs);
        return this.#reconcile();
      case "find_peer":
        for (const server of this.#servers.keys()) {
          this.#command({ kind: "mail", server, body: input });
        }
        return;
      default:
        return this.#route(input, now);
    }
  }

  #route(input: OwnerInput, now: Instant): void {
    const room = this.#sockets.route(input);
    if (room === undefined) return;
    const holding = this.#holdings.get(room);
    if (holding === undefined) this.#forward(room, input);
    else if (holding.state.kind === "catching_up") holding.state.waiting.push(input);
    else holding.room.handle(input, this.#options.id, now);
  }

  #forward(room: RoomId, input: OwnerInput): void {
    if (this.#window.isCongested(room)) {
      // Dropped queries time out. Closes, removals and expiry updates are small, and must arrive.
      if ("id" in input) return;
      if (input.kind === "admitted" || input.kind === "received") {
        return this.#emit({ kind: "output", socket: input.socket, output: CONGESTED });
      }
    }
    this.#command({ kind: "input", room, body: input });
    const probe = this.#window.sent(room, "owner", utf8Length(JSON.stringify(input)));
    this.#command(probe && { kind: "input", room, body: probe });
  }

  #post({ room, epoch }: Grant, server: ServerId, mail: OwnerMail): void {
    if (server === this.#options.id) return this.#deliver(mail);
    this.#command({ kind: "output", room, epoch, server, body: mail });
    const text = mail.kind === "output" && mail.output.kind === "frame"
      ? mail.output.text
      : JSON.stringify(mail);
    const probe = this.#window.sent(room, server, utf8Length(text));
    this.#command(probe && { kind: "mail", server, body: probe });
  }

  #handleBusEvent(event: BusEvent, now: Instant): void {
    switch (event.kind) {
      case "wait":
        return this.#lease.postponed();
      case "renewed":
        // The bus echoes the reading that this server sent.
        return this.#lease.renewed(instant(event.at));
      case "expired":
        return this.#fence("Redis has ended its lease");
      case "servers":
        this.#servers = new Map(event.servers.map((server) => [server.id, server]));
        return;
      case "lost": {
        const lost = new Set(event.rooms);
        return this.#sockets.close((room) => lost.has(room), SEAT_LOST);
      }
      case "granted":
        return this.#acquire({ room: event.room, epoch: event.epoch }, event.body, now);
      case "frozen":
        return this.#handOver(event.room, now);
      case "input": {
        const input = this.#decode(event.body, compiledInput());
        if (input?.kind === "probe") return this.#handleMail(input, event.from, now);
        return input && this.#holdings.get(event.room)?.room.handle(input, event.from, now);
      }
      case "mail": {
        const mail = this.#decode(event.body, compiledMail());
        return mail && this.#handleMail(mail, event.from, now);
      }
    }
    return event satisfies never;
  }

  #handleMail(mail: Mail, from: ServerId, now: Instant): void {
    switch (mail.kind) {
      case "output":
      case "answer":
        return this.#deliver(mail);
      case "find_peer": {
        const answer = this.#sockets.roomOf(mail.peer_id) ?? null;
        const body: Mail = { kind: "answer", id: mail.id, answer };
        return this.#command({ kind: "mail", server: from, body });
      }
      case "probe":
        return this.#command({ kind: "mail", server: from, body: { ...mail, kind: "ack" } });
      case "ack":
        return this.#window.acked(mail.id);
      case "caught_up": {
        const holding = this.#holdings.get(mail.room_id);
        if (holding?.state.kind !== "catching_up") return;
        for (const input of holding.state.waiting) holding.room.handle(input, from, now);
        holding.state = { kind: "serving" };
        return;
      }
    }
    return mail satisfies never;
  }

  #deliver(mail: OwnerMail): void {
    if (mail.kind === "output") this.#sockets.write(mail.socket, mail.output);
    else this.#emit(mail);
  }

  #acquire(grant: Grant, body: unknown, now: Instant): void {
    const options = this.#options;
    const handOver = this.#decode(body, handOverSchema) ?? null;
    const room = new OwnedRoom(grant.room, handOver, {
      options,
      emit: this.#emit,
      post: (server, mail) => this.#post(grant, server, mail),
      isCongested: () => this.#window.isCongested(grant.room),
    }, now);
    this.#holdings.set(grant.room, { grant, room, state: { kind: "catching_up", waiting: [] } });
    const caughtUp: Mail = { kind: "caught_up", room_id: grant.room };
    this.#command({ kind: "mail", server: options.id, body: caughtUp });
    // A room that keeps changing owners could otherwise miss every renewal.
    for (const room_id of room.rooms.occupiedRoomIds) this.#emit({ kind: "keep_room", room_id });
  }

  /**
   * Starts handing over rooms that are empty, or that belong elsewhere. A room follows its sockets.
   */
  #reconcile(): void {
    const successors = this.#successors;
    for (const holding of this.#holdings.values()) {
      if (holding.state.kind !== "serving") continue;
      const { seats } = holding.room;
      const here = seats.countOn(this.#options.id);
      // Require twice as many, so that one laptop joining and leaving does not move the room.
      const isWanted = successors.some((successor) =>
        this.#isDraining || seats.countOn(successor) > 2 * here
      );
      if (!isWanted && seats.all.length > 0) continue;
      holding.state = { kind: "freezing" };
      this.#command({ kind: "freeze", ...holding.grant });
    }
  }

  #handOver(roomId: RoomId, now: Instant): void {
    const holding = this.#holdings.get(roomId);
    if (holding === undefined) return;
    this.#holdings.delete(roomId);
    const { room, grant } = holding;
    const successors = this.#successors;
    const most = Math.max(...successors.map((successor) => room.seats.countOn(successor)));
    const best = successors.filter((successor) => room.seats.countOn(successor) === most);
    const server = best[this.#holdings.size % best.length] ?? this.#options.id;
    const body = room.handOver(now);
    this.#command({ kind: "hand_over", ...grant, server, body });
    if (body !== null) this.#emit({ kind: "count", fact: { kind: "room_handed_over" } });
  }

  #fence(reason: string): void {
    if (this.#lease.isOver) return;
    this.#lease.end();
    this.#holdings.clear();
    this.#servers = new Map();
    this.#sockets.close(() => true, SEAT_LOST);
    this.#emit({ kind: "fenced", reason });
  }

  #decode<T>(body: unknown, schema: z.ZodType<T>): T | undefined {
    const read = decode(body, schema);
    if (read.ok) return read.value;
    const message = "Cannot read a message from another server; update all servers in the cluster";
    this.#emit({ kind: "log", level: "error", message, fields: { reason: read.reason } });
    return undefined;
  }

  #command(command: BusCommand | undefined): void {
    if (command !== undefined) this.#emit({ kind: "command", command });
  }
}
