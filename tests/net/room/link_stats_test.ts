/** Tests how a worker measures the round-trip time of its links. */

import { deepEqual, equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { LinkStats } from "../../../lib/net/room/link_stats.ts";
import { linkedPeers } from "../../support/linked_peers.ts";

Deno.test("a round trip is timed by a ping, and a silent peer is not pinged again", async () => {
  const { client, worker } = await linkedPeers();
  let now = 0;
  const stats = new LinkStats(() => [worker.link], { now: () => instant(now) });
  const ask = (at: number) =>
    new Promise((resolve) => {
      client.onMessage = (told) => told.type === "link_report" && resolve(told.links[0]?.rtt_ms);
      now = at;
      stats.answer(worker.link);
    });
  try {
    await ask(0);
    // The second pong is unsolicited.
    for (now of [40, 900]) stats.ponged(worker.link);
    deepEqual([await ask(2_000), await ask(4_000)], [40, 40]);
    equal(client.heard.filter(({ type }) => type === "link_ping").length, 2);
    // One late pong means a busy peer. Five mean a slower path.
    const told = [];
    for (let round = 0; round < 5; round++) {
      now += 300;
      stats.ponged(worker.link);
      told.push(await ask(now + 2_000));
    }
    deepEqual(told, [40, 40, 40, 40, 300]);
  } finally {
    for (const { link } of [client, worker]) link.close("The test is over");
  }
});
