/** Tests a registration that races with the member's removal. */

import { equal, match } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant } from "../../../lib/base/time.ts";
import { signPass } from "../../../lib/protocol/member/pass.ts";
import { signRemoval } from "../../../lib/protocol/member/removal.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { toServerSchema } from "../../../lib/protocol/signal/signal_message.ts";
import { admit } from "../../../signaling/guard/admission.ts";
import { AuthThrottle } from "../../../signaling/guard/auth_throttle.ts";
import { SIGNALING_LIMITS } from "../../../signaling/guard/limits.ts";
import { withPass, withRemoval, writeMembers } from "../../../signaling/guard/member_list.ts";
import { MemoryStore } from "../../../signaling/store/memory.ts";
import { roomOf } from "../../net/link/hello_self.ts";
import { PeerKey, registration } from "../lab_peer.ts";

const ROOM = { room_id: roomOf("room12345"), token: "i".repeat(26) };

Deno.test("a member who is removed while their sign-in is verified is refused", async () => {
  const roomKey = roomKeyOf("t".repeat(26));
  const { publicKey: key } = roomKeyOf(ROOM.token);
  const about = { room_id: ROOM.room_id, made_at: 1 };
  const pass = signPass({ ...about, name: "ann", key, uses: null, expires_at: null }, roomKey);
  const removal = signRemoval({ room_id: ROOM.room_id, key, at: 2, staying: [] }, roomKey);
  const before = withPass({ passes: [], removals: [] }, pass, 1);
  const after = before && withRemoval(before, removal);
  if (before === undefined || after === undefined) throw new Error("Expected room for both");
  const store = new MemoryStore();
  const room = {
    room_id: ROOM.room_id,
    name: "lab",
    owner: "somebody",
    token_key: roomKey.publicKey,
    max_workers: 10,
    created_at: 1,
    members: writeMembers(before),
    expires_at: null,
  };
  await store.createRoom(room, 1);
  const said = toServerSchema.parse({
    ...registration(new PeerKey("ann"), ROOM, "nonce"),
    id_token: "of.ann",
  });
  if (said.type !== "register") throw new Error("Expected a registration");
  const verify = async () => {
    const { members } = await store.findRoom(ROOM.room_id, 1) ?? { members: "" };
    equal(await store.replaceMembers(ROOM.room_id, writeMembers(after), members), true);
    return { ok: true, subject: "ann", username: "ann" } as const;
  };
  const admission = await admit(said, "nonce", "192.0.2.1", {
    store,
    identity: { verify },
    log: SILENT_LOG,
    clock: { now: () => instant(0), wallMs: () => 3_000 },
    authThrottle: new AuthThrottle(SIGNALING_LIMITS),
  });
  match(admission.ok ? "let in" : admission.reason, /was revoked/);
});
