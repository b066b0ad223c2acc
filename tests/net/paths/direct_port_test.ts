/** Tests direct paths over real connections: who is admitted, and what gets through. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:tls";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { systemTimers } from "../../../lib/net/link/system_timers.ts";
import { outwardAddresses } from "../../../lib/net/link/webrtc/host_address.ts";
import { dialPort } from "../../../lib/net/paths/direct_dial.ts";
import { DirectPort } from "../../../lib/net/paths/direct_port.ts";
import { PORT_NAME } from "../../../lib/os/tls/port_certificate.ts";
import { makePortCertificate } from "../../../lib/os/tls/self_signing.ts";
import { routeTo } from "../../../lib/net/paths/stream_link.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { until } from "../../support/condition.ts";
import { linkOf, selfOf } from "../link/hello_self.ts";
import { MemoryBackend } from "../link/memory_backend.ts";

const LINK = linkOf("ada.bob.1");
const HERE = ["127.0.0.1"];

/** Runs `body` with an open port and the list of paths that it accepts. */
async function withPort(
  body: (port: DirectPort, arrived: LinkBackend[]) => Promise<void>,
): Promise<void> {
  using port = await DirectPort.open({ port: 0, clock: systemClock, log: SILENT_LOG });
  const arrived: LinkBackend[] = [];
  port.serve((linkId, path) => {
    equal(linkId, LINK);
    arrived.push(path);
  });
  await body(port, arrived);
}

/** Identifies the sockets that this process has open. */
function openSockets(): Set<string> {
  const targets = [...Deno.readDirSync("/proc/self/fd")].flatMap(({ name }) => {
    try {
      return [Deno.readLinkSync(`/proc/self/fd/${name}`)];
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return [];
      throw error;
    }
  });
  return new Set(targets.filter((target) => target.startsWith("socket:")));
}

Deno.test({
  name:
    "direct port: connections that never start TLS use few file descriptors, and a valid ticket still works",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withPort(async (port, arrived) => {
      const told = { ...port.invitation(LINK), addresses: HERE };
      // Sockets of earlier tests may still be closing, so only new ones count.
      const before = openSockets();
      const opened = () => openSockets().difference(before).size;
      const at = { hostname: "127.0.0.1", port: told.port };
      const mute = await Promise.all(Array.from({ length: 200 }, () => Deno.connect(at)));
      await until("as many as may", () => opened() >= 200 + 64);
      ok(opened() < 200 + 70);
      for (const stranger of mute) stranger.close();
      const path = await dialPort(told);
      await until("who has a ticket", () => arrived.length === 1);
      await Promise.all([path, ...arrived].map((each) => each?.dispose()));
    }),
});

Deno.test("direct port: a link moves there, and carries messages and data of any length", () =>
  withPort(async (port, arrived) => {
    const relay = new MemoryBackend(false, undefined, { name: "websocket" });
    const heard: string[] = [];
    const closed: string[] = [];
    let bytes = 0;
    const end = (name: "ada" | "bob", role: "offerer" | "answerer") =>
      new PeerLink(relay, {
        id: LINK,
        role,
        iceServers: [],
        self: selfOf(name, name === "ada" ? "a" : "b"),
        expectedPeerId: undefined,
        timers: systemTimers,
        handlers: {
          signal: () => {},
          opened: () => heard.push("opened"),
          message: (text) => heard.push(text),
          data: (_stream, _offset, part) => bytes += part.length,
          closed: (reason) => closed.push(reason),
        },
      });
    const ada = end("ada", "offerer");
    const bob = end("bob", "answerer");
    await until("the link", () => heard.length === 2);
    const path = await dialPort({ ...port.invitation(LINK), addresses: HERE });
    if (path === undefined) throw new Error("Expected a direct path, got none");
    await until("the other end", () => arrived.length === 1);
    for (const backend of arrived) bob.addPath(backend);
    ada.addPath(path);
    await until("the move", () => ada.backend === "tls" && bob.backend === "tls");
    const text = Array.from({ length: 115_000 }, (_, index) => index).join();
    bob.sendMessage(text);
    for (let index = 0; index < 20; index++) ada.sendData(1, index * 1e6, new Uint8Array(1e6));
    await until("all of it", () => bytes === 20e6 && heard.length === 3);
    equal(heard[2], text);
    await ada.drainedTo(0);
    equal(ada.info().path, "host");
    ada.close("Done");
    await until("both ends", () => closed.length === 2);
    match(closed.join(), /The peer closed the connection: "Done"/);
  }));

Deno.test("direct port: local and private addresses are a host route, and others are unknown", () => {
  for (const address of ["127.0.0.1", "::1", "::ffff:127.0.0.1", "10.1.2.3", "fd00::1"]) {
    equal(routeTo(address), "host", address);
  }
  for (const { address } of outwardAddresses()) equal(routeTo(address), "host", address);
  for (const address of ["192.0.2.7", "2001:db8::7"]) equal(routeTo(address), "unknown", address);
});

