/** Tests what a keeper remembers of the workers that have come and gone. */

import { equal } from "node:assert/strict";
import { instant, SECOND_MS } from "../../../lib/base/time.ts";
import { REMEMBERED_WORKERS_MAX, RoomPresence } from "../../../lib/keeper/core/presence.ts";
import { keeper } from "./tasks.ts";

Deno.test("a keeper forgets the visitors that left first, and still counts them as gone", () => {
  const presence = new RoomPresence();
  const visitors = Array.from(
    { length: REMEMBERED_WORKERS_MAX + 1 },
    (_, index) => keeper(`visitor${index}`),
  );
  for (const [index, visitor] of visitors.entries()) {
    const now = instant(index * SECOND_MS);
    presence.see([visitor], now);
    presence.answered(visitor.peer_id, presence.takeQuery(visitor.peer_id, now)!, true);
  }
  presence.see([], instant(visitors.length * SECOND_MS));

  const [first, second] = visitors.map(({ peer_id }) => peer_id);
  equal(presence.wasSynced(first!), false);
  equal(presence.goneAt(first!, SECOND_MS), instant(SECOND_MS));
  equal(presence.wasSynced(second!), true);
  equal(presence.goneAt(second!, SECOND_MS), instant(3 * SECOND_MS));
});
