/** Tests that a connection's first bytes stay in order while its protocol is chosen. */

import { match, ok } from "node:assert/strict";
import type { Buffer } from "node:buffer";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { connect, createServer, type Server, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { TLSSocket } from "node:tls";
import { z } from "zod";
import { connectPreferringTls } from "../../../lib/os/tls/opportunistic_tls.ts";
import { makePortCertificate } from "../../../lib/os/tls/self_signing.ts";
import { IdleTimeout } from "../../../signaling/guard/idle_timeout.ts";
import { answerTlsToo } from "../../../signaling/http/tls_switch.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";

const REQUEST = "POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 4\r\n\r\nvole";
const FIRST_PACKET_BYTES = 20;

/**
 * Starts a server that echoes a request's body, behind a network that splits the first message. The
 * second packet arrives while the server handles the first. Returns a function that connects to it.
 */
async function behindSplit(cleanup: DisposableStack): Promise<() => Promise<Socket>> {
  const open = async (port: number) => {
    const socket = cleanup.adopt(connect(port, "127.0.0.1"), (socket) => socket.destroy());
    await once(socket.setNoDelay().on("error", () => socket.destroy()), "connect");
    return socket;
  };
  const listen = async (server: Server) => {
    cleanup.defer(() => server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    return z.object({ port: z.int() }).parse(server.address()).port;
  };
  const server = createHttpServer(async (request, response) => response.end(await text(request)));
  answerTlsToo(server, await makePortCertificate(Date.now()), new IdleTimeout(HANG_MS));
  const serverPort = await listen(server);
  const networkPort = await listen(createServer(async (near) => {
    near.on("error", () => near.destroy());
    const [far, [accepted]] = await Promise.all([open(serverPort), once(server, "connection")]);
    near.once("data", (message: Buffer) => {
      accepted.prependOnceListener("data", () => {
        far.write(message.subarray(FIRST_PACKET_BYTES));
        near.pipe(far).pipe(near);
      });
      far.write(message.subarray(0, FIRST_PACKET_BYTES));
    });
  }));
  return () => open(networkPort);
}

async function ask(socket: Socket): Promise<string> {
  socket.write(REQUEST);
  return await text(socket);
}

Deno.test("a plain request that arrives in two packets is answered", async () => {
  using cleanup = new DisposableStack();
  const open = await behindSplit(cleanup);
  match(await ask(await open()), /^HTTP\/1.1 200 OK.*vole$/s);
});

Deno.test("a TLS handshake that arrives in two packets does not lead to plain HTTP", async () => {
  using cleanup = new DisposableStack();
  const open = await behindSplit(cleanup);
  const socket = await connectPreferringTls(open, new AbortController().signal);
  ok(socket instanceof TLSSocket);
  match(await ask(socket), /^HTTP\/1.1 200 OK.*vole$/s);
});
