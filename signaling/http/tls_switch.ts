/** Lets a plain HTTP server also answer TLS on its port, by the first bytes of each connection. */

import type { Buffer } from "node:buffer";
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { nextTick } from "node:process";
import { createServer, type TlsOptions } from "node:tls";
import type { IdleTimeout } from "../guard/idle_timeout.ts";

/** The type of a TLS handshake record (RFC 8446 section 5.1). No HTTP request begins with it. */
const HANDSHAKE_RECORD = 22;
/** The second byte of every record. It recognizes one whose first is damaged, which must not get a plain answer. */
const RECORD_VERSION = 3;

/**
 * Takes over the new connections of `server`, and passes each on once it is plain or decrypted. Call
 * it before anything else listens for connections.
 *
 * @param idleTimeout Runs for each new connection. During a handshake, `handshakeTimeout` replaces it.
 */
export function answerTlsToo(server: Server, options: TlsOptions, idleTimeout: IdleTimeout): void {
  const httpListeners = server.listeners("connection");
  const serve = (connection: Socket) => {
    for (const listener of httpListeners) listener.call(server, connection);
  };
  const secureServer = createServer(options, (connection) => {
    idleTimeout.start(connection);
    serve(connection);
  });
  secureServer.on("tlsClientError", (_error, connection) => connection.destroy());
  const passOn = (connection: Socket, isTls: boolean) => {
    if (connection.destroyed) return;
    if (isTls) {
      idleTimeout.clear(connection);
      secureServer.emit("connection", connection);
    } else {
      serve(connection);
      connection.resume();
    }
  };
  server.removeAllListeners("connection");
  server.on("connection", (connection: Socket) => {
    const drop = () => connection.destroy();
    connection.on("error", drop).once("end", drop);
    connection.once("data", (first: Buffer) => {
      connection.off("end", drop).pause().unshift(first);
      // Both servers read the socket directly, and fetch the bytes that were put back a tick later.
      // Deno reads on without a tick in between, so a second packet would overtake the first.
      nextTick(passOn, connection, first[0] === HANDSHAKE_RECORD || first[1] === RECORD_VERSION);
    });
  });
}
