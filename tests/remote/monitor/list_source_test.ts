/** Tests which peer's worker list the dashboard uses. */

import { equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { BLANK_LIST } from "../../../lib/remote/room/room_change.ts";
import { betterList, isListWanted } from "../../../lib/remote/monitor/list_source.ts";
import { peerCalled } from "../../web/made_up_room.ts";

function listOf(name: string | undefined, { at = 0, stale = false } = {}) {
  const list = { ...BLANK_LIST, admin_peer_id: peerCalled("admin"), stale };
  return { list, from: name === undefined ? undefined : peerCalled(name), at: instant(at) };
}

const stale = { stale: true };
const CASES = [
  ["only the admin is asked while it answers", listOf("admin"), listOf("b"), false, false],
  ["a silent admin is replaced", listOf("admin"), listOf("b", { at: 2_000 }), true, true],
  ["a partitioned admin is replaced", listOf("admin", stale), listOf("b"), true, true],
  ["the source may say that it is cut off", listOf("b"), listOf("b", stale), true, true],
  ["two minorities do not take turns", listOf("a", stale), listOf("b", stale), true, false],
  ["the admin takes over again", listOf("b"), listOf("admin"), true, true],
  [
    "a partitioned admin does not take over again",
    listOf("b"),
    listOf("admin", stale),
    true,
    false,
  ],
  ["any worker knows better than the server", listOf(undefined), listOf("b"), true, true],
] as const;

for (const [name, held, offered, isAsked, isTaken] of CASES) {
  Deno.test(`list source: ${name}`, () => {
    equal(offered.from && isListWanted(held, offered.from, offered.at), isAsked);
    equal(betterList(held, offered), isTaken ? offered : held);
  });
}
