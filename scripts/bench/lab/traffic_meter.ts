/** Counts a signaling server's traffic: bytes with a TCP proxy in front of it, messages with its metrics. */

import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { z } from "zod";
import { fetchMetrics } from "../../../tests/support/server_metrics.ts";

/** A reading counts once the server has had no messages for this long. */
const QUIET_MS = 1_500;
const READINGS_MAX = 40;

/** Traffic in both directions. */
export interface Traffic {
  /** HTTP requests, without WebSocket upgrades. */
  readonly requests: number;
  /** HTTP requests that open a WebSocket. */
  readonly upgrades: number;
  /** WebSocket frames, plus two for each request. Pings depend only on time, and are not counted. */
  readonly messages: number;
  /** TCP payload, including HTTP headers and pings. */
  readonly bytes: number;
}

/** A proxy on loopback. Peers must connect to its `url` instead of the server's. */
export class TrafficMeter implements AsyncDisposable {
  readonly #server: URL;
  readonly #sockets = new Set<Socket>();
  readonly #proxy = createServer((socket) => this.#forward(socket));
  #bytes = 0;
  #connections = 0;

  private constructor(server: string) {
    this.#server = new URL(server);
  }

  static async open(server: string): Promise<TrafficMeter> {
    const meter = new TrafficMeter(server);
    await once(meter.#proxy.listen(0, "127.0.0.1"), "listening");
    return meter;
  }

  get url(): string {
    return `http://127.0.0.1:${z.object({ port: z.int() }).parse(this.#proxy.address()).port}`;
  }

  /** Returns the traffic that `workload` causes, until the server is quiet again. */
  async measure(workload: () => Promise<void>): Promise<Traffic> {
    const before = await this.#read();
    await workload();
    const after = await this.#readWhenQuiet();
    return {
      requests: after.requests - before.requests,
      upgrades: after.upgrades - before.upgrades,
      messages: after.messages - before.messages,
      bytes: after.bytes - before.bytes,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#proxy.close(), "close");
  }

  async #readWhenQuiet(): Promise<Traffic> {
    let last = await this.#read();
    for (let reading = 0; reading < READINGS_MAX; reading++) {
      await pause(QUIET_MS);
      const next = await this.#read();
      if (next.messages === last.messages) return next;
      last = next;
    }
    throw new Error(`The server was not quiet within ${READINGS_MAX * QUIET_MS} ms`);
  }

  async #read(): Promise<Traffic> {
    const lines = (await fetchMetrics(this.#server)).split("\n");
    const total = (metric: string, ignored: RegExp) =>
      lines.filter((line) => line.startsWith(`sleap_rtc_${metric}{`) && !ignored.test(line))
        .reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
    const requests = total("http_requests_total", /route="\/(metrics|ws)"/);
    const frames = total("frames_total", /type="p[io]ng"/);
    return {
      requests,
      // TLS hides the requests, but each connection carries one, or becomes a WebSocket.
      upgrades: this.#connections - requests,
      messages: frames + 2 * requests,
      bytes: this.#bytes,
    };
  }

  #forward(peer: Socket): void {
    const server = connect(Number(this.#server.port), this.#server.hostname);
    this.#connections++;
    for (const [from, to] of [[peer, server], [server, peer]] as const) {
      this.#sockets.add(from);
      from.setNoDelay().pipe(to);
      from.on("data", (chunk) => this.#bytes += chunk.length);
      from.on("error", () => to.destroy());
      from.on("close", () => this.#sockets.delete(from));
    }
  }
}
