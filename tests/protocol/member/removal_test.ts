/** Tests the signatures of passes and removals, and which machines a removal revokes. */

import { equal } from "node:assert/strict";
import {
  isPassOf,
  memberNameSchema,
  type Pass,
  signPass,
} from "../../../lib/protocol/member/pass.ts";
import {
  isRemovalOf,
  isRevoked,
  type Removal,
  signRemoval,
} from "../../../lib/protocol/member/removal.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { roomOf } from "../../net/link/hello_self.ts";

const ROOM = roomKeyOf("the room's");
const ANN = roomKeyOf("ann's").publicKey;
const LAPTOP = roomKeyOf("a laptop's").publicKey;
const room_id = roomOf("lab2room0001");
const PASS = signPass(
  { room_id, name: "ann", key: ANN, uses: 2, expires_at: null, made_at: 100 },
  ROOM,
);
const REMOVAL = signRemoval({ room_id, key: ANN, at: 200, staying: [LAPTOP] }, ROOM);

Deno.test("a pass or removal is valid only exactly as the room's key signed it", () => {
  equal(isPassOf(ROOM.publicKey, PASS), true);
  equal(isRemovalOf(ROOM.publicKey, REMOVAL), true);
  const passes: Partial<Pass>[] = [
    { name: "bob" },
    { uses: null },
    { expires_at: 9 },
    { made_at: 300 },
    { key: LAPTOP },
    { room_id: roomOf("lab2room0002") },
  ];
  for (const change of passes) equal(isPassOf(ROOM.publicKey, { ...PASS, ...change }), false);
  const removals: Partial<Removal>[] = [{ key: null }, { at: 0 }, { staying: [] }];
  for (const change of removals) {
    equal(isRemovalOf(ROOM.publicKey, { ...REMOVAL, ...change }), false);
  }
  equal(isPassOf(ANN, signPass(PASS, roomKeyOf("ann's"))), true, "by a key that nobody trusts");
});

const of = (info: Partial<Removal>): Removal => ({ ...REMOVAL, staying: [], ...info });
const cases: [string, Pass | undefined, readonly Removal[], boolean][] = [
  ["with no removals", PASS, [], false],
  ["by its invite", PASS, [of({})], true],
  ["by all invites", PASS, [of({ key: null })], true],
  ["by an earlier removal", PASS, [of({ at: 99 }), of({ at: 99, key: null })], false],
  ["by the removal of another invite", PASS, [of({ key: ROOM.publicKey })], false],
  ["by all invites, but it stays", PASS, [of({ key: null, staying: [LAPTOP] })], false],
  ["by one of two", PASS, [of({ key: null, staying: [LAPTOP] }), of({})], true],
  ["by all invites, if it uses the room's own key", undefined, [of({ key: null })], false],
  [
    "by a later removal of one invite",
    PASS,
    [of({ staying: [LAPTOP] }), of({ staying: [ANN] })],
    true,
  ],
];
for (const [what, pass, removals, wanted] of cases) {
  Deno.test(`whether a machine is revoked ${what}`, () =>
    equal(isRevoked(LAPTOP, pass, removals), wanted));
}

Deno.test("a member's name must be safe to print and sign", () => {
  for (const name of ["ann", "Ann O. Nymous", "東京", "José", "ann@lab.org", "3rd floor"]) {
    equal(memberNameSchema.safeParse(name).success, true, name);
  }
  for (const name of ["", " ann", "ann\nroot", "\u001b[2J", "-x", "x".repeat(41), "a\u202eb"]) {
    equal(memberNameSchema.safeParse(name).success, false, JSON.stringify(name));
  }
});
