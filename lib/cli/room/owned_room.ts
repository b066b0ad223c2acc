/** Resolves the room that a command refers to, with member or owner credentials. */

import { UsageError } from "../../base/usage_error.ts";
import { legacyRoomAccess } from "../../legacy/room.ts";
import { RoomOwner } from "../../remote/room/room_owner.ts";
import type { RoomKey } from "../../protocol/member/room_key.ts";
import { installationFolder, loadConfig, type RoomAccess } from "../../settings/config.ts";
import { loadIdentity } from "../../settings/credentials.ts";
import {
  LegacyRoomWithoutSecret,
  NoCurrentRoom,
  roomAccessOf,
} from "../../settings/room_access.ts";
import { SavedRooms } from "../../settings/saved_rooms.ts";
import { type RoomFlags, roomLayer } from "../option/room_option.ts";
import type { Io } from "../terminal/io.ts";

interface AccessOptions {
  /** False if the command only talks to the server. A legacy room then needs no `--legacy`. */
  readonly usesSecret?: boolean;
}

/**
 * The room in the settings, or else the current saved one.
 *
 * @throws {UsageError} If several rooms are saved and none is selected.
 * @throws {ConfigError} If there is no room, or its settings are incomplete.
 */
export async function roomAccess(
  flags: RoomFlags,
  io: Io,
  { usesSecret = true }: AccessOptions = {},
): Promise<RoomAccess> {
  const config = await loadConfig(await roomLayer(flags, io), io.env, io.err);
  try {
    return roomAccessOf(config);
  } catch (error) {
    if (error instanceof LegacyRoomWithoutSecret && !usesSecret) return legacyRoomAccess(config);
    // Scripts know this case by the error code `mistake`.
    throw error instanceof NoCurrentRoom ? new UsageError(error.message) : error;
  }
}

/**
 * Like {@linkcode roomAccess}, plus the machine key that proves that this computer was admitted.
 */
export async function memberAccess(
  flags: RoomFlags,
  io: Io,
  options: AccessOptions = {},
): Promise<RoomAccess & { readonly machine: RoomKey }> {
  const room = await roomAccess(flags, io, options);
  return { ...room, machine: await loadIdentity(installationFolder(io.env)) };
}

/**
 * Like {@linkcode roomAccess}, but with the owner's token.
 *
 * @throws {UsageError} If this computer does not have the owner key.
 */
export async function ownedRoomAccess(flags: RoomFlags, io: Io): Promise<RoomAccess> {
  const room = await roomAccess(flags, io);
  if (room.roomKey === undefined) return room;
  const own = new SavedRooms(installationFolder(io.env)).ownerKey(room.roomId);
  if (own !== undefined) return { ...room, token: own.token };
  throw new UsageError(
    `Only the owner of room ${room.roomId} can do this. Ask them, or use the computer that created the room.`,
  );
}

/** Returns the owner API for `room`, which backs up the member list in this installation. */
export function roomOwner(room: RoomAccess, io: Io): RoomOwner {
  return new RoomOwner(room, io.interruption(), installationFolder(io.env));
}
