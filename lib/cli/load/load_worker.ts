/**
 * Simulates a worker for a load test. It registers, sends messages and rejoins, but runs no jobs
 * and no mesh.
 */

import { z } from "zod";
import type { PeerId, RoomId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { RoomTicket } from "../../net/room/server_api_call.ts";
import { SignalClient } from "../../net/room/signal_client.ts";
import { decode } from "../../protocol/name/decode.ts";
import type { FromServer } from "../../protocol/signal/signal_message.ts";
import { temporaryIdentity } from "../../settings/credentials.ts";
import type { LoadTally } from "./load_tally.ts";

/** Timeout for one worker's registration. */
const JOIN_MS_MAX = 30 * SECOND_MS;

const probeSchema = z.object({ said_at: z.number() });

export class LoadWorker {
  readonly #room: RoomTicket;
  readonly #tally: LoadTally;
  readonly #log: Log;
  #identity = temporaryIdentity();
  #client: SignalClient | undefined;
  #incarnation = 0;
  #isRegistered = false;

  constructor(room: RoomTicket, tally: LoadTally, log: Log) {
    this.#room = room;
    this.#tally = tally;
    this.#log = log;
  }

  get peerId(): PeerId {
    return this.#identity.peerIdOf("load");
  }

  get roomId(): RoomId {
    return this.#room.roomId;
  }

  /** Registers with the server. A failure is counted in the tally instead of being thrown. */
  async join(): Promise<void> {
    const { server, roomId, token } = this.#room;
    const registered = Promise.withResolvers<void>();
    const startedAt = performance.now();
    const fail = () => {
      this.#tally.failed();
      registered.resolve();
    };
    const timer = setTimeout(fail, JOIN_MS_MAX);
    this.#client = new SignalClient({
      server,
      roomId,
      token,
      peerId: this.peerId,
      role: "worker",
      incarnation: ++this.#incarnation,
      identity: this.#identity,
      metadata: () => ({ tags: ["load"], properties: { gpu_memory_mb: 24_000 } }),
      handlers: {
        received: (message) => {
          if (message.type === "registered_auth") {
            this.#isRegistered = true;
            this.#tally.joined(performance.now() - startedAt);
            registered.resolve();
          } else this.#onMessage(message);
        },
        lost: () => {
          this.#isRegistered = false;
          this.#tally.failed();
        },
        refused: fail,
      },
      log: this.#log,
    });
    await registered.promise;
    clearTimeout(timer);
  }

  /** Disconnects and registers again, with the next incarnation and, if `isNew`, a new identity. */
  async rejoin(isNew: boolean): Promise<void> {
    if (!this.#isRegistered) return;
    await this.stop();
    if (isNew) this.#identity = temporaryIdentity();
    await this.join();
  }

  /** Sends a timestamped message to `listener`, if both workers are registered. */
  sendTo(listener: LoadWorker): void {
    if (!this.#isRegistered || !listener.#isRegistered) return;
    const payload = { said_at: performance.now(), note: "x".repeat(100) };
    const wasSent = this.#client?.send({
      type: "peer_message",
      to_peer_id: listener.peerId,
      payload,
    });
    if (wasSent === true) this.#tally.sent();
  }

  async stop(): Promise<void> {
    this.#isRegistered = false;
    await this.#client?.stop();
  }

  #onMessage(message: FromServer): void {
    if (message.type === "error" && message.code !== "PEER_NOT_FOUND") this.#tally.failed();
    if (message.type !== "peer_message") return;
    const probe = decode(message.payload, probeSchema);
    if (probe.ok) this.#tally.received(performance.now() - probe.value.said_at);
  }
}
