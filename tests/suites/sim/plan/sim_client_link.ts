/** Simulates a client's link to a worker under the real `Keepalive`. A keeper's operation is a client too. */

import { SECOND_MS } from "../../../../lib/base/time.ts";
import type { Keepalive, KeepaliveEffect } from "../../../../lib/net/core/keepalive.ts";
import { LIVENESS_TIMING } from "../../../../lib/net/core/liveness_timing.ts";
import { Violation } from "../referee/violation.ts";
import { SimConnection } from "./sim_connection.ts";
import type { SimHost } from "./sim_host.ts";
import type { Stage } from "./sim_keeper.ts";

/** A coroutine that yields the number of milliseconds to wait. */
export type Waiting<Result> = Generator<number, Result, void>;

/** The units in which TLS delivers bytes, and in which a link hands them on. */
const RECORD_BYTES = 16 * 1024;
const FRAME_BYTES = 256 * 1024;
/** What a line without a fault moves. It is low, so that a transfer on a slow line ends too. */
const BYTES_PER_MS = 100;
const PONG_BYTES = 20;
/** How often a dial repeats its packets. */
const DIAL_STEP_MS = 500;

export class SimClientLink {
  readonly connection: SimConnection;
  readonly #client: SimHost;
  readonly #worker: SimHost;
  readonly #stage: Stage;
  readonly #keepalive: Keepalive;
  #receivedBytes = 0;
  #isOpen = true;

  constructor(client: SimHost, worker: SimHost, stage: Stage) {
    this.connection = new SimConnection(client, worker, stage.room);
    this.#client = client;
    this.#worker = worker;
    this.#stage = stage;
    this.#keepalive = new stage.code.Keepalive(stage.room.network.addressOf(client.name), 0);
  }

  /** Dials until the timeouts run out, or the server says that it lacks the worker. */
  static *dial(
    client: SimHost,
    worker: SimHost | undefined,
    stage: Stage,
  ): Waiting<SimClientLink | undefined> {
    const { room, referee } = stage;
    if (worker === undefined) return undefined;
    const socket = room.members.get(client)?.socket;
    for (const limitMs of LIVENESS_TIMING.dialMs) {
      for (let waitedMs = 0; waitedMs < limitMs; waitedMs += DIAL_STEP_MS) {
        if (room.canDial(client, worker)) return new SimClientLink(client, worker, stage);
        if (socket?.carries && !room.server.lists(worker)) break;
        yield DIAL_STEP_MS;
      }
      socket?.doubt();
    }
    referee.network.dialFailed(client, worker);
    return undefined;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  get isStalled(): boolean {
    return this.#keepalive.isStalled;
  }

  /** Lets a second pass in which only pings travel. */
  tick(): void {
    if (this.connection.isSound) this.#hear(this.#receivedBytes + PONG_BYTES);
    this.#check();
  }

  /** Waits until the worker says that `isDone`. Returns false if the link closes first. */
  *until(isDone: () => boolean = () => true): Waiting<boolean> {
    while (this.#isOpen && !this.connection.isReset) {
      if (this.connection.isSound && isDone()) return true;
      yield SECOND_MS;
      this.tick();
    }
    return false;
  }

  /** Sends as much as a good line moves in `durationMs`. Returns false if the link closes first. */
  *upload(durationMs: number): Waiting<boolean> {
    const rate = () =>
      this.#stage.room.network.bytesPerSecond(this.#client.name, this.#worker.name);
    return yield* this.#transfer(durationMs, rate, () => this.tick());
  }

  /** Like `upload`. The answers to pings queue behind the file, so only its bytes arrive. */
  *download(durationMs: number): Waiting<boolean> {
    const rate = () =>
      this.#stage.room.network.bytesPerSecond(this.#worker.name, this.#client.name);
    const startBytes = this.#receivedBytes;
    let frames = 0;
    let movingSeconds = 0;
    return yield* this.#transfer(durationMs, rate, (bytes, hasMoved) => {
      const receivedBytes = startBytes + bytes - bytes % RECORD_BYTES;
      const isWhole = Math.floor(bytes / FRAME_BYTES) > frames;
      frames = Math.floor(bytes / FRAME_BYTES);
      movingSeconds = hasMoved ? movingSeconds + 1 : 0;
      if (isWhole) this.#hear(receivedBytes);
      this.#receivedBytes = receivedBytes;
      this.#check();
      if (this.#isOpen || !hasMoved || movingSeconds * rate() <= RECORD_BYTES) return;
      const what = `${this.#client.name} closes a link that moves ${rate()} bytes a second`;
      throw new Violation(`invariant 16: ${what}`);
    });
  }

  *#transfer(
    durationMs: number,
    rate: () => number,
    passed: (bytes: number, hasMoved: boolean) => void,
  ): Waiting<boolean> {
    const totalBytes = durationMs * BYTES_PER_MS;
    for (let bytes = 0; this.#isOpen && !this.connection.isReset;) {
      const stepBytes = Math.min(rate(), BYTES_PER_MS * SECOND_MS);
      const leftMs = Math.ceil((totalBytes - bytes) / stepBytes * SECOND_MS);
      yield this.connection.isSound ? Math.min(leftMs, SECOND_MS) : SECOND_MS;
      const hasMoved = this.connection.isSound;
      if (hasMoved) bytes += stepBytes;
      if (bytes >= totalBytes) return true;
      passed(bytes, hasMoved);
    }
    return false;
  }

  #hear(receivedBytes: number): void {
    this.#receivedBytes = receivedBytes;
    this.#keepalive.step({ type: "heard", receivedBytes });
  }

  #check(): void {
    const addresses = this.#stage.room.network.addressOf(this.#client.name);
    const tick = { type: "tick", receivedBytes: this.#receivedBytes, addresses } as const;
    const isClose = ({ type }: KeepaliveEffect) => type === "close";
    if (this.connection.isReset || this.#keepalive.step(tick).some(isClose)) this.#isOpen = false;
  }
}
