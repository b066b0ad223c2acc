/** Tests how the relay's bandwidth is divided among rooms. */

import { equal, ok } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { RelayShare } from "../../../signaling/relay/relay_share.ts";
import { roomOf } from "../../net/link/hello_self.ts";

const ADA = roomOf("adaroom1");
const BOB = roomOf("bobroom1");

/** Returns each room's bytes over ten seconds, if each sends as fast as it is allowed. */
function throughput(rooms: readonly { room: typeof ADA; from: number }[]): number[] {
  const share = new RelayShare(1_000_000);
  const state = rooms.map(({ room, from }) => ({ room, nextAt: from, bytes: 0 }));
  for (let now = 0; now < 10_000; now++) {
    for (const each of state) {
      while (each.nextAt <= now) {
        each.bytes += 10_000;
        each.nextAt = now + share.take(each.room, 10_000, instant(now));
        if (each.nextAt === now) continue;
      }
    }
  }
  return state.map(({ bytes }) => bytes);
}

Deno.test("a room alone has the whole rate, and two have half each", () => {
  const [alone = 0] = throughput([{ room: ADA, from: 0 }]);
  ok(Math.abs(alone / 10_000_000 - 1) < 0.05, String(alone));
  const [ada = 0, bob = 0] = throughput([{ room: ADA, from: 0 }, { room: BOB, from: 0 }]);
  ok(Math.abs(ada / bob - 1) < 0.05, `${ada} and ${bob}`);
  ok(Math.abs((ada + bob) / 10_000_000 - 1) < 0.1, `${ada} and ${bob}`);
});

Deno.test("a late room gets its share immediately, and a small message is not delayed", () => {
  const [, late = 0] = throughput([{ room: ADA, from: 0 }, { room: BOB, from: 8_000 }]);
  ok(late > 900_000, String(late));
  equal(new RelayShare(1_000_000).take(ADA, 10_000, instant(0)), 0);
});
