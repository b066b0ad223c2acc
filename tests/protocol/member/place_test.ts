/** Tests which machines keep which invites after a rotation, by this release or an earlier one. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { createHash } from "node:crypto";
import type { MemberList } from "../../../lib/protocol/member/member_list.ts";
import { type Pass, signPass } from "../../../lib/protocol/member/pass.ts";
import { admitsWithoutServer, isBarred } from "../../../lib/protocol/member/place.ts";
import {
  isPeerRevoked,
  isRevoked,
  removalsSchema,
  type RemovalTerms,
  rotationTerms,
  signRemoval,
} from "../../../lib/protocol/member/removal.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { peerIdOf } from "../../../lib/protocol/name/identity.ts";
import { roomOf } from "../../net/link/hello_self.ts";

const ROOM = roomKeyOf("the room's");
const room_id = roomOf("lab2room0001");
const keyOf = (name: string) => createHash("sha256").update(name).digest("base64url");
const passOf = (name: string, made_at = 100): Pass =>
  signPass({ room_id, name, key: keyOf(name), uses: null, expires_at: null, made_at }, ROOM);
const signed = (terms: readonly RemovalTerms[]) =>
  removalsSchema.parse(terms.map((each) => signRemoval({ room_id, ...each }, ROOM)));

const LAB = passOf("everyone");
const ANN = passOf("ann");
const UNUSED = passOf("unused");
const LAPTOP = keyOf("laptop");
const DESK = keyOf("desk");

Deno.test("a rotation keeps each machine on its own invites only", () => {
  const places = [
    { inviteKey: LAB.key, machineKey: LAPTOP },
    { inviteKey: ANN.key, machineKey: DESK },
  ];
  const removals = signed(rotationTerms(places, 200));
  const passes = [LAB, ANN, UNUSED, passOf("later", 201)];
  const expected = [
    [LAPTOP, [false, true, true, false]],
    [DESK, [true, false, true, false]],
    [keyOf("stranger"), [true, true, true, false]],
  ] as const;
  for (const [key, revoked] of expected) {
    deepEqual(passes.map((pass) => isRevoked(key, pass, removals)), revoked);
    const client_id = peerIdOf("peer", key);
    deepEqual(passes.map((pass) => isPeerRevoked({ client_id, pass }, removals)), revoked);
  }
  const forEarlierReleases = removals.filter(({ key }) => key === null);
  deepEqual(forEarlierReleases.map(({ at, staying }) => [at, staying]), [[200, [LAPTOP, DESK]]]);
});

Deno.test("a rotation of 200 invites and 1,000 places takes four removals, each valid alone", () => {
  const passes = Array.from(
    { length: 200 },
    (_, index) => ({ key: keyOf(`${index}`), made_at: 1 }),
  );
  const machines = Array.from({ length: 500 }, (_, index) => keyOf(`machine ${index}`));
  const passAt = (index: number) => passes[index % passes.length] ?? LAB;
  const places = machines.flatMap((machineKey, index) =>
    [index, index + 1].map((at) => ({ inviteKey: passAt(at).key, machineKey }))
  );
  const removals = signed(rotationTerms(places, 200));
  equal(removals.length, 4);
  for (const [index, key] of machines.entries()) {
    const revoked = [0, 1, 2].map((offset) => isRevoked(key, passAt(index + offset), removals));
    deepEqual(revoked, [false, false, true]);
  }
});

/** Version 0.6.0 rotated at 200, and then let the laptop join as Ann. */
function rotatedEarlier(deskSince: number): MemberList {
  return {
    passes: [
      { pass: LAB, machines: [{ key: LAPTOP, since: 150 }] },
      { pass: ANN, machines: [{ key: DESK, since: deskSince }, { key: LAPTOP, since: 201 }] },
      { pass: UNUSED, machines: [] },
    ],
    removals: signed([{ key: null, at: 200, staying: [LAPTOP, DESK] }]),
  };
}

Deno.test("an earlier release's rotation bars the machines that came from other invites", () => {
  // At 230, the desk joined before the rotation, on a server whose clock is ahead.
  for (const list of [rotatedEarlier(150), rotatedEarlier(230)]) {
    ok(!isBarred(LAPTOP, LAB, list));
    ok(!isBarred(DESK, ANN, list));
    for (const pass of [ANN, UNUSED]) {
      ok(isBarred(LAPTOP, pass, list));
      ok(!admitsWithoutServer(LAPTOP, pass, list, 300));
    }
    ok(admitsWithoutServer(LAPTOP, LAB, list, 300));
  }
});
