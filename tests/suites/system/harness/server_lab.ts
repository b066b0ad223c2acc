/** Starts, measures and restarts one signaling server behind a simulated proxy. */

import { V8_FLAGS } from "../../../../lib/base/v8_flags.ts";
import { createRoom } from "../../../../lib/remote/room/room_api.ts";
import { Program } from "../../../../lib/demo/lab/program.ts";
import type { RoomCredentials } from "../../../../lib/net/room/server_api_call.ts";
import { HANG_MS } from "./condition.ts";
import { fetchMetrics, metricsTokenArgs } from "../../../support/server_metrics.ts";

export class ServerLab implements AsyncDisposable {
  readonly url: string;
  readonly #folder: string;
  #program: Program;
  #peakMb = 0;

  private constructor(folder: string, program: Program, url: string) {
    this.#folder = folder;
    this.#program = program;
    this.url = url;
  }

  /** Starts one on a free loopback port. */
  static async start(): Promise<ServerLab> {
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-server-" });
    const program = run(folder, "0");
    return new ServerLab(folder, program, await readyUrl(program));
  }

  /** Creates a room. */
  async room(): Promise<RoomCredentials> {
    const { roomId, token } = await createRoom(this.url, {});
    return { server: this.url, roomId, token };
  }

  /** Kills the server with SIGKILL, and restarts it with the same port and data. */
  async restart(): Promise<void> {
    this.#program.signal("SIGKILL");
    await this.#program.exited(HANG_MS);
    this.#program = run(this.#folder, new URL(this.url).port);
    await readyUrl(this.#program);
  }

  /** Returns the latency of `/health` in ms. */
  async answerMs(): Promise<number> {
    const startedAt = performance.now();
    const response = await fetch(`${this.url}/health`, { signal: AbortSignal.timeout(HANG_MS) });
    await response.body?.cancel();
    return performance.now() - startedAt;
  }

  /** Returns the server's resident memory in MB. */
  async memoryMb(): Promise<number> {
    const bytes = /^process_resident_memory_bytes (\d+)/m.exec(await readMetrics(this.url))?.[1];
    const megabytes = Math.round(Number(bytes ?? 0) / 1e6);
    this.#peakMb = Math.max(this.#peakMb, megabytes);
    return megabytes;
  }

  /** The most memory that {@linkcode ServerLab.memoryMb} has seen, in MB. */
  get peakMb(): number {
    return this.#peakMb;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.end();
    await Deno.remove(this.#folder, { recursive: true });
  }
}

/** Starts a server on loopback that tells callers apart by `X-Forwarded-For`. */
export function startProxiedServer(folder: string, args: readonly string[], bin?: string): Program {
  const front = ["--host", "127.0.0.1", "--trust-proxy", ...metricsTokenArgs(folder)];
  return new Program({
    bin,
    args: ["signal", "--json", ...front, ...args],
    env: { SLEAP_RTC_HOME: folder, SLEAP_RTC_LOG: "json", DENO_V8_FLAGS: V8_FLAGS },
    cwd: folder,
  });
}

/** Returns the metrics of a server from {@linkcode startProxiedServer}. */
export function readMetrics(url: string): Promise<string> {
  return fetchMetrics(url, AbortSignal.timeout(HANG_MS));
}

/** Waits until a server is ready, and returns its address. */
export async function readyUrl(server: Program): Promise<string> {
  const { url } = await server.line(
    ({ event }) => event === "ready",
    "its ready line",
    HANG_MS,
  );
  return String(url);
}

function run(folder: string, port: string): Program {
  return startProxiedServer(folder, ["--port", port, "--data", "data", "--log-level", "warning"]);
}
