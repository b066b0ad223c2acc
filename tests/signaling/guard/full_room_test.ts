/** Tests what people are told if the store has no space for another member of a room. */

import { partialDeepStrictEqual, rejects } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant } from "../../../lib/base/time.ts";
import { signPass } from "../../../lib/protocol/member/pass.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { toServerSchema } from "../../../lib/protocol/signal/signal_message.ts";
import { admit } from "../../../signaling/guard/admission.ts";
import { AuthThrottle } from "../../../signaling/guard/auth_throttle.ts";
import { orServerBusy } from "../../../signaling/guard/authority.ts";
import { SIGNALING_LIMITS } from "../../../signaling/guard/limits.ts";
import { writeMembers } from "../../../signaling/guard/member_list.ts";
import { MemoryStore } from "../../../signaling/store/memory.ts";
import { MembersFull } from "../../../signaling/store/store.ts";
import { roomOf } from "../../net/link/hello_self.ts";
import { PeerKey, registration } from "../lab_peer.ts";

class FullStore extends MemoryStore {
  override replaceMembers(): Promise<boolean> {
    return Promise.reject(new MembersFull(undefined));
  }
}

Deno.test("a full list of members refuses a computer and an invite, without advice to retry", async () => {
  const room_id = roomOf("room12345");
  const token = "i".repeat(26);
  const roomKey = roomKeyOf("t".repeat(26));
  const terms = { room_id, made_at: 1, name: "ann", uses: null, expires_at: null };
  const pass = signPass({ ...terms, key: roomKeyOf(token).publicKey }, roomKey);
  const store = new FullStore();
  await store.createRoom({
    room_id,
    name: "lab",
    owner: "somebody",
    token_key: roomKey.publicKey,
    max_workers: 10,
    created_at: 1,
    members: writeMembers({ passes: [{ pass, machines: [] }], removals: [] }),
    expires_at: null,
  }, 1);
  const said = toServerSchema.parse(registration(new PeerKey("ann"), { room_id, token }, "nonce"));
  if (said.type !== "register") throw new Error("Expected a registration");
  const admission = await admit(said, "nonce", "192.0.2.1", {
    store,
    identity: { verify: () => Promise.reject(new Error("Nobody signs in")) },
    log: SILENT_LOG,
    clock: { now: () => instant(0), wallMs: () => 3_000 },
    authThrottle: new AuthThrottle(SIGNALING_LIMITS),
  });
  const reason =
    "The room's list of invites and computers is full; its owner must create a new room";
  partialDeepStrictEqual(admission, { code: "ROOM_REFUSED", reason });
  await rejects(orServerBusy(store.replaceMembers()), { status: 400, message: reason });
});
