/** Tests how the server's member list admits machines. */

import { equal } from "node:assert/strict";
import { encodeTerms } from "../../../lib/protocol/member/invite_role.ts";
import { signPass } from "../../../lib/protocol/member/pass.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { checkInvite, readMembers, withPass } from "../../../signaling/guard/member_list.ts";
import { roomOf } from "../../net/link/hello_self.ts";

Deno.test("registering an invite again does not reset its use count", () => {
  const roomKey = roomKeyOf("room");
  const { publicKey: key } = roomKeyOf("ann");
  const info = { room_id: roomOf("room12345"), name: "ann", key, uses: 1, expires_at: null };
  const pass = signPass({ ...info, made_at: 1 }, roomKey);
  const newcomer = (machine: string) => ({
    memberKey: key,
    machineKey: roomKeyOf(machine).publicKey,
    role: "worker" as const,
    atSeconds: 2,
  });
  const made = withPass(readMembers(""), pass, 2);
  const first = made && checkInvite(made, roomKey.publicKey, newcomer("one"));
  const again = first?.ok ? withPass(first.list, pass, 2) : undefined;
  equal(again && checkInvite(again, roomKey.publicKey, newcomer("one"))?.ok, true);
  equal(again && checkInvite(again, roomKey.publicKey, newcomer("two"))?.ok, false);
});

Deno.test("a user invite admits clients until it expires, and never a worker", () => {
  const roomKey = roomKeyOf("room");
  const { publicKey: key } = roomKeyOf("ann");
  const info = { room_id: roomOf("room12345"), name: "ann", key, uses: null, made_at: 1 };
  const expires_at = encodeTerms({ role: "user", expires_at: 100 });
  const passes = [{ pass: signPass({ ...info, expires_at }, roomKey), machines: [] }];
  const cases = [["client", 99, true], ["client", 100, false], ["worker", 99, false]] as const;
  for (const [role, atSeconds, isAdmitted] of cases) {
    const newcomer = { memberKey: key, machineKey: key, role, atSeconds };
    equal(checkInvite({ passes, removals: [] }, roomKey.publicKey, newcomer)?.ok, isAdmitted);
  }
});

Deno.test("a computer vouches for its second key after the invite has expired, but not as a worker", () => {
  const roomKey = roomKeyOf("room");
  const key = roomKeyOf("ann").publicKey;
  const computer = roomKeyOf("laptop").publicKey;
  const info = { room_id: roomOf("room12345"), name: "ann", key, uses: null, made_at: 1 };
  const pass = signPass({ ...info, expires_at: 100 }, roomKey);
  const list = { passes: [{ pass, machines: [{ key: computer, since: 2 }] }], removals: [] };
  const second = { memberKey: key, machineKey: key, sponsorKey: computer, atSeconds: 200 };
  equal(checkInvite(list, roomKey.publicKey, { ...second, role: "client" })?.ok, true);
  equal(checkInvite(list, roomKey.publicKey, { ...second, role: "worker" })?.ok, false);
});
