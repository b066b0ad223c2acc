/** Connects to Redis or Valkey. This is the only importer of `@redis/client`. */

import { createClient } from "@redis/client";
import type { z } from "zod";
import { SECOND_MS } from "../../lib/base/time.ts";
import { within } from "../../lib/os/deadline.ts";
import { StoreUnavailable } from "./store.ts";

/** The prefix of all our keys and channels. */
export const REDIS_PREFIX = "sleap-rtc:";
const ACL_RULES = `~${REDIS_PREFIX}* &${REDIS_PREFIX}* +@all -@dangerous +info`;
/**
 * Response timeout, after which the connection is closed. Lower: a busy machine drops a good one.
 */
const RESPONSE_TIMEOUT_MS = 5 * SECOND_MS;

/** Connects when it is first used, and stays closed once it has failed. */
export class RedisConnection {
  readonly #client;
  /** The address without its password. */
  readonly #host: string;
  readonly #closing = new AbortController();
  #connected: Promise<unknown> | undefined;

  /** @param onBroken Called if the connection breaks. */
  constructor(url: string, onBroken: (reason: string) => void) {
    this.#host = new URL(url).host;
    this.#client = createClient({
      url,
      RESP: 2,
      disableClientInfo: true,
      // We enforce timeouts ourselves, because the client's cost one timer per command.
      commandOptions: { timeout: 0 },
      socket: {
        reconnectStrategy: false,
        connectTimeout: RESPONSE_TIMEOUT_MS,
        signal: this.#closing.signal,
      },
    });
    this.#client.on("error", (error: unknown) => {
      if (this.isClosed) return;
      onBroken(this.#unavailable(error).message);
      this.close();
    });
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /**
   * Runs a command and returns its reply.
   *
   * @throws {StoreUnavailable} If Redis times out or refuses.
   */
  async ask<T>(args: readonly string[], schema: z.ZodType<T>): Promise<T> {
    return schema.parse(await this.#withTimeout(() => this.send(args)));
  }

  /** Sends a command on an established connection. The caller enforces the timeout. */
  send(args: readonly string[]): Promise<unknown> {
    return this.#client.sendCommand(args);
  }

  /**
   * Subscribes to a channel. The connection accepts no commands afterwards.
   *
   * @throws {StoreUnavailable} If Redis times out or refuses.
   */
  async subscribe(channel: string, onMessage: (text: string) => void): Promise<void> {
    await this.#withTimeout(() => this.#client.subscribe(channel, onMessage));
  }

  /** Closes the connection and rejects pending commands. */
  close(): void {
    if (this.#client.isOpen) this.#client.destroy();
    this.#closing.abort();
  }

  async #withTimeout(use: () => Promise<unknown>): Promise<unknown> {
    const onTimeout = () => {
      this.close();
      return new Error(`no response within ${RESPONSE_TIMEOUT_MS} ms`);
    };
    try {
      this.#closing.signal.throwIfAborted();
      const connected = this.#connected ??= this.#client.connect();
      return await within(connected.then(use), RESPONSE_TIMEOUT_MS, onTimeout);
    } catch (cause) {
      throw this.#unavailable(cause);
    }
  }

  #unavailable(cause: unknown): StoreUnavailable {
    const reason = cause instanceof Error ? cause.message || cause.name : String(cause);
    const next = reason.startsWith("NOPERM")
      ? `Give this user the ACL rules ${ACL_RULES}`
      : "Check that it is running, and check its address and password.";
    return new StoreUnavailable(
      `Cannot use Redis at ${this.#host}: ${reason}. ${next}`,
      { cause, retryAfterMs: SECOND_MS },
    );
  }
}

/** A Redis client that opens a new connection whenever the last one has failed. */
export class RedisClient {
  readonly #url: string;
  #connection: RedisConnection | undefined;
  #isClosed = false;

  constructor(url: string) {
    this.#url = url;
  }

  /** As {@linkcode RedisConnection.ask}. */
  async ask<T>(args: readonly string[], schema: z.ZodType<T>): Promise<T> {
    if (this.#isClosed) throw new Error("The Redis client is closed");
    // No callback is needed, since a broken connection rejects its pending commands.
    if (this.#connection?.isClosed !== false) {
      this.#connection = new RedisConnection(this.#url, () => {});
    }
    const connection = this.#connection;
    try {
      return await connection.ask(args, schema);
    } catch (error) {
      // Reconnect after an error reply too: the primary may have become a replica.
      if (error instanceof StoreUnavailable) connection.close();
      throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }
}
