/**
 * Simulates a worker for a load test. It registers, sends messages and rejoins, but runs no jobs
 * and no mesh.
 */

import { z } from "zod";
import type { PeerId, RoomId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { instant, msBetween, SECOND_MS } from "../base/time.ts";
import type { RoomCredentials } from "../net/room/server_api_call.ts";
import { SignalClient } from "../net/room/signal_client.ts";
import { systemClock } from "../os/clock.ts";
import { withinOr } from "../os/deadline.ts";
import { decode } from "../protocol/decoding/decode.ts";
import type { FromServer } from "../protocol/signal/signal_message.ts";
import { temporaryIdentity } from "../settings/credentials.ts";
import type { LoadTally } from "./load_tally.ts";

/** Timeout for one worker's registration. */
const JOIN_MS_MAX = 30 * SECOND_MS;
/** Time for a message to arrive before it counts as lost. */
const DELIVERY_MS_MAX = 10 * SECOND_MS;

const probeSchema = z.object({ said_at: z.number() });

export class LoadWorker {
  readonly #room: RoomCredentials;
  readonly #tally: LoadTally;
  readonly #log: Log;
  #identity = temporaryIdentity();
  /** Stored, because deriving it hashes the key. */
  #peerId = this.#identity.peerIdOf("load");
  #client: SignalClient | undefined;
  #incarnation = 0;
  #isRegistered = false;
  #isLeaving = false;
  /** Messages to this worker that have not arrived yet. */
  #inFlight = 0;
  #onDelivered: (() => void) | undefined;

  constructor(room: RoomCredentials, tally: LoadTally, log: Log) {
    this.#room = room;
    this.#tally = tally;
    this.#log = log;
  }

  get peerId(): PeerId {
    return this.#peerId;
  }

  get roomId(): RoomId {
    return this.#room.roomId;
  }

  /** Registers with the server. A failure is counted in the tally instead of being thrown. */
  async join(): Promise<void> {
    const { server, roomId, token } = this.#room;
    const registered = Promise.withResolvers<void>();
    const startedAt = systemClock.now();
    const fail = () => {
      this.#tally.failed("failed_joins");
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
            this.#tally.joined(msBetween(startedAt, systemClock.now()));
            registered.resolve();
          } else this.#onMessage(message);
        },
        lost: () => {
          this.#tally.failed(this.#isRegistered ? "dropped_members" : "failed_joins");
          this.#isRegistered = false;
        },
        refused: fail,
      },
      log: this.#log,
    });
    await registered.promise;
    clearTimeout(timer);
  }

  /**
   * Disconnects and registers again, with the next incarnation and, if `isNew`, a new identity. It
   * first receives the messages in flight, so that leaving loses none.
   */
  async rejoin(isNew: boolean): Promise<void> {
    if (!this.#isAvailable) return;
    this.#isLeaving = true;
    await this.delivered();
    await this.stop();
    this.#isLeaving = false;
    this.#inFlight = 0;
    if (isNew) {
      this.#identity = temporaryIdentity();
      this.#peerId = this.#identity.peerIdOf("load");
    }
    await this.join();
  }

  /** Sends a timestamped message to `listener`, if both workers are registered. */
  sendTo(listener: LoadWorker): void {
    if (!this.#isAvailable || !listener.#isAvailable) return;
    const payload = { said_at: systemClock.now(), note: "x".repeat(100) };
    const wasSent = this.#client?.send({
      type: "peer_message",
      to_peer_id: listener.peerId,
      payload,
    });
    if (wasSent !== true) return;
    this.#tally.sent();
    listener.#inFlight++;
  }

  /** Resolves once the messages to this worker have arrived, or count as lost. */
  async delivered(): Promise<void> {
    if (this.#inFlight === 0) return;
    const delivery = new Promise<void>((resolve) => this.#onDelivered = resolve);
    await withinOr(delivery, DELIVERY_MS_MAX, undefined);
  }

  async stop(): Promise<void> {
    this.#isRegistered = false;
    await this.#client?.stop();
  }

  get #isAvailable(): boolean {
    return this.#isRegistered && !this.#isLeaving;
  }

  #onMessage(message: FromServer): void {
    // The other errors are counted as a failed join or a lost message.
    if (message.type === "error" && this.#isRegistered && message.code !== "PEER_NOT_FOUND") {
      this.#tally.failed("refused_messages");
    }
    if (message.type !== "peer_message") return;
    const probe = decode(message.payload, probeSchema);
    if (!probe.ok) return;
    // All simulated workers run in this process, so they share its clock.
    this.#tally.received(msBetween(instant(probe.value.said_at), systemClock.now()));
    if (--this.#inFlight === 0) this.#onDelivered?.();
  }
}
