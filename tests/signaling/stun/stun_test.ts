/** Tests the server's STUN responses to valid and malformed requests. */

import { deepEqual, equal } from "node:assert/strict";
import { createSocket } from "node:dgram";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { stunAnswer } from "../../../signaling/stun/stun_answer.ts";
import { StunPort } from "../../../signaling/stun/stun_port.ts";
import { lacks } from "../../requirements.ts";
import { fakeClock } from "../../support/clocks.ts";

const CLOCK = fakeClock();

/** The transaction ID and the two sample addresses from RFC 5769, section 2. */
const TRANSACTION = "b7e7a701bc34d686fa87dfae";
const REQUEST = bytesOf(`000100002112a442${TRANSACTION}`);
const samples: [address: string, port: number, attribute: string][] = [
  ["192.0.2.1", 32853, "002000080001a147e112a643"],
  ["::ffff:192.0.2.1", 32853, "002000080001a147e112a643"],
  [
    "2001:db8:1234:5678:11:2233:4455:6677",
    32853,
    "002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9",
  ],
];

function bytesOf(hex: string): Uint8Array {
  return Uint8Array.fromHex(hex);
}

for (const [address, port, attribute] of samples) {
  Deno.test(`stun: ${address} is encoded as in RFC 5769`, () => {
    const answer = stunAnswer(REQUEST, { address, port }) ?? new Uint8Array();
    const length = (attribute.length / 2).toString(16).padStart(4, "0");
    equal(answer.toHex(), `0101${length}2112a442${TRANSACTION}${attribute}`);
  });
}

Deno.test("stun: abbreviated IPv6 addresses are expanded", () => {
  const told = (address: string) => stunAnswer(REQUEST, { address, port: 1 })?.toHex();
  equal(told("::1"), told("0:0:0:0:0:0:0:1"));
  equal(told("fe80::1%eth0"), told("fe80:0:0:0:0:0:0:1"));
});

Deno.test("stun: malformed requests get no response", () => {
  const sender = { address: "192.0.2.1", port: 1 };
  const others = [
    new Uint8Array(0),
    REQUEST.subarray(0, 19),
    REQUEST.with(1, 2),
    REQUEST.with(3, 4),
    REQUEST.with(4, 0),
    new Uint8Array(5_000),
  ];
  deepEqual(others.map((request) => stunAnswer(request, sender)), others.map(() => undefined));
  equal(stunAnswer(REQUEST, { ...sender, port: 0 }), undefined);
});

// Every system has two loopback addresses only if one is IPv6. macOS lacks 127.0.0.2.
Deno.test("stun: the port answers, and rate-limits each address", {
  ignore: lacks("ipv6"),
}, async () => {
  const at = { hostname: "::", port: 0 };
  const port = await StunPort.open(at, { clock: CLOCK, log: SILENT_LOG });
  if (port === undefined) throw new Error("Expected a port");
  const taken = { ...at, port: port.port };
  equal(await StunPort.open(taken, { clock: CLOCK, log: SILENT_LOG }), undefined);
  const hurried = createSocket("udp4");
  const other = createSocket("udp6");
  let answers = 0;
  hurried.on("message", () => answers++);
  await new Promise<void>((resolve) => hurried.bind(0, "127.0.0.1", resolve));
  await new Promise<void>((resolve) => other.bind(0, "::1", resolve));
  const ask = (socket: typeof other) =>
    new Promise<void>((resolve) => {
      socket.once("message", () => resolve());
      socket.send(REQUEST, port.port, socket.address().address);
    });
  for (let count = 0; count < 500; count++) await ask(hurried);
  hurried.send(REQUEST, port.port, "127.0.0.1");
  // This later request was answered, so the one before it was dropped.
  await ask(other);
  equal(answers, 500);
  await port.close();
  for (const socket of [hurried, other]) {
    await new Promise<void>((resolve) => socket.close(() => resolve()));
  }
});
