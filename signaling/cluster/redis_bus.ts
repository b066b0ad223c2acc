/**
 * Connects one session to the bus in Redis. It never reconnects, because it would miss the events
 * published in between.
 */

import { z } from "zod";
import { decodeJson, lazilyCompiled } from "../../lib/protocol/decoding/decode.ts";
import { type BusCommand, type BusEvent, busEventSchema, type ServerId } from "../ownership/bus.ts";
import { RedisConnection } from "../store/redis_connection.ts";
import { BUS_SCRIPT, INBOX_PREFIX, scriptArguments } from "./bus_script.ts";

/**
 * Characters per script run. Higher: Redis blocks other clients for longer. Lower: more round
 * trips.
 */
const BATCH_LENGTH_MAX = 512 * 1024;

const eventsSchema = lazilyCompiled(z.array(busEventSchema));

export interface RedisBusOptions {
  readonly url: string;
  readonly id: ServerId;
  readonly address: string;
  readonly leaseMs: number;
  onEvent(event: BusEvent): void;
  /** Commands or events may have been lost. May be called more than once. */
  onFailure(reason: string): void;
}

/**
 * Sends commands in order and in batches. The lease bounds the queue, because renewals wait in it.
 */
export class RedisBus {
  readonly #options: RedisBusOptions;
  readonly #writer: RedisConnection;
  readonly #reader: RedisConnection;
  readonly #waiting: string[][] = [];
  #head: readonly string[] = [];
  #sending: Promise<void> | undefined;

  constructor(options: RedisBusOptions) {
    this.#options = options;
    this.#writer = new RedisConnection(options.url, options.onFailure);
    this.#reader = new RedisConnection(options.url, options.onFailure);
  }

  /**
   * Connects. Must finish before the first `send`.
   *
   * @throws {StoreUnavailable} If Redis does not respond, or refuses.
   */
  async open(): Promise<void> {
    const { id, address, leaseMs, onEvent, onFailure } = this.#options;
    await this.#reader.subscribe(`${INBOX_PREFIX}${id}`, (text) => {
      const events = decodeJson(text, eventsSchema());
      if (events.ok) events.value.forEach((event) => onEvent(event));
      else onFailure(`Redis sent an invalid event: ${events.reason}`);
    });
    const info = await this.#writer.ask(["INFO", "server"], z.string().regex(/run_id:\w+/));
    const runId = /run_id:(\w+)/.exec(info)?.[1] ?? "";
    const script = await this.#writer.ask(["SCRIPT", "LOAD", BUS_SCRIPT], z.string());
    this.#head = ["EVALSHA", script, "0", id, address, String(leaseMs), runId];
  }

  send(command: BusCommand): void {
    this.#waiting.push(scriptArguments(command));
    this.#sending ??= Promise.resolve().then(() => this.#sendAll());
  }

  /** Resolves once Redis has accepted every command, or the connection has failed. */
  async flushed(): Promise<void> {
    await this.#sending;
  }

  close(): void {
    this.#writer.close();
    this.#reader.close();
  }

  /** Sends one batch at a time and stops at the first failure, so none overtakes a lost one. */
  async #sendAll(): Promise<void> {
    try {
      while (this.#waiting.length > 0) {
        const batch = [...this.#head];
        let count = 0;
        let length = 0;
        for (const args of this.#waiting) {
          if (length > BATCH_LENGTH_MAX) break;
          count++;
          batch.push(...args);
          for (const word of args) length += word.length;
        }
        this.#waiting.splice(0, count);
        await this.#run(batch);
      }
      this.#sending = undefined;
    } catch (error) {
      this.#options.onFailure(String(error));
    }
  }

  async #run(batch: readonly string[]): Promise<void> {
    try {
      await this.#writer.send(batch);
    } catch (error) {
      if (!(error instanceof Error && error.message.startsWith("NOSCRIPT"))) throw error;
      // The script cache was flushed, so the batch has not run. EVAL runs it and refills the cache.
      await this.#writer.send(["EVAL", BUS_SCRIPT, ...batch.slice(2)]);
    }
  }
}
