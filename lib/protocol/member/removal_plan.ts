/**
 * Plans the removals for `room kick` and `room rotate`. The invariants are in
 * docs/dev/security.md#removals.
 */

import { Failure } from "../../base/failure.ts";
import type { PublicKey } from "../name/identity.ts";
import { type Computer, computerLabel, computersIn, type MemberRoster } from "./computer.ts";
import { termsOf } from "./invite_role.ts";
import { findMember } from "./member_name.ts";
import { MACHINES_MAX, type Pass } from "./pass.ts";
import { EVERYONE } from "./person.ts";
import { isBarred, removalTime } from "./place.ts";
import {
  banOf,
  isClosed,
  type KeptPlace,
  REMOVALS_MAX,
  type RemovalTerms,
  rotationTerms,
} from "./removal.ts";

/** All that removing some members does. */
export interface KickPlan {
  readonly terms: readonly RemovalTerms[];
  /** The computers that lose their access. */
  readonly removed: readonly Computer[];
  /** The computers that lose an invite, but have the owner key or a personal invite. */
  readonly spared: readonly Computer[];
  /** The invites that end for all their computers. */
  readonly revoked: readonly Pass[];
  /** The other invites that a removed computer has used, which would admit it with a new key. */
  readonly closed: readonly Pass[];
  /** The shared invites that no removed computer has used, and that still admit new computers. */
  readonly open: readonly Pass[];
}

/** All that a rotation does. */
export interface RotationPlan {
  readonly terms: readonly RemovalTerms[];
  /** The computers that keep an invite. */
  readonly staying: readonly Computer[];
}

/**
 * Plans the removal of the people and computers that `names` name.
 *
 * @throws {Failure} If a name is unknown or an owner's computer, or the room cannot hold the removals.
 * @throws {UsageError} If a name is ambiguous.
 */
export function planKick(
  names: readonly string[],
  roster: MemberRoster,
  nowSeconds: number,
): KickPlan {
  const computers = computersIn(roster);
  const members = names.map((name) => findMember(name, roster, computers));
  const named = members.flatMap((member) => member.kind === "computer" ? [member.computer] : []);
  const owner = named.find(({ isOwner }) => isOwner);
  if (owner !== undefined) {
    throw new Failure(
      "room_refused",
      `Cannot remove ${computerLabel(owner)} because it has the owner key and could rejoin. ` +
        "Create a new room instead.",
    );
  }
  const revoked = new Set(members.flatMap((one) => one.kind === "person" ? one.invites : []));
  const hit = computers.filter((one) =>
    named.includes(one) || one.invites.some((pass) => revoked.has(pass))
  );
  const removed = hit.filter((one) => named.includes(one) || losesAll(one, revoked));
  const removedKeys = new Set(removed.flatMap(({ keys }) => keys));
  const used = roster.passes.filter(({ pass, machines }) =>
    !isClosed(pass, roster.removals) && machines.some(({ key }) => removedKeys.has(key))
  ).map(({ pass }) => pass);
  const closed = new Set([...named.flatMap(({ invites }) => invites), ...used]).difference(revoked);
  // A person's invites end last, so an interrupted command can name that person again.
  const ended = [...closed, ...revoked];
  const kept = placesOf(computers, roster).filter(({ machineKey }) => !removedKeys.has(machineKey));
  const at = removalTime(roster, nowSeconds);
  const terms = ended.map((pass) => {
    const staying = closed.has(pass) ? kept.filter(({ inviteKey }) => inviteKey === pass.key) : [];
    // A ban goes into a computer's last removal, so an interrupted command can name it again.
    const banned = removed.filter(({ invites }) =>
      ended.findLast((other) => invites.includes(other)) === pass
    );
    const bans = banned.flatMap(({ keys }) => keys.map(banOf));
    return {
      key: pass.key,
      at,
      staying: [...staying.map(({ machineKey }) => machineKey), ...bans],
    };
  });
  requireSpace(terms, roster);
  const open = roster.passes.filter(({ pass, machines }) =>
    pass.name === EVERYONE && !ended.includes(pass) && !isClosed(pass, roster.removals) &&
    machines.length < (pass.uses ?? MACHINES_MAX) &&
    (termsOf(pass).expires_at ?? Infinity) > nowSeconds
  );
  return {
    terms,
    removed,
    spared: hit.filter((one) => !removed.includes(one)),
    revoked: [...revoked],
    closed: [...closed],
    open: open.map(({ pass }) => pass),
  };
}

/**
 * Plans a rotation, in which each computer keeps the invites that it has.
 *
 * @throws {Failure} If the room cannot hold the removals.
 */
export function planRotation(roster: MemberRoster, nowSeconds: number): RotationPlan {
  const computers = computersIn(roster);
  const terms = rotationTerms(placesOf(computers, roster), removalTime(roster, nowSeconds));
  requireSpace(terms, roster);
  return { terms, staying: computers.filter(({ invites }) => invites.length > 0) };
}

/** `everyone` is no person, so revoking that invite spares those who have moved on to their own. */
function losesAll({ isOwner, invites }: Computer, revoked: ReadonlySet<Pass>): boolean {
  return !isOwner && (invites.every((pass) => revoked.has(pass)) ||
    invites.some((pass) => revoked.has(pass) && pass.name !== EVERYONE));
}

/** Returns the places of the computers' keys, and of the second keys that only a connection shows. */
function placesOf(computers: readonly Computer[], roster: MemberRoster): KeptPlace[] {
  const known = new Set<PublicKey>([
    ...roster.passes.flatMap(({ machines }) => machines.map(({ key }) => key)),
    ...roster.contacts.flatMap(({ key, sponsor }) => sponsor === undefined ? [] : [key]),
  ]);
  const unrecorded = roster.passes.flatMap(({ pass }) => {
    const keys = roster.present.flatMap(({ member_key, machine_key }) =>
      member_key === pass.key ? machine_key ?? [] : []
    );
    return [...new Set(keys).difference(known)].map((machineKey) => ({ pass, machineKey }));
  });
  const recorded = computers.flatMap(({ keys, invites }) =>
    keys.flatMap((machineKey) => invites.map((pass) => ({ pass, machineKey })))
  );
  return [...recorded, ...unrecorded]
    .filter(({ pass, machineKey }) => !isBarred(machineKey, pass, roster))
    .map(({ pass, machineKey }) => ({ inviteKey: pass.key, machineKey }));
}

function requireSpace(terms: readonly RemovalTerms[], { removals }: MemberRoster): void {
  const excess = removals.length + terms.length > REMOVALS_MAX
    ? `${REMOVALS_MAX} removals`
    : terms.some(({ staying }) => staying.length > MACHINES_MAX)
    ? `${MACHINES_MAX} computers in one removal`
    : undefined;
  if (excess === undefined) return;
  const text = `Nothing was changed, because a room allows only ${excess}. Create a new room.`;
  throw new Failure("room_refused", text);
}
