/** The tests that every pair of WebRTC backends must pass in an unreliable network. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import type { IceServer, Link, LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import { hostAddresses } from "../../../lib/net/link/webrtc/host_address.ts";
import { until } from "../../support/condition.ts";
import { DatagramRelay } from "./datagram_relay.ts";
import { linkOf } from "./hello_self.ts";

/** The backends of an offerer and an answerer. */
type Backends = readonly [LinkBackend, LinkBackend];

const ADDRESS = hostAddresses().find((address) => address.includes(".")) ?? "127.0.0.1";
/** The silence that a client tolerates, which exceeds the mesh's. */
const OUTAGE_MS = 10_000;
/** werift waits this long for a STUN server, and longer for a TURN server. */
const SERVER_TIMEOUT_MS = 5_000;
const LOGIN = { username: "lab", credential: "example" };

/** A link whose datagrams pass through a relay, and whose answerer returns every frame. */
class EchoLink implements Disposable {
  readonly #ends: readonly Link[];
  readonly #echoes: (number | undefined)[] = [];
  #isOpen = false;
  #closeReason: string | undefined;

  constructor(backends: Backends, relay: DatagramRelay, iceServers: readonly IceServer[] = []) {
    this.#ends = ([0, 1] as const).map((end) =>
      backends[end].create({
        id: linkOf("trouble.1"),
        role: end === 0 ? "offerer" : "answerer",
        iceServers,
        handlers: {
          signal: (signal) => {
            const heard = relay.signalOf(end, signal);
            if (heard !== undefined) queueMicrotask(() => this.#ends[1 - end]?.accept(heard));
          },
          opened: () => this.#isOpen ||= end === 0,
          received: (frame) => end === 0 ? this.#echoes.push(frame[0]) : this.#ends[1]?.send(frame),
          closed: (reason) => this.#closeReason ??= reason,
        },
      })
    );
  }

  /** Sends `count` frames of several packets, and asserts that they return in order. */
  async echo(count: number): Promise<void> {
    await this.#until("an open link", () => this.#isOpen);
    const numbers = Array.from({ length: count }, (_, index) => index);
    for (const number of numbers) this.#ends[0]?.send(new Uint8Array(3_000).fill(number));
    await this.#until("every echo", () => this.#echoes.length >= count);
    deepEqual(this.#echoes.splice(0), numbers);
  }

  [Symbol.dispose](): void {
    for (const end of this.#ends) end.close("Over");
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await until(what, () => holds() || this.#closeReason !== undefined);
    equal(this.#closeReason, undefined);
  }
}

/** Opens a UDP port that never answers. */
async function silentServer() {
  const socket = createSocket("udp4").bind(0, ADDRESS);
  await once(socket, "listening");
  const server = {
    address: `${ADDRESS}:${socket.address().port}`,
    isContacted: false,
    [Symbol.dispose]: () => void socket.close(),
  };
  socket.on("message", () => server.isContacted = true);
  return server;
}

/** The scenarios, by what they assert. */
export const NETWORK_TROUBLE: Readonly<Record<string, (backends: Backends) => Promise<void>>> = {
  async "a link survives ten seconds without packets"(backends) {
    await using relay = await DatagramRelay.begin(ADDRESS);
    using link = new EchoLink(backends, relay);
    await link.echo(1);
    relay.drops = () => true;
    await Promise.all([link.echo(2), pause(OUTAGE_MS).then(() => relay.drops = () => false)]);
  },

  async "a link opens and delivers in order while every eleventh packet is lost"(backends) {
    await using relay = await DatagramRelay.begin(ADDRESS);
    let packets = 0;
    relay.drops = () => ++packets % 11 === 0;
    using link = new EchoLink(backends, relay);
    await link.echo(10);
  },

  async "a link does not wait for silent STUN and TURN servers"(backends) {
    await using relay = await DatagramRelay.begin(ADDRESS);
    using server = await silentServer();
    const servers = ["stun", "turn"].map((kind) => ({
      url: `${kind}:${server.address}`,
      ...LOGIN,
    }));
    const startedAt = performance.now();
    using link = new EchoLink(backends, relay, servers);
    await link.echo(1);
    const tookMs = performance.now() - startedAt;
    ok(tookMs < SERVER_TIMEOUT_MS, `The link took ${tookMs} ms`);
  },

  async "a link without a direct path tries each TURN address that it supports"(backends) {
    await using relay = await DatagramRelay.begin(ADDRESS);
    relay.drops = () => true;
    using first = await silentServer();
    using second = await silentServer();
    using listener = Deno.listen({ hostname: ADDRESS, port: 0 });
    const servers = [
      first.address,
      second.address,
      `${ADDRESS}:${listener.addr.port}?transport=tcp`,
    ]
      .map((address) => ({ url: `turn:${address}`, ...LOGIN }));
    using _link = new EchoLink(backends, relay, servers);
    await until("a request at both UDP ports", () => first.isContacted && second.isContacted);
    if (backends.every(({ name }) => name === "native")) return;
    let connection: Deno.Conn | undefined;
    await Promise.all([
      listener.accept().then((accepted) => connection = accepted),
      until("a connection to the TCP port", () => connection !== undefined),
    ]);
    connection?.close();
  },
};
