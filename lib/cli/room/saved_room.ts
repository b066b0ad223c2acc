/** Opens and describes this user's saved rooms, and selects the current one. */

import type { RoomId } from "../../base/id.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { InviteRole } from "../../protocol/member/invite_role.ts";
import { decodeInvite } from "../../protocol/signal/invite.ts";
import { installationFolder, loadConfig } from "../../settings/config.ts";
import { roomSetting } from "../../settings/room_access.ts";
import { type SavedRoom, SavedRooms } from "../../settings/saved_rooms.ts";
import type { Io } from "../terminal/io.ts";

/** This user's saved rooms. */
export function savedRooms(io: Io): SavedRooms {
  return new SavedRooms(installationFolder(io.env));
}

/** Formats a room's name and ID for messages. */
export function roomLabel(id: RoomId, name: string | undefined): string {
  return name === undefined ? id : `${cleanText(name)} (${id})`;
}

/** A room in `--json` output. */
export interface RoomJson {
  readonly room_id: RoomId;
  readonly name: string | null;
  readonly server: string;
  readonly owner: boolean;
}

/** A room in the output of `room list --json`. */
export interface ListedRoomJson extends RoomJson {
  readonly current: boolean;
}

/** The output of `join --json`. */
export interface JoinedRoomJson extends RoomJson {
  readonly person: string;
  readonly role: InviteRole | "owner";
}

/** Returns a room's `--json` fields, without secrets. */
export function roomJson(
  { invite: { room_id, server }, name }: SavedRoom,
  rooms: SavedRooms,
): RoomJson {
  return { room_id, name: name ?? null, server, owner: rooms.ownerKey(room_id) !== undefined };
}

/** Makes a room the current one, and warns if a setting overrides that choice. */
export async function selectRoom(id: RoomId, io: Io): Promise<void> {
  await savedRooms(io).select(id);
  const setting = roomSetting(await loadConfig({}, io.env));
  if (setting === undefined) return;
  const invite = decodeInvite(setting.value);
  if ((invite.ok ? invite.value.room_id : setting.value) === id) return;
  io.err(
    cleanText(`Warning: ${setting.from} overrides the saved room. Remove it to use this one.`),
  );
}
