/**
 * Keeps a TCP port listening. After it reaches the open file limit, Deno's listener (2.9.6)
 * silently stops accepting connections, so the port is probed and reopened.
 */

import { type AddressInfo, connect, type Socket } from "node:net";
import type { Server } from "node:http";
import type { Log } from "../../lib/base/log.ts";
import { withinOr } from "../../lib/os/deadline.ts";

export interface PortOptions {
  readonly hostname: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** The interval between probes, and the timeout of each. */
  readonly probeMs: number;
}

export class Port {
  readonly #make: () => Server;
  readonly #options: PortOptions;
  readonly #log: Log;
  readonly #address: AddressInfo;
  /** The first one listens. Older ones only serve their remaining connections. */
  readonly #servers: Server[];
  /** HTTP servers do not know the connections that have sent nothing, or are in a TLS handshake. */
  readonly #connections = new Set<Socket>();
  readonly #timer: ReturnType<typeof setInterval>;
  #isProbing = false;
  #isClosed = false;

  private constructor(make: () => Server, server: Server, options: PortOptions, log: Log) {
    const address = server.address();
    if (!isAddressInfo(address)) throw new Error(`${address} is not a TCP address`);
    this.#make = make;
    this.#options = { ...options, port: address.port };
    this.#log = log;
    this.#address = address;
    this.#servers = [server];
    this.#watch(server);
    this.#timer = setInterval(() => this.#probe(), options.probeMs);
  }

  /**
   * Opens the port.
   *
   * @param make Creates a server that is not listening yet. Called again for each reopening.
   * @throws {Error} If the port is in use (`EADDRINUSE`) or forbidden.
   */
  static async open(make: () => Server, options: PortOptions, log: Log): Promise<Port> {
    const server = make();
    await startListening(server, options);
    return new Port(make, server, options, log);
  }

  /** `host:port`, as reached from this machine. */
  get reachable(): string {
    const { host, port } = this.#localAddress;
    return `${host.includes(":") ? `[${host}]` : host}:${port}`;
  }

  /** Stops accepting connections and waits for the open ones. Closes the rest after `waitMs`. */
  async close(waitMs: number): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#timer);
    const timer = setTimeout(() => {
      for (const server of this.#servers) server.closeAllConnections();
      for (const connection of this.#connections) connection.destroy();
    }, waitMs);
    await Promise.all(this.#servers.map(closeServer));
    clearTimeout(timer);
  }

  get #localAddress(): { readonly host: string; readonly port: number } {
    const { address, port } = this.#address;
    // A server on a wildcard address is reached through loopback.
    const host = address === "0.0.0.0" ? "127.0.0.1" : address === "::" ? "::1" : address;
    return { host, port };
  }

  async #probe(): Promise<void> {
    const [server] = this.#servers;
    if (this.#isProbing || server === undefined) return;
    this.#isProbing = true;
    try {
      if (await isAccepting(this.#localAddress, this.#options.probeMs) || this.#isClosed) return;
      this.#log.write("warning", "The port stopped accepting connections and was reopened");
      await this.#reopen(server);
    } catch (error) {
      this.#log.write("error", "The port could not be opened again", { error: String(error) });
    } finally {
      this.#isProbing = false;
    }
  }

  async #reopen(stalled: Server): Promise<void> {
    const next = this.#make();
    const forget = () => void this.#servers.splice(this.#servers.indexOf(stalled), 1);
    // Closing frees the port at once, while existing connections continue.
    if (stalled.listening) stalled.close(forget);
    else forget();
    this.#servers.unshift(next);
    await startListening(next, this.#options);
    this.#watch(next);
  }

  /** Tracks a listening server's connections and errors. Earlier errors go to the caller that opens it. */
  #watch(server: Server): void {
    server.on("connection", (connection: Socket) => {
      this.#connections.add(connection);
      connection.once("close", () => this.#connections.delete(connection));
    });
    server.on("error", (error) => {
      this.#log.write("error", "The listener failed", { error: String(error) });
    });
  }
}

/** An invalid request, which both HTTP and TLS servers answer or close at once. */
const PROBE = "?\r\n\r\n";

/** Whether a server accepts connections at `at`. An inconclusive probe counts as yes. */
function isAccepting(
  at: { readonly host: string; readonly port: number },
  waitMs: number,
): Promise<boolean> {
  const connection = connect(at, () => connection.write(PROBE));
  const answer = new Promise<boolean>((resolve) => {
    connection.once("data", () => resolve(true));
    connection.once("close", () => resolve(true));
    connection.once("error", (error) => resolve(!isRefused(error)));
  });
  return withinOr(answer, waitMs, false).finally(() => connection.destroy());
}

async function startListening(server: Server, { hostname, port }: PortOptions): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen({ host: hostname, port }, () => {
      server.off("error", reject);
      resolve();
    });
  });
}

function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeIdleConnections();
  });
}

/** Whether nothing listens, which happens if the last attempt to reopen the port failed. */
function isRefused(error: Error): boolean {
  return "code" in error && error.code === "ECONNREFUSED";
}

function isAddressInfo(address: AddressInfo | string | null): address is AddressInfo {
  return typeof address === "object" && address !== null;
}
