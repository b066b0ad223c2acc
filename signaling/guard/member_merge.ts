/** Decides what a member's copy of the member list may add to a restored room. */

import {
  type MemberList,
  mergeMembers,
  PASSES_MAX,
  signedMembers,
} from "../../lib/protocol/member/member_list.ts";
import type { Pass } from "../../lib/protocol/member/pass.ts";
import { isBarred } from "../../lib/protocol/member/place.ts";
import type { PublicKey } from "../../lib/protocol/name/identity.ts";
import type { StoredRoom } from "../store/store.ts";

type Room = Pick<StoredRoom, "room_id" | "token_key" | "created_at">;

/** `admitted`: the list has the sender's machine. `invited`: the sender has shown only a valid pass. */
export type Sender = "owner" | "admitted" | "invited";

/** Whether the invite is older than the server's record of the room, which may then lack its machines. */
export function predates(pass: Pass, room: Pick<Room, "created_at">): boolean {
  return pass.made_at < room.created_at;
}

/** Classifies the holder of `memberKey`. Returns `undefined` for a stranger or a removed member. */
export function classifySender(
  room: Room,
  list: MemberList,
  { memberKey, machineKey = "", shown }: {
    readonly memberKey: PublicKey;
    readonly machineKey: PublicKey | undefined;
    readonly shown: Pass | undefined;
  },
): Sender | undefined {
  if (memberKey === room.token_key) return "owner";
  const passes = shown === undefined ? [] : [{ pass: shown, machines: [] }];
  const own = [...list.passes, ...signedPart({ passes, removals: [] }, room, list).passes]
    .find(({ pass }) => pass.key === memberKey);
  if (own === undefined || isBarred(machineKey, own.pass, list)) return undefined;
  return own.machines.some(({ key }) => key === machineKey) ? "admitted" : "invited";
}

/**
 * The list with the passes and removals of `copy` that the room's key has signed. Machines are not signed,
 * so a member can add them only to an invite that predates the room. If the server has that invite, the
 * member must be admitted already, or an expired invite would admit itself.
 */
export function withCopy(
  room: Room,
  list: MemberList,
  { copy, sender }: { readonly copy: MemberList; readonly sender: Sender },
): MemberList {
  const signed = signedPart(copy, room, list);
  const known = new Set(list.passes.map(({ pass }) => pass.key));
  const passes = signed.passes.map(({ pass, machines }) => {
    const isTrusted = sender === "owner" ||
      (predates(pass, room) && (sender === "admitted" || !known.has(pass.key)));
    return { pass, machines: isTrusted ? machines : [] };
  });
  const old = passes.filter(({ pass }) => known.has(pass.key));
  // A copy never pushes a current invite out of a full list.
  const added = passes.filter(({ pass }) => !known.has(pass.key)).slice(0, PASSES_MAX - known.size);
  return mergeMembers(list, { passes: [...old, ...added], removals: signed.removals });
}

function signedPart(copy: MemberList, room: Room, checked: MemberList): MemberList {
  return signedMembers(copy, { id: room.room_id, key: room.token_key }, checked);
}
