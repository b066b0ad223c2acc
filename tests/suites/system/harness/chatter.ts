/**
 * Generates load with real signaling clients. Each sends numbered messages to a neighbour, which
 * detects loss and reordering.
 */

import { z } from "zod";
import type { PeerId } from "../../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../../lib/base/log.ts";
import { createRoom, signIn } from "../../../../lib/remote/room/room_api.ts";
import type { RoomCredentials } from "../../../../lib/net/room/server_api_call.ts";
import { SignalClient } from "../../../../lib/net/room/signal_client.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import { temporaryIdentity } from "../../../../lib/settings/credentials.ts";
import { waitFor } from "./condition.ts";

const wordSchema = z.object({ number: z.int(), at: z.number() });
const NOTE = "x".repeat(100);

/** One simulated worker. */
export class Talker {
  readonly peerId: PeerId;
  readonly client: SignalClient;
  neighbour: Talker = this;
  isIn = false;
  /** Called for each received message, with its latency. */
  onWord = (_tookMs: number): void => {};
  readonly counts = { said: 0, heard: 0, out_of_order: 0, disconnected: 0, seen_leaving: 0 };
  /** The terms in which the server made it admin. */
  readonly terms = new Set<number>();
  #lastNumber = 0;

  constructor(room: RoomCredentials) {
    const identity = temporaryIdentity();
    const lost = () => {
      if (this.isIn) this.counts.disconnected++;
      this.isIn = false;
    };
    this.peerId = identity.peerIdOf("talker");
    this.client = new SignalClient({
      ...room,
      identity,
      peerId: this.peerId,
      role: "worker",
      incarnation: 1,
      metadata: () => ({ tags: [], properties: { gpu_memory_mb: 24_000 } }),
      handlers: { received: (message) => this.#hear(message), lost, refused: lost },
      log: SILENT_LOG,
    });
  }

  /** Whether its latest message has arrived. */
  get isHeard(): boolean {
    return this.neighbour.#lastNumber === this.counts.said;
  }

  /** Sends the next number, if it is connected. */
  say(): void {
    const payload = { number: this.counts.said + 1, at: performance.now(), note: NOTE };
    const to_peer_id = this.neighbour.peerId;
    if (this.client.send({ type: "peer_message", to_peer_id, payload })) this.counts.said++;
  }

  #hear(message: FromServer): void {
    if (message.type === "registered_auth") this.isIn = true;
    else if (message.type === "peer_left") this.counts.seen_leaving++;
    else if (message.type === "admin_changed" && message.admin_peer_id === this.peerId) {
      this.terms.add(message.term);
    } else if (message.type === "peer_message") {
      const { number, at } = wordSchema.parse(message.payload);
      if (number <= this.#lastNumber) this.counts.out_of_order++;
      this.#lastNumber = number;
      this.counts.heard++;
      this.onWord(performance.now() - at);
    }
  }
}

/** The number of clients, and the servers that they connect to. */
export interface ChatterOptions {
  readonly rooms: number;
  readonly workers: number;
  /**
   * Returns a worker's server URL. A room's first worker connects first, so its server owns the
   * room.
   */
  serverOf(room: number, worker: number): string;
}

/** The clients of all rooms. */
export class Chatter implements AsyncDisposable {
  readonly rooms: Talker[][] = [];
  #timer: ReturnType<typeof setInterval> | undefined;

  /** Creates the rooms and waits until all clients have joined. */
  static async join({ rooms, workers, serverOf }: ChatterOptions): Promise<Chatter> {
    await using joining = new AsyncDisposableStack();
    const chatter = joining.use(new Chatter());
    const created: RoomCredentials[] = [];
    let idToken = "";
    for (let room = 0; room < rooms; room++) {
      const server = serverOf(room, 0);
      if (room % 50 === 0) idToken = await signIn(server, new AbortController().signal);
      created.push({ ...await createRoom(server, { idToken }), server });
    }
    for (let worker = 0; worker < workers; worker++) {
      for (const [room, credentials] of created.entries()) {
        (chatter.rooms[room] ??= []).push(
          new Talker({ ...credentials, server: serverOf(room, worker) }),
        );
      }
      await chatter.allIn();
    }
    for (const room of chatter.rooms) {
      room.forEach((talker, index) => talker.neighbour = room[(index + 1) % workers] ?? talker);
    }
    joining.move();
    return chatter;
  }

  get talkers(): Talker[] {
    return this.rooms.flat();
  }

  /** Sums one counter over all clients. */
  total(name: keyof Talker["counts"]): number {
    return this.talkers.reduce((sum, { counts }) => sum + counts[name], 0);
  }

  allIn(): Promise<void> {
    return waitFor("everybody in their rooms", () => this.talkers.every(({ isIn }) => isIn));
  }

  /**
   * Has the clients send in turn, up to `perSecond` messages in total, until {@linkcode
   * Chatter.hush}.
   */
  talk(perSecond: number): void {
    const { talkers } = this;
    let turn = 0;
    this.#timer = setInterval(() => {
      for (let word = 0; word < perSecond / 100; word++) talkers[turn++ % talkers.length]?.say();
    }, 10);
  }

  /**
   * Stops the load, and waits for a final message from each client so that none is still in flight.
   */
  async hush(): Promise<void> {
    clearInterval(this.#timer);
    await this.allIn();
    const { talkers } = this;
    for (const talker of talkers) talker.say();
    await waitFor("the last words", () => talkers.every(({ isHeard }) => isHeard));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.talkers.map(({ client }) => client.stop()));
  }
}
