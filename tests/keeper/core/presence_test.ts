/** Tests what a keeper remembers of the workers that have come and gone. */

import { equal, ok } from "node:assert/strict";
import { instant, SECOND_MS } from "../../../lib/base/time.ts";
import { REMEMBERED_WORKERS_MAX, RoomPresence } from "../../../lib/keeper/core/presence.ts";
import { idOf } from "../../pool/core/members.ts";
import { keeper } from "./tasks.ts";

Deno.test("a keeper forgets the visitors that left first, and still counts them as gone", () => {
  const presence = new RoomPresence();
  const visitors = REMEMBERED_WORKERS_MAX + 1;
  for (let index = 0; index < visitors; index++) {
    const visitor = keeper(`visitor${index}`);
    const now = instant(index * SECOND_MS);
    presence.see([visitor], now);
    const query = presence.takeQuery(visitor.peer_id, now);
    ok(query !== undefined);
    presence.answered(visitor.peer_id, query, true);
  }
  presence.see([], instant(visitors * SECOND_MS));

  const first = idOf("visitor0");
  equal(presence.wasSynced(first), false);
  equal(presence.goneAt(first, SECOND_MS), instant(SECOND_MS));
  const second = idOf("visitor1");
  equal(presence.wasSynced(second), true);
  equal(presence.goneAt(second, SECOND_MS), instant(3 * SECOND_MS));
});
