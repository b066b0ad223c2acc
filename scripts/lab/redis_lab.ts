/** A real Redis or Valkey on loopback, with a folder of its own. */

import type { Program } from "../../lib/lab/program.ts";
import { installed, sparePort, startDaemon } from "./daemon.ts";

const NAMES = ["valkey-server", "redis-server"];

/** Whether one can be started here. */
export const HAS_REDIS: boolean = installed(...NAMES) !== undefined;

/** A running Redis. */
export class RedisLab implements AsyncDisposable {
  readonly port: number = sparePort();
  readonly url: string = `redis://127.0.0.1:${this.port}`;
  readonly #folder = Deno.makeTempDirSync({ prefix: "sleap-rtc-redis-" });
  readonly #settings: readonly string[];
  #program: Program | undefined;

  private constructor(settings: readonly string[]) {
    this.#settings = settings;
  }

  /** @param settings As on its command line. Without any, nothing is kept on disk. */
  static async start(...settings: readonly string[]): Promise<RedisLab> {
    const redis = new RedisLab(settings);
    await redis.restart();
    return redis;
  }

  get pid(): number {
    return this.#program?.pid ?? 0;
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
    await this.#program?.exited(60_000);
  }
}
