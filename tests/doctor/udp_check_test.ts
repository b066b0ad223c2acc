/** Tests the UDP check of `doctor`, with fake STUN servers that simulate NAT behavior. */

import { deepEqual, match } from "node:assert/strict";
import { createSocket } from "node:dgram";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { checkUdp } from "../../lib/doctor/udp_check.ts";
import { stunAnswer, type StunSender } from "../../signaling/stun/stun_answer.ts";
import { StunPort } from "../../signaling/stun/stun_port.ts";
import { lacks } from "../requirements.ts";
import { fakeClock } from "../support/clocks.ts";

/**
 * Runs `body` with one STUN server for each of `seen`, which reports that as the client's address.
 */
async function withServers(
  seen: readonly StunSender[],
  body: (urls: readonly string[]) => Promise<void>,
): Promise<void> {
  const sockets = seen.map((from) => {
    const socket = createSocket("udp4");
    socket.on("message", (request: Uint8Array, { address, port }) => {
      const answer = stunAnswer(request, from);
      if (answer !== undefined) socket.send(withSoftware(answer), port, address);
    });
    return socket;
  });
  try {
    await Promise.all(sockets.map((socket) => {
      return new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
    }));
    await body(sockets.map((socket) => `127.0.0.1:${socket.address().port}`));
  } finally {
    for (const socket of sockets) await new Promise<void>((resolve) => socket.close(resolve));
  }
}

/** Inserts a SOFTWARE attribute before the address, as many real servers do. */
function withSoftware(answer: Uint8Array): Uint8Array {
  const software = [0x80, 0x22, 0, 5, ...new TextEncoder().encode("stund"), 0, 0, 0];
  const whole = Uint8Array.from([...answer.subarray(0, 20), ...software, ...answer.subarray(20)]);
  new DataView(whole.buffer).setUint16(2, whole.length - 20);
  return whole;
}

const at = (port: number) => ({ address: "203.0.113.7", port });

Deno.test("doctor: a NAT with a fixed port, and a symmetric NAT", async () => {
  await withServers([at(4_000), at(4_000)], async ([one, other]) => {
    const found = await checkUdp([{ url: `stun:${one}` }, { url: `turn:${other}?transport=udp` }]);
    match(
      found.message,
      /public address 203\.0\.113\.7 and a fixed port, so direct connections can work/,
    );
    deepEqual([found.result, found.figures], ["ok", { nat: "one_port" }]);
  });
  await withServers([at(4_000), at(4_001)], async (places) => {
    const found = await checkUdp(places.map((place) => ({ url: `stun:${place}` })));
    match(
      found.message,
      /through a router with the public address .*, which uses a different port for each destination \(symmetric NAT\)/,
    );
    deepEqual([found.result, found.figures], ["warning", { nat: "port_each" }]);
  });
});

Deno.test("doctor: one STUN server cannot determine the NAT type", () =>
  withServers([at(4_000)], async ([place]) => {
    // A duplicate address and a TCP-only server add no information.
    const urls = [`stun:${place}`, `turn:${place}`, "turn:127.0.0.1:9?transport=tcp"];
    const found = await checkUdp(urls.map((url) => ({ url })));
    deepEqual([found.result, found.figures], ["ok", { nat: "unknown" }]);
  }));

Deno.test("doctor: working UDP, blocked UDP, and no STUN server", async () => {
  const clock = fakeClock();
  const port = await StunPort.open({ hostname: "127.0.0.1", port: 0 }, { clock, log: SILENT_LOG });
  if (port === undefined) throw new Error("Expected a port");
  const servers = [{ url: `stun:127.0.0.1:${port.port}` }];
  match((await checkUdp(servers)).message, /UDP reaches 127\.0\.0\.1 directly \(no NAT\)/);
  await port.close();
  const blocked = await checkUdp(servers);
  deepEqual(blocked.result, "warning");
  match(blocked.message, /No UDP response from 127\.0\.0\.1, port \d+/);
  match(
    (await checkUdp([])).message,
    /No STUN server is configured, so this computer's public address is unknown/,
  );
});

Deno.test("doctor: our own IPv6 address is not a router", { ignore: lacks("ipv6") }, async () => {
  const clock = fakeClock();
  const port = await StunPort.open({ hostname: "::1", port: 0 }, { clock, log: SILENT_LOG });
  const { message } = await checkUdp([{ url: `stun:[::1]:${port?.port}` }]);
  await port?.close();
  deepEqual(message, "UDP reaches ::1 directly (no NAT)");
});
