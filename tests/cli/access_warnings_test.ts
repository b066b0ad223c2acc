/** Tests the warnings about what an earlier release's removals have left. */

import { deepEqual, match } from "node:assert/strict";
import { createHash } from "node:crypto";
import { accessWarnings } from "../../lib/cli/room/access_warnings.ts";
import { computerId, computersIn, type MemberRoster } from "../../lib/protocol/member/computer.ts";
import type { RemovalTerms } from "../../lib/protocol/member/removal.ts";
import { planKick } from "../../lib/protocol/member/removal_plan.ts";
import { roomOf } from "../net/link/hello_self.ts";

const keyOf = (name: string) => createHash("sha256").update(name).digest("base64url");
const SIGNED = { room_id: roomOf("lab2room0001"), signature: "" };
const LAPTOP = keyOf("laptop");

/** The laptop has joined with the shared invite at 10, and with Ann's at 30. */
function roomAfter(terms: readonly RemovalTerms[]): MemberRoster {
  const invite = (name: string, since: number) => ({
    pass: { ...SIGNED, name, key: keyOf(name), uses: null, expires_at: null, made_at: 1 },
    machines: [{ key: LAPTOP, since }],
  });
  const removals = terms.map((each) => ({ ...SIGNED, ...each }));
  return {
    passes: [invite("everyone", 10), invite("ann", 30)],
    removals,
    present: [],
    contacts: [],
  };
}

function warningsAfter(terms: readonly RemovalTerms[]): string[] {
  const room = roomAfter(terms);
  return accessWarnings(room, computersIn(room));
}

Deno.test("an earlier release's rotation and removal each leave a warning", () => {
  const id = computerId(LAPTOP).slice(0, 8);
  const rotation = { key: null, at: 20, staying: [LAPTOP] };
  match(warningsAfter([rotation]).join(), new RegExp(`${id} joined with the invite for ann after`));
  const kick = { key: keyOf("ann"), at: 40, staying: [] };
  match(warningsAfter([kick]).join(), new RegExp(`removed as ann.*room kick ${id}`));
  deepEqual(warningsAfter([{ ...rotation, at: 40 }]), []);
});

Deno.test("this release's removals leave no warning", () => {
  for (const name of ["ann", "everyone", computerId(LAPTOP)]) {
    deepEqual(warningsAfter(planKick([name], roomAfter([]), 40).terms), []);
  }
});
