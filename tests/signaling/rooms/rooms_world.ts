/** Drives `Rooms` with a manual clock and scripted peers. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { peerIdSchema, roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { type FromServer, toServerSchema } from "../../../lib/protocol/signal/signal_message.ts";
import type { RoomsEffect, RoomsInput, SocketId } from "../../../signaling/rooms/room_event.ts";
import { Rooms } from "../../../signaling/rooms/rooms.ts";

/** The default test room. */
export const ROOM = roomIdSchema.parse("lab2room0001");

const KEY = roomKeyOf("a token").publicKey;

/** A test peer's registration options. */
export interface Arrival {
  readonly role?: "worker" | "client";
  readonly incarnation?: number;
  readonly registry?: boolean;
  readonly gpuMb?: number;
  readonly tags?: readonly string[];
  readonly properties?: Readonly<Record<string, unknown>>;
}

/** A `Rooms` instance and its clock. */
export class RoomsWorld {
  readonly rooms = new Rooms(
    { pingIntervalMs: 15_000, silenceMs: 45_000 },
    () => this.keepsRegistry,
  );
  keepsRegistry = true;
  now = 0;
  #lastSocket: SocketId = 0;

  /** Registers a peer on a new socket. */
  join(peer: string, arrival: Arrival = {}): { socket: SocketId; effects: RoomsEffect[] } {
    const socket = ++this.#lastSocket;
    const registration = toServerSchema.parse({
      type: "register",
      room_id: ROOM,
      peer_id: peer,
      role: arrival.role ?? "worker",
      incarnation: arrival.incarnation ?? 1,
      protocol: 1,
      registry: arrival.registry,
      public_key: KEY,
      signature: "s",
      member_key: KEY,
      member_signature: "r",
      metadata: {
        tags: arrival.tags ?? [],
        properties: {
          ...(arrival.gpuMb === undefined ? {} : { gpu_memory_mb: arrival.gpuMb }),
          ...arrival.properties,
        },
      },
    });
    assert(registration.type === "register");
    const room = { room_id: ROOM, name: "Behaviour lab", expires_at: 7_200, max_workers: 10 };
    return {
      socket,
      effects: this.step({ kind: "admitted", socket, connectedAt: 0, room, registration }),
    };
  }

  /** Delivers a message from the peer on `socket`. */
  say(socket: SocketId, said: Readonly<Record<string, unknown>>): RoomsEffect[] {
    const message = toServerSchema.parse(said);
    assert(message.type !== "register");
    return this.step({ kind: "received", socket, message });
  }

  /** Closes the transport of `socket`. */
  close(socket: SocketId): RoomsEffect[] {
    return this.step({ kind: "closed", socket });
  }

  /** Advances the clock, and returns the effects of one tick. */
  pass(durationMs: number): RoomsEffect[] {
    this.now += durationMs;
    return this.step({ kind: "tick" });
  }

  /** Returns the peer IDs in the server's own worker list. */
  workerNames(): string[] {
    return this.rooms.workerList(ROOM, {}, instant(this.now)).workers.map(({ peer_id }) => peer_id);
  }

  step(input: RoomsInput): RoomsEffect[] {
    return this.rooms.step(input, instant(this.now));
  }
}

/** Returns the messages that `effects` send to `socket`. */
export function sentTo(socket: SocketId, effects: readonly RoomsEffect[]): FromServer[] {
  return effects.flatMap((effect) =>
    effect.kind === "send" && effect.socket === socket ? [effect.message] : []
  );
}

/** Asserts that `effects` send exactly one message of `type` to `socket`, and returns it. */
export function only<Type extends FromServer["type"]>(
  type: Type,
  socket: SocketId,
  effects: readonly RoomsEffect[],
): Extract<FromServer, { type: Type }> {
  const messages = sentTo(socket, effects);
  const isWanted = (message: FromServer): message is Extract<FromServer, { type: Type }> =>
    message.type === type;
  const [message, ...more] = messages.filter(isWanted);
  assert(
    message !== undefined && more.length === 0,
    `Expected one ${type}, got ${messages.map((sent) => sent.type).join(", ") || "nothing"}`,
  );
  return message;
}

/** Returns the sockets that `effects` close. */
export function closedBy(effects: readonly RoomsEffect[]): SocketId[] {
  return effects.flatMap((effect) => effect.kind === "close" ? [effect.socket] : []);
}

export function peerId(name: string): ReturnType<typeof peerIdSchema.parse> {
  return peerIdSchema.parse(name);
}
