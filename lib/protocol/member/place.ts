/** Decides from a member list which machines may use which invites. */

import type { PublicKey } from "../name/identity.ts";
import { termsOf } from "./invite_role.ts";
import type { MemberList } from "./member_list.ts";
import type { Pass } from "./pass.ts";
import { isRevoked, type RevocablePass, unsealedSince } from "./removal.ts";

/** Whether the machine is barred from `pass`. The owner's invite has no pass, and bars nobody. */
export function isBarred(
  machineKey: PublicKey,
  pass: RevocablePass | undefined,
  list: MemberList,
): boolean {
  if (pass === undefined) return false;
  return isRevoked(machineKey, pass, list.removals) || cameAfterRotation(machineKey, pass, list);
}

/**
 * Whether the machine had only other invites when an earlier release closed `pass`. The removal
 * exempts such a machine, so only the times of joining tell. Its first invite always counts, because
 * the server's clock may be ahead of the owner's.
 */
export function cameAfterRotation(
  machineKey: PublicKey,
  pass: RevocablePass,
  { passes, removals }: MemberList,
): boolean {
  const closedAt = unsealedSince(pass, removals);
  if (closedAt === undefined) return false;
  const joins = passes.flatMap((invite) =>
    invite.machines.filter(({ key }) => key === machineKey)
      .map(({ since }) => ({ inviteKey: invite.pass.key, since }))
  );
  const joinedAt = joins.find(({ inviteKey }) => inviteKey === pass.key)?.since ?? Infinity;
  return joinedAt > closedAt && joins.some(({ since }) => since < joinedAt);
}

/**
 * Whether a peer may accept a machine that the server has not introduced. Only the server counts an
 * invite's computers, so a limited or expired invite works only on those that it is known to have
 * admitted.
 */
export function admitsWithoutServer(
  machineKey: PublicKey,
  pass: Pass,
  list: MemberList,
  nowSeconds: number,
): boolean {
  if (cameAfterRotation(machineKey, pass, list)) return false;
  if (pass.uses === null && (termsOf(pass).expires_at ?? Infinity) > nowSeconds) return true;
  return list.passes.some((known) =>
    known.pass.key === pass.key && known.machines.some(({ key }) => key === machineKey)
  );
}

/**
 * The time for a new removal. It covers every invite of `list`, even one from the same second or
 * from a computer whose clock is ahead.
 */
export function removalTime({ passes }: MemberList, nowSeconds: number): number {
  return Math.max(nowSeconds, ...passes.map(({ pass }) => pass.made_at));
}

/** The time for a new invite, which no removal of `list` covers. */
export function inviteTime({ removals }: MemberList, nowSeconds: number): number {
  return Math.max(nowSeconds, ...removals.map(({ at }) => at + 1));
}
