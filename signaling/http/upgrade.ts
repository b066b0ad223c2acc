/**
 * Upgrades HTTP requests to WebSockets. It uses `ws`, which rejects an oversized frame by its
 * header. Deno's own WebSocket would first buffer up to 64 MiB of it. Accepted TLS connections keep
 * Nagle's algorithm, which can add 40 ms to a query.
 */

import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { nextTick } from "node:process";
import type { Duplex } from "node:stream";
// @ts-types="@types/ws"
import { type WebSocket, WebSocketServer } from "ws";
import { freeBuffer } from "../../lib/base/buffer.ts";
import { SIGNAL_FRAME_BYTES_MAX } from "../../lib/base/limits.ts";
import { instant } from "../../lib/base/time.ts";
import { withinOr } from "../../lib/os/deadline.ts";
import { identifyCaller } from "../guard/caller.ts";
import { HttpRefusal, retryAfter, tooMany } from "../guard/http_refusal.ts";
import type { SignalingLimits } from "../guard/limits.ts";
import { crossSiteRefusal } from "../guard/cross_site.ts";
import { AcceptPause } from "./accept_pause.ts";
import { refuseUpgrade, toHeaders } from "./listener.ts";
import type { Wire } from "../socket/socket.ts";
import type { LinkRelay, RelayWire } from "../relay/link_relay.ts";
import type { SocketHub, SocketRefusal } from "../socket/socket_hub.ts";

/** The longest reason that a close frame carries (RFC 6455 section 5.5). */
const CLOSE_REASON_BYTES_MAX = 123;
/** Buffered fragments of one message. */
const FRAGMENTS_MAX = 64;
/** Bytes buffered until the current task ends. Higher: a fast reader looks like a slow one. */
const COALESCED_BYTES_MAX = 16 * 1024;
const PATHS: ReadonlySet<string> = new Set(["/", "/ws"]);

/** The path to which both ends of a relayed link connect. */
const RELAY_PATH = "/relay";
/** The size of an encrypted frame on a relayed link. */
const RELAY_FRAME_BYTES_MAX = 64 * 1024;

/** Deno 2.7 is the runtime of test builds. Releases use a later one. */
const DROPS_VECTORED_WRITES = /^2\.7\.(\d|1[0-2])$/.test(Deno.version.deno);

