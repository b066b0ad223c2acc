/** Tests that `doctor` tells lost large packets from other faults. */

import { equal, match } from "node:assert/strict";
import { checkLargePackets } from "../../lib/doctor/packet_check.ts";
import { HANG_MS } from "../suites/system/harness/condition.ts";

const PACKET_BYTES_MAX = 1_400;
const { signal } = new AbortController();

/** Checks a server that never answers a request if `isLost` holds for its size and the response's. */
async function findingIf(isLost: (sent: number, received: number) => boolean, answerMs = 1_000) {
  const ended = Promise.withResolvers<void>();
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  await using server = Deno.serve(options, async ({ url, headers }) => {
    const body = "x".repeat(url.endsWith("/health") ? 100 : 20_000);
    if (isLost([...headers].join().length, body.length)) await ended.promise;
    return new Response(body);
  });
  const room = { server: `http://127.0.0.1:${server.addr.port}` };
  return await checkLargePackets({ room, signal, answerMs }).finally(ended.resolve);
}

Deno.test("doctor: large packets that are lost in either direction", async () => {
  const [up, down] = await Promise.all([
    findingIf((sent) => sent > PACKET_BYTES_MAX),
    findingIf((_sent, received) => received > PACKET_BYTES_MAX),
  ]);
  match(up?.message ?? "", /but large packets to it are lost/);
  match(down?.message ?? "", /but large packets from it are lost/);
  match(up?.result === "error" ? up.next : "", /^lower the MTU/);
});

Deno.test("doctor: neither a healthy server nor a silent one loses large packets", async () => {
  equal(await findingIf(() => false, HANG_MS), undefined);
  equal(await findingIf(() => true, 50), undefined);
});
