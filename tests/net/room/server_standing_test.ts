/** Tests when the admin answers a client in place of the signaling server. */

import assert from "node:assert/strict";
import type { Liveness } from "../../../lib/mesh/membership/member.ts";
import { ServerStatus } from "../../../lib/net/room/server_status.ts";
import { peer } from "../../mesh/peers.ts";
import { only, RoomsWorld } from "../../signaling/rooms/rooms_world.ts";

Deno.test("an admin that misses a worker leaves the client's query to the server", () => {
  const world = new RoomsWorld();
  const { socket, effects } = world.join("w1");
  const liveness = new Map();
  const standing = new ServerStatus(() => true, () => ({ self: peer("w1"), liveness }));
  standing.hear(only("registered_auth", socket, effects));
  assert.equal(standing.report, undefined, "not the admin yet");
  standing.hear(only("admin_changed", socket, world.say(socket, { type: "claim_admin", term: 1 })));
  const states: Liveness[] = ["alive", "left", "suspect", "dead", "unknown"];
  const answering = states.filter((state) => {
    liveness.set(peer("w2"), state);
    return standing.report !== undefined;
  });
  assert.deepEqual(answering, ["alive", "left"]);
});