/** Accepts WebSockets and tracks the open ones. */
export class Upgrades {
  readonly #hub: SocketHub;
  readonly #relay: LinkRelay;
  readonly #limits: SignalingLimits;
  readonly #isProxied: boolean;
  readonly #publicUrl: string | undefined;
  readonly #server: WebSocketServer;
  readonly #relayServer: WebSocketServer;
  readonly #open = new Set<WebSocket>();
  readonly #acceptPause = new AcceptPause({
    clock: { now: () => instant(performance.now()) },
    // Unlike `setImmediate`, a timer makes Deno poll its sockets first.
    afterTurn: (callback) => void (this.#turnTimer = setTimeout(callback, 1)),
  });
  #turnTimer: ReturnType<typeof setTimeout> | undefined;
  #whenEmpty: (() => void) | undefined;

  /**
   * @param isProxied Whether connections come from a trusted proxy.
   * @param publicUrl The server's external URL, if configured.
   */
  constructor(
    hub: SocketHub,
    relay: LinkRelay,
    limits: SignalingLimits,
    isProxied: boolean,
    publicUrl: string | undefined,
  ) {
    this.#hub = hub;
    this.#relay = relay;
    this.#publicUrl = publicUrl;
    this.#limits = limits;
    this.#isProxied = isProxied;
    const options = {
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      maxPayload: SIGNAL_FRAME_BYTES_MAX,
      maxFragments: FRAGMENTS_MAX,
      // After this, the connection is destroyed even if the peer has sent no close frame.
      closeTimeout: limits.closeMs,
    };
    this.#server = new WebSocketServer(options);
    this.#relayServer = new WebSocketServer({ ...options, maxPayload: RELAY_FRAME_BYTES_MAX });
  }

  /** Upgrades the connection, or answers with an error. */
  upgrade(incoming: IncomingMessage, connection: Duplex, head: Buffer): void {
    const path = incoming.url?.split("?")[0] ?? "";
    if (path === RELAY_PATH) return this.upgradeLink(incoming, connection, head);
    if (!PATHS.has(path)) {
      const text = "Unknown WebSocket path; connect to /ws";
      return refuseUpgrade(connection, new HttpRefusal(404, "NOT_FOUND", text));
    }
    const headers = toHeaders(incoming);
    const foreign = crossSiteRefusal(headers, this.#publicUrl);
    if (foreign !== undefined) return refuseUpgrade(connection, foreign);
    const remote = incoming.socket.remoteAddress ?? "unknown";
    const caller = identifyCaller(headers, remote, this.#isProxied);
    const rejection = this.#hub.checkLimits(caller.address);
    if (rejection !== undefined) return refuseUpgrade(connection, this.#refusal(rejection));
    this.#server.handleUpgrade(incoming, connection, head, (transport) => {
      const socket = this.#hub.open(toWire(transport, connection), caller);
      this.#track(transport, connection, () => this.#acceptPause.inOrder(() => socket.closed()));
      transport.on("message", (data, isBinary) => {
        const bytes = toBuffer(data);
        const frame = isBinary ? bytes : bytes.toString();
        this.#acceptPause.frame(bytes.length, () => socket.received(frame));
      });
      transport.on("ping", (data) => socket.chargeControlFrame(data.length));
      transport.on("pong", (data) => socket.chargeControlFrame(data.length));
    });
  }

  /**
   * Upgrades one end of a relayed link. Its ticket authenticates it, since only members get one.
   */
  upgradeLink(incoming: IncomingMessage, connection: Duplex, head: Buffer): void {
    const ticket = incoming.headers.authorization?.replace(/^Bearer /, "") ?? "";
    if (!this.#relay.expects(ticket)) {
      const text = "The relay ticket is missing or has expired";
      return refuseUpgrade(connection, new HttpRefusal(401, "UNAUTHORIZED", text));
    }
    this.#relayServer.handleUpgrade(incoming, connection, head, (transport) => {
      const end = this.#relay.enter(ticket, toRelayWire(transport));
      if (end === undefined) return transport.terminate();
      this.#track(transport, connection, () => end.closed());
      transport.on("message", (data, isBinary) => {
        if (isBinary && Buffer.isBuffer(data)) end.received(data);
        else transport.terminate();
      });
      // Links send no control frames, and pongs would pile up in memory for a peer that does not
      // read.
      for (const control of ["ping", "pong"]) transport.on(control, () => transport.terminate());
    });
  }

  /** Tracks a WebSocket until it closes. `closed` may be called more than once. */
  #track(transport: WebSocket, connection: Duplex, closed: () => void): void {
    this.#open.add(transport);
    repairSocket(connection);
    // The frame is oversized or malformed. `ws` would keep reading until the peer's close frame: 50
    // clients that sent 60 MB each produced 460 MB of garbage that way.
    transport.on("error", () => {
      closed();
      connection.end(() => connection.destroy());
    });
    transport.on("close", () => {
      this.#open.delete(transport);
      closed();
      if (this.#open.size === 0) this.#whenEmpty?.();
    });
  }

  /** Resolves once every WebSocket has closed. Terminates the rest after `waitMs`. */
  async allClosed(waitMs: number): Promise<void> {
    if (this.#open.size > 0) {
      await withinOr(new Promise<void>((resolve) => this.#whenEmpty = resolve), waitMs, undefined);
    }
    for (const transport of this.#open) transport.terminate();
    clearTimeout(this.#turnTimer);
  }

  #refusal(rejection: SocketRefusal): HttpRefusal {
    const { retryAfterMs } = this.#limits;
    switch (rejection) {
      case "address_full":
        return tooMany("open sockets from this address", retryAfterMs);
      case "address_hurried":
        return tooMany("new sockets per second from this address", retryAfterMs);
      case "server_full":
      case "draining": {
        const headers = retryAfter(retryAfterMs);
        const text = "The server is not accepting connections; try again later";
        return new HttpRefusal(503, "SERVER_FULL", text, { headers });
      }
    }
    return rejection satisfies never;
  }
}

function toBuffer(data: Buffer | ArrayBuffer | Buffer[]): Buffer {
  if (Array.isArray(data)) return Buffer.concat(data);
  return Buffer.isBuffer(data) ? data : Buffer.from(data);
}

function toRelayWire(transport: WebSocket): RelayWire {
  return {
    ...toControls(transport),
    sendText: (text) => transport.send(text, () => {}),
    send: (frame, sent) => {
      transport.send(frame, (error) => {
        // After a failure, the buffer may still be in use.
        if (!(error instanceof Error)) freeBuffer(frame);
        sent();
      });
    },
    pause: () => transport.pause(),
    resume: () => transport.resume(),
  };
}

/**
 * Writes all frames of one task in one system call. A batch from another server often has several.
 */
function toWire(transport: WebSocket, connection: Duplex): Wire {
  const flush = () => connection.uncork();
  return {
    ...toControls(transport),
    send: (text) => {
      if (transport.readyState !== transport.OPEN) return;
      if (connection.writableCorked === 0) {
        connection.cork();
        nextTick(flush);
      }
      // A failed write closes the WebSocket, and the close handler deals with it.
      transport.send(text);
      if (connection.writableLength >= COALESCED_BYTES_MAX) flush();
    },
  };
}

function toControls(transport: WebSocket): Omit<Wire, "send"> {
  return {
    close: (code, reason) => {
      if (transport.readyState > transport.OPEN) return;
      const bytes = Buffer.byteLength(reason);
      transport.close(code, bytes > CLOSE_REASON_BYTES_MAX ? "" : reason);
    },
    bufferedBytes: () => transport.bufferedAmount,
  };
}

/** Works around faults and costs of Deno's socket, once `ws` has taken it over. */
function repairSocket(connection: Duplex): void {
  // Vectored writes, such as a frame's header and body, drop whatever does not fit a full socket,
  // so a slow receiver gets a frame that it cannot decrypt.
  if (DROPS_VECTORED_WRITES) Object.assign(connection, { _writev: null });
  // `ws` ends a connection again when the peer ends it. The stream then builds an error with a
  // stack trace and discards it, which costs more than verifying a registration.
  connection.once("finish", ignoreEnd);
}

function ignoreEnd(this: Duplex): void {
  Object.assign(this, { end: () => this });
}
