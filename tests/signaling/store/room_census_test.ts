/** Tests counting rooms while their listing is slow. */

import assert from "node:assert/strict";
import type { RoomId } from "../../../lib/base/id.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import {
  CENSUS_SECONDS,
  type CountedRoom,
  REFRESH_WAIT_MS,
  RoomCensus,
} from "../../../signaling/store/room_census.ts";
import { holdTimers } from "../../support/held_timers.ts";

const ROOM = { owner: "ann", expires_at: null };
const idOf = (letter: string) => roomIdSchema.parse(letter.repeat(12));
const listing = (...letters: string[]) => new Map(letters.map((letter) => [idOf(letter), ROOM]));

Deno.test("census: a count uses the previous listing while the next is slow, and loses no change", async () => {
  using timers = holdTimers(REFRESH_WAIT_MS);
  const slow = Promise.withResolvers<Map<RoomId, CountedRoom>>();
  let listings = 0;
  const census = new RoomCensus(() =>
    listings++ === 0 ? Promise.resolve(listing("a")) : slow.promise
  );
  assert.equal(await census.count(0, undefined), 1);
  assert.equal(await census.count(CENSUS_SECONDS, undefined, 2 * CENSUS_SECONDS), 1);
  assert.equal(listings, 1, "this caller accepts an older listing");

  const counting = census.count(CENSUS_SECONDS, undefined);
  census.record(idOf("b"), ROOM);
  timers.fire();
  assert.equal(await counting, 2);
  slow.resolve(listing("a", "c"));
  await census.refresh();
  assert.deepEqual([await census.count(CENSUS_SECONDS, undefined), listings], [3, 2]);
});
