/** A real Redis or Valkey on loopback, with a folder of its own. */

import { z } from "zod";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import { RedisClient } from "../../../../signaling/store/redis_connection.ts";
import { HANG_MS } from "./condition.ts";
import { sparePort, startDaemon } from "./daemon.ts";

const NAMES = ["valkey-server", "redis-server"];

export class RedisLab implements AsyncDisposable {
  readonly port: number = sparePort();
  readonly url: string = `redis://127.0.0.1:${this.port}`;
  readonly #folder = Deno.makeTempDirSync({ prefix: "sleap-rtc-redis-" });
  readonly #settings: readonly string[];
  #program: Program | undefined;

  private constructor(settings: readonly string[]) {
    this.#settings = settings;
  }

  /** @param settings Command-line arguments for Redis. By default it persists nothing. */
  static async start(...settings: readonly string[]): Promise<RedisLab> {
    const redis = new RedisLab(settings);
    await redis.restart();
    return redis;
  }

  get pid(): number {
    return this.#program?.pid ?? 0;
  }

  /** Sends one command and returns the reply. */
  async ask(...words: readonly string[]): Promise<unknown> {
    const client = new RedisClient(this.url);
    return await client.ask(words, z.unknown()).finally(() => client.close());
  }

  /** Marks this Redis as already in use. With a new one, servers wait for one lease period. */
  async skipFirstWait(): Promise<void> {
    const runId = /run_id:(\w+)/.exec(String(await this.ask("INFO")))?.[1] ?? "";
    await this.ask("HSET", "sleap-rtc:bus:state", "run_id", runId, "opens_at", "0", "epoch", "0");
  }

  /** Kills it, and starts it again at the same port. */
  async restart(): Promise<void> {
    await this.#kill();
    const { port } = this;
    const args = ["--bind", "127.0.0.1", "--port", String(port), "--save", "", ...this.#settings];
    this.#program = await startDaemon(NAMES, { args, cwd: this.#folder, port });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#kill();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #kill(): Promise<void> {
    this.#program?.signal("SIGKILL");
    await this.#program?.exited(HANG_MS);
  }
}