Deno.test("direct port: a ticket works only once, and a forged one is refused", () =>
  withPort(async (port, arrived) => {
    const told = { ...port.invitation(LINK), addresses: HERE };
    const first = await dialPort(told);
    await until("the first", () => arrived.length === 1);
    for (const ticket of [told.ticket, "x".repeat(32)]) {
      const { connection, ended } = await dialled({ ...told, ticket });
      await ended;
      connection.close();
    }
    equal(arrived.length, 1);
    await Promise.all([first, ...arrived].map((path) => path?.dispose()));
  }));

/** Connects and presents a ticket. `ended` resolves when the port closes the connection. */
async function dialled(told: ReturnType<DirectPort["invitation"]>) {
  const plain = await Deno.connect({ hostname: "127.0.0.1", port: told.port });
  const connection = await Deno.startTls(plain, {
    hostname: "port.sleap-rtc.invalid",
    caCerts: [told.certificate],
  });
  await connection.write(new TextEncoder().encode(told.ticket));
  const ended = connection.read(new Uint8Array(1)).then((read) => equal(read, null), () => {});
  return { connection, ended };
}

Deno.test("direct port: connections that finish TLS and then stay silent block no other peer", () =>
  withPort(async (port, arrived) => {
    const told = { ...port.invitation(LINK), addresses: HERE };
    const ticket = "x";
    const mute = await Promise.all(
      Array.from({ length: 70 }, () => dialled({ ...told, ticket })),
    );
    const path = await dialPort(told);
    await until("who has a ticket", () => arrived.length === 1);
    for (const { connection } of mute) connection.close();
    await Promise.all(mute.map(({ ended }) => ended));
    await Promise.all([path, ...arrived].map((each) => each?.dispose()));
  }));

// The port uses Deno's own TLS API, which cannot report the version, so `node:tls` is the other peer.
Deno.test("direct port: both the port and its caller choose TLS 1.3 over 1.2", () =>
  withPort(async (port) => {
    const told = { ...port.invitation(LINK), addresses: HERE };
    const versions = { minVersion: "TLSv1.2", maxVersion: "TLSv1.3" } as const;
    const trust = { servername: PORT_NAME, ca: told.certificate };
    const caller = connect({ host: "127.0.0.1", port: told.port, ...trust, ...versions });
    await once(caller, "secureConnect");
    equal(caller.getProtocol(), "TLSv1.3");
    caller.destroy();

    const { cert, key } = await makePortCertificate(Date.now());
    await using server = createServer({ cert, key, ...versions });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = server.address();
    ok(typeof address === "object" && address !== null);
    const accepted = once(server, "secureConnection");
    const path = await dialPort({ ...told, port: address.port, certificate: cert });
    ok(path !== undefined);
    const [connection] = await accepted;
    const version = connection.getProtocol();
    connection.destroy();
    await path.dispose();
    equal(version, "TLSv1.3");
  }));

Deno.test("direct port: a port with a different certificate is not trusted", () =>
  withPort(async (port, arrived) => {
    const { cert: certificate } = await makePortCertificate(Date.now());
    const told = { ...port.invitation(LINK), certificate, addresses: HERE };
    equal(await dialPort(told), undefined);
    deepEqual(arrived, []);
  }));

Deno.test("direct port: an invitation with an invalid certificate opens no path and crashes no peer", () =>
  withPort(async (port, arrived) => {
    const told = { ...port.invitation(LINK), addresses: HERE };
    // TLS would skip the key and trust the certificate after it.
    const key = "-----BEGIN PRIVATE KEY-----\nMIGHAgEA\n-----END PRIVATE KEY-----\n";
    for (const certificate of [key + told.certificate, "x", ""]) {
      equal(await dialPort({ ...told, certificate }), undefined);
    }
    deepEqual(arrived, []);
  }));

Deno.test("direct port: dialling a closed port gives no path, and a port in use is reported", () =>
  withPort(async (port) => {
    const told = port.invitation(LINK);
    equal(await dialPort({ ...told, addresses: [], port: 1 }), undefined);
    equal(await dialPort({ ...told, addresses: HERE, port: 1 }), undefined);
    await rejects(
      DirectPort.open({ port: told.port, clock: systemClock, log: SILENT_LOG }),
      /Cannot listen on port \d+: .*\. Choose another --direct-port/,
    );
  }));

Deno.test("a port's key has the short lines that strict PEM parsers require", async () => {
  const { key } = await makePortCertificate(Date.now());
  equal(Math.max(...key.split("\n").map(({ length }) => length)), 64);
});
