/** Tests that the bytes of an incomplete frame count as signs of life. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { createServer } from "node:http";
import type { Duplex } from "node:stream";
import { instant } from "../../../lib/base/time.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { systemTimers } from "../../../lib/net/link/system_timers.ts";
import { ServerRelay } from "../../../lib/net/paths/server_relay.ts";
import { backendOf } from "../../../lib/net/paths/stream_link.ts";
import { pingOnParts } from "../../../lib/worker/jobs/delayed_pings.ts";
import { until } from "../../support/condition.ts";
import { CLIENT, WORKER } from "../../support/linked_peers.ts";
import { linkOf } from "../link/hello_self.ts";
import { settled } from "../link/memory_backend.ts";

const DIGEST = sha256OfBytes(new Uint8Array(0));

/** One direction of a connection, which delivers only as many bytes as it is allowed to. */
class Pipe {
  #bytes: Uint8Array = new Uint8Array(0);
  #allowedBytes = Infinity;
  #wake = () => {};

  allow(bytes: number): void {
    this.#allowedBytes = bytes;
    this.#wake();
  }

  write(bytes: Uint8Array): Promise<number> {
    this.#bytes = Buffer.concat([this.#bytes, bytes]);
    this.#wake();
    return Promise.resolve(bytes.length);
  }

  async read(into: Uint8Array): Promise<number> {
    while (this.#bytes.length === 0 || this.#allowedBytes === 0) {
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    const length = Math.min(into.length, this.#bytes.length, this.#allowedBytes);
    into.set(this.#bytes.subarray(0, length));
    this.#bytes = this.#bytes.subarray(length);
    this.#allowedBytes -= length;
    return length;
  }
}

function streamEnd(self: typeof CLIENT, from: Pipe, to: Pipe, sizes: number[] = []): PeerLink {
  const connection = {
    read: (into: Uint8Array) => from.read(into),
    write: (bytes: Uint8Array) => to.write(bytes),
    close: () => {},
  };
  const certificates = { own: DIGEST, shown: DIGEST };
  return new PeerLink(backendOf({ connection, certificates, path: "host" }), {
    id: linkOf("partial"),
    role: self === CLIENT ? "offerer" : "answerer",
    iceServers: [],
    self,
    expectedPeerId: undefined,
    timers: systemTimers,
    handlers: {
      signal: () => {},
      opened: () => {},
      message: () => {},
      data: (_stream, _offset, bytes) => sizes.push(bytes.length),
      closed: () => {},
    },
  });
}

Deno.test("partial frames: TLS counts them once, and they stand in for one ping a second", async () => {
  const up = new Pipe();
  const down = new Pipe();
  const sizes: number[] = [];
  const client = streamEnd(CLIENT, down, up);
  const worker = streamEnd(WORKER, up, down, sizes);
  await until("the link", () => client.hello !== undefined && worker.hello !== undefined);
  let nowMs = 0;
  const pings: number[] = [];
  pingOnParts(worker, { now: () => instant(nowMs) }, () => pings.push(nowMs));
  up.allow(0);
  client.sendData(0, 0, new Uint8Array(200_000));
  const counts: number[] = [];
  for (; nowMs < 2_000; nowMs += 500) {
    up.allow(10_000);
    await settled();
    counts.push(worker.receivedBytes);
  }
  deepEqual(counts, [9_996, 19_996, 29_996, 39_996]);
  deepEqual(pings, [0, 1_000]);
  equal(sizes.length, 0);
  up.allow(Infinity);
  await settled();
  deepEqual(sizes, [200_000]);
  equal(worker.receivedBytes, 200_013);
  for (const link of [client, worker]) link.close("The test is over");
  await settled();
});

Deno.test("partial frames: the server's relay reports them, but not whole ones", async () => {
  const upgraded = Promise.withResolvers<Duplex>();
  const server = createServer().on("upgrade", ({ headers }, socket) => {
    const key = `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
    const head =
      "HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\nconnection: upgrade\r\n" +
      `sec-websocket-accept: ${createHash("sha1").update(key).digest("base64")}\r\n\r\n`;
    socket.write(Buffer.concat([Buffer.from(head), Buffer.of(0x81, 5), Buffer.from("ready")]));
    upgraded.resolve(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  ok(typeof address === "object" && address !== null);
  const relay = new ServerRelay({ server: `http://127.0.0.1:${address.port}` }, () => true);
  const events: string[] = [];
  relay.by("ticket").create({
    id: linkOf("partial"),
    role: "offerer",
    iceServers: [],
    handlers: {
      signal: () => {},
      opened: () => events.push("opened"),
      received: ({ length }) => events.push(`frame ${length}`),
      receiving: (bytes) => events.push(`part ${bytes}`),
      closed: () => {},
    },
  });
  const socket = await upgraded.promise;
  await until("the path", () => events.length === 1);
  const pieces = [
    Buffer.of(0x82, 1, 7),
    Buffer.of(0x82, 100, 7),
    Buffer.alloc(49),
    Buffer.alloc(50),
  ];
  for (const [index, piece] of pieces.entries()) {
    socket.write(piece);
    await until("the piece", () => events.length === index + 2);
  }
  deepEqual(events, ["opened", "frame 1", "part 3", "part 49", "frame 100"]);
  socket.destroy();
  await relay.dispose();
  await new Promise((resolve) => server.close(resolve));
});
