/** Tests connecting to a host with several addresses, over sockets that the test controls. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { Socket } from "node:net";
import { connectTcp } from "../../../lib/net/paths/tcp_connection.ts";
import { until } from "../../support/condition.ts";

function connecting() {
  const sockets: Socket[] = [];
  const patience: unknown[] = [];
  const stop = new AbortController();
  const connected = connectTcp({ host: "lab.test", port: 80 }, stop.signal, (options) => {
    patience.push(options.autoSelectFamilyAttemptTimeout);
    const socket = new Socket();
    sockets.push(socket);
    return socket;
  });
  const fail = (index: number, ...codes: string[]) =>
    sockets[index]?.emit(
      "error",
      new AggregateError(codes.map((code) => Object.assign(new Error(code), { code })), ""),
    );
  return { sockets, patience, stop, connected, fail };
}

Deno.test("a slow address is tried again with patience, if the other kind cannot work", async () => {
  const { sockets, patience, connected, fail } = connecting();
  fail(0, "ETIMEDOUT", "ENETUNREACH");
  sockets[1]?.emit("connect");
  equal(await connected, sockets[1]);
  deepEqual(patience, [500, 5_000]);
});

Deno.test("an attempt that hangs gets a second, and the loser is closed", async () => {
  const { sockets, connected } = connecting();
  await until("the second attempt", () => sockets.length === 2);
  sockets[1]?.emit("connect");
  await connected;
  deepEqual(sockets.map(({ destroyed }) => destroyed), [true, false]);
});

Deno.test("a refusal ends the attempt at once, and names each address's error", async () => {
  const { sockets, connected, fail } = connecting();
  fail(0, "ECONNREFUSED", "ENETUNREACH");
  await rejects(connected, /ECONNREFUSED; ENETUNREACH/);
  equal(sockets.length, 1);
});

Deno.test("an aborted attempt closes its socket", async () => {
  const { sockets, connected, stop } = connecting();
  stop.abort(new Error("too late"));
  await rejects(connected, /too late/);
  equal(sockets[0]?.destroyed, true);
});
