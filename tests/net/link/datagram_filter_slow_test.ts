/** Tests that third-party datagrams sent to the ports of an open link do not affect it. */

import { deepEqual, equal, match } from "node:assert/strict";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { takeDataOnly } from "../../../lib/net/link/webrtc/datagram_filter.ts";
import { guardAgainstStrayFailures } from "../../../lib/net/link/webrtc/guard.ts";
import { isStunRequest } from "../../../lib/net/link/webrtc/stun_request.ts";
import { loadWerift } from "../../../lib/net/link/webrtc/werift.ts";
import { closeEnds, openEnds } from "../../support/contract/link_end.ts";
import { EndlessSender } from "./endless_sender.ts";
import { PASSWORD, REQUEST } from "./stun_example.ts";

// The program installs the same guard.
guardAgainstStrayFailures(SILENT_LOG);

type End = Awaited<ReturnType<typeof openEnds>>[number];

/** Builds a DTLS 1.2 record (RFC 6347, 4.1). */
function record(type: number, epoch: number, ...body: readonly number[]): Uint8Array {
  const number = [0, 0, 0, 0, 0, 99];
  return Uint8Array.of(type, 254, 253, 0, epoch, ...number, 0, body.length, ...body);
}

/** Builds a handshake message with an empty body. */
const emptyHandshake = (type: number) => [type, ...new Array<number>(11).fill(0)];
const RUBBISH = Array.from({ length: 200 }, (_, index) => (index * 151) & 0xff);
const CLOSE_NOTIFY = [1, 0];
const HANDSHAKE_TYPES = [0, 1, 2, 3, 11, 12, 13, 14, 15, 16, 20];

const HOSTILE: readonly [name: string, datagrams: readonly Uint8Array[]][] = [
  ["an alert that anybody can write", [record(21, 0, ...CLOSE_NOTIFY)]],
  ["an alert that says to be encrypted", [record(21, 1, ...CLOSE_NOTIFY)]],
  ["records of a type that is none", [record(42, 0, 1), record(24, 1, 1), record(63, 1)]],
  ["a new handshake", HANDSHAKE_TYPES.map((type) => record(22, 0, ...emptyHandshake(type)))],
  ["a change of keys", [record(20, 0, 1), record(20, 1, 1)]],
  ["rubbish that says to be encrypted", [record(23, 1, ...RUBBISH), record(22, 1, ...RUBBISH)]],
  [
    "an alert behind rubbish",
    [Uint8Array.of(...record(23, 1, ...RUBBISH), ...record(21, 0, ...CLOSE_NOTIFY))],
  ],
  ["no record", Array.from({ length: 256 }, (_, first) => Uint8Array.of(first, ...RUBBISH))],
  ["half a record", [Uint8Array.of(21), record(23, 1, ...RUBBISH).subarray(0, 100)]],
];

/** Returns the IPv4 addresses on which one end of a link listens. */
function portsOf({ signals }: End): { address: string; port: number }[] {
  return signals.flatMap((signal) => {
    if (signal.kind !== "candidate") return [];
    const [address = "", port] = signal.candidate.split(" ").slice(4);
    return address.includes(".") ? [{ address, port: Number(port) }] : [];
  });
}

async function send(stranger: Socket, datagram: Uint8Array, to: End): Promise<void> {
  for (const { address, port } of portsOf(to)) {
    await new Promise((resolve) => stranger.send(datagram, port, address, resolve));
  }
}

/** werift leaks timers and DNS lookups. */
const WITH_WERIFT = { sanitizeOps: false, sanitizeResources: false };

Deno.test("datagrams from third parties do not affect an open link", WITH_WERIFT, async () => {
  const backend = await loadWerift();
  const stranger = createSocket("udp4").bind(0);
  await once(stranger, "listening");
  const ends = await openEnds({ offerer: backend, answerer: backend });
  for (const [round, [name, datagrams]] of HOSTILE.entries()) {
    for (const datagram of datagrams) {
      for (const end of ends) await send(stranger, datagram, end);
    }
    // These frames arrive after the hostile datagrams.
    for (const [mine, end] of ends.entries()) {
      end.link.send(Uint8Array.of(round));
      const other = ends[1 - mine];
      await other?.until(
        `a frame after ${name}`,
        () => other.frames.length > round || other.closed,
      );
    }
  }
  for (const end of ends) {
    deepEqual(end.events, ["opened"]);
    equal(end.frames.length, HOSTILE.length);
  }
  await closeEnds(...ends);
  await backend.dispose();
  const closed = once(stranger, "close");
  stranger.close();
  await closed;
});

/** Stubs a link to a peer at `192.0.2.1`, and records the datagrams that pass the filter. */
function openLink(localPassword = PASSWORD) {
  const read: Uint8Array[] = [];
  const encryption = { onData: (datagram: Uint8Array) => void read.push(datagram) };
  const asked: Uint8Array[] = [];
  // Dispatches datagrams as werift does.
  const socket = {
    onData: (datagram: Uint8Array, _from: [string, number]) =>
      isStunRequest(datagram) ? void asked.push(datagram) : encryption.onData(datagram),
  };
  const pairs = [["192.0.2.1", 1], ["192.0.2.2", 0]] as const;
  const connection = {
    protocols: [{ type: "stun", transport: socket }],
    checkList: pairs.map(([host, responsesReceived]) => ({
      remoteAddr: [host, 7] as const,
      responsesReceived,
    })),
    localPassword,
  };
  const dtls = { transport: { socket: encryption } };
  takeDataOnly({ dtlsTransports: [{ dtls, iceTransport: { connection } }] }, () => {});
  return { read, asked, socket };
}

Deno.test("only datagrams from an address that has answered an ICE check are decrypted", () => {
  const { read, socket } = openLink();
  const data = record(23, 1, ...RUBBISH);
  for (const host of ["192.0.2.2", "192.0.2.3"]) socket.onData(data, [host, 7]);
  socket.onData(data, ["192.0.2.1", 8]);
  equal(read.length, 0);
  socket.onData(data, ["192.0.2.1", 7]);
  deepEqual(read, [data]);
});

Deno.test("only application data is decrypted if a sender spoofs the peer's address", () => {
  const { read, socket } = openLink();
  for (const [, datagrams] of HOSTILE) {
    for (const datagram of datagrams) socket.onData(datagram, ["192.0.2.1", 7]);
  }
  deepEqual(read, [record(23, 1, ...RUBBISH)]);
});

Deno.test("a STUN request without the password is dropped, since it could cause a role conflict", () => {
  for (const [password, heard] of [["another", []], [PASSWORD, [REQUEST]]] as const) {
    const { asked, socket } = openLink(password);
    socket.onData(REQUEST, ["192.0.2.3", 7]);
    deepEqual(asked, heard);
  }
});

/**
 * How many fragments may be sent before the link must close. The limits allow for loss on a busy
 * machine.
 */
const ENDLESS = [
  { bytes: 1_000, partsMax: 3_000 },
  { bytes: 1, partsMax: 10_000 },
] as const;

for (const { bytes, partsMax } of ENDLESS) {
  Deno.test(`an endless message, in parts of ${bytes}, closes the link`, WITH_WERIFT, async () => {
    const backend = await loadWerift();
    const sender = await EndlessSender.begin(backend);
    for (let sent = 0; sent < partsMax && sender.refusal === undefined; sent++) {
      await sender.sendPart(bytes);
    }
    match(sender.refusal ?? "", /too many incomplete messages/);
    await sender.close();
    await backend.dispose();
  });
}
