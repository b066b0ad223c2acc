/** Opens WebSockets to the signaling server. This is the only peer-side file that imports `ws`. */

import type { ClientRequest } from "node:http";
// @ts-types="@types/ws"
import { WebSocket } from "ws";
import { droppedUpgradeError, reverseProxyError } from "./reverse_proxy.ts";
import { connectionOptions } from "./server_connection.ts";

/** A WebSocket to the signaling server. */
export type ServerSocket = WebSocket;

/** Options for opening a socket. */
export interface SocketOptions {
  readonly server: string;
  /** An additional certificate authority to trust, as PEM. */
  readonly authority: string | undefined;
  /** Relative to the server's address, which may have a path prefix. */
  readonly path: "/ws" | "/relay";
  /** The largest frame that the server may send. */
  readonly frameBytesMax: number;
  /** The bearer token for `/relay`. */
  readonly ticket?: string;
  /** Lets a load balancer keep a room's sockets on one server. */
  readonly roomId?: string;
  /** Called when TCP has connected, and again after the TLS handshake. */
  readonly connected?: () => void;
}

/** Starts connecting. The socket's events report the outcome. */
export function openServerSocket(options: SocketOptions): ServerSocket {
  const { server, authority, path, frameBytesMax, ticket, roomId, connected } = options;
  const url = new URL(`${server}${path}`);
  if (roomId !== undefined) url.searchParams.set("room", roomId);
  url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
  const closed = new AbortController();
  // Relayed frames are sealed already, and the request spends its ticket. TLS would hide nothing of
  // use, and would double the server's work.
  const isRelay = path === "/relay";
  // Deno's own WebSocket leaves Nagle's algorithm on, which made a relayed query take 44 ms instead
  // of 1. Do not set `handshakeTimeout`: callers have their own deadline, and on Deno 2.7 that
  // option ends the process after a refused connection.
  const socket = new WebSocket(url, {
    maxPayload: frameBytesMax,
    perMessageDeflate: false,
    ...(isRelay ? { generateMask: noMask } : {}),
    ...(ticket === undefined ? {} : { headers: { authorization: `Bearer ${ticket}` } }),
    ...connectionOptions({ server, authority }, closed.signal, { connected, isPlain: isRelay }),
    ...(connected && { finishRequest: (request) => sendUpgrade(request, connected) }),
  });
  socket.once("close", () => closed.abort());
  socket.on("unexpected-response", (request, { statusCode = 0, headers }) => {
    const asked = new URL(`${server}${path}`);
    const problem = reverseProxyError(statusCode, headers, asked, server) ??
      droppedUpgradeError(statusCode, headers);
    request.emit("error", problem ?? new Error(`Unexpected server response: ${statusCode}`));
    request.destroy();
  });
  return socket;
}

function sendUpgrade(request: ClientRequest, connected: () => void): void {
  request.once("socket", (stream) => {
    if (!stream.connecting) connected();
    stream.once("connect", connected).once("secureConnect", connected);
  });
  request.end();
}

/** Calls `listener` with the size of each piece that the socket receives without completing a message. */
export function onPartOfMessage(socket: ServerSocket, listener: (bytes: number) => void): void {
  let isComplete = false;
  socket.on("message", () => isComplete = true);
  socket.once("upgrade", ({ socket: stream }) => {
    // Only now does `ws` read the stream. An earlier listener would take its first bytes away.
    socket.once("open", () => {
      stream.on("data", ({ length }: Uint8Array) => {
        if (!isComplete) listener(length);
        isComplete = false;
      });
    });
  });
}

/**
 * Masking stops a web page from choosing bytes that a proxy would mistake for a request (RFC 6455,
 * section 10.3). Relayed frames are ciphertext, which nobody can choose, and masking them took a
 * third of the sending time.
 */
function noMask(mask: Uint8Array): void {
  mask.fill(0);
}
