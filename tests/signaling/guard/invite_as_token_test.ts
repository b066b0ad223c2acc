/** Tests the answers to an invite that is sent in place of a token. */

import assert from "node:assert/strict";
import { decode } from "../../../lib/protocol/decoding/decode.ts";
import { encodeInvite } from "../../../lib/protocol/signal/invite.ts";
import { legacyRegistrationSchema } from "../../../signaling/legacy/frames.ts";
import { AppWorld } from "../app_world.ts";

const ROOM_ADVICE = /whole invite.*create-room --json.*API reference/;

Deno.test("an invite sent as a token is refused with advice, and is never repeated or logged", async () => {
  const world = new AppWorld();
  const { room_id, token } = await world.createRoom();
  const invite = encodeInvite({ server: "http://a", room_id, token, secret: "a".repeat(26) });
  const discover = `/discover-workers?room_id=${room_id}`;
  const answers = [
    [await world.get(discover, invite), 403],
    [await world.get(discover, `"${invite}"`), 403],
    [await world.get(`${discover}&token=${invite}`), 400],
    [await world.post("/extend-room", { room_id, token: invite }), 400],
    [await world.post("/delete-peers-and-room", { room_id }, invite), 403],
    [await world.post("/merge-members", { room_id, passes: [], removals: [] }, invite), 403],
    [await world.post("/create-room", {}, invite), 401],
  ] as const;
  const output = [...world.log];
  for (const [answer, status] of answers) {
    const text = await answer.text();
    assert.equal(answer.status, status, text);
    assert.match(text, status === 401 ? /an invite.*anonymous-signin/ : ROOM_ADVICE);
    output.push(text);
  }
  const frame = { type: "register", peer_id: "old", room_id, token: invite };
  const registration = decode(frame, legacyRegistrationSchema);
  assert(!registration.ok);
  assert.match(registration.reason, ROOM_ADVICE);
  assert.doesNotMatch([...output, registration.reason].join(), /sleap1\./);
});
