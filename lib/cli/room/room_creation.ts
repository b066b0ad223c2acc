/** Creates a room that this computer owns, and its first invite. */

import type { Invite } from "../../protocol/signal/invite.ts";
import { createRoom } from "../../remote/room/room_api.ts";
import { FOR_EVERYONE } from "../../remote/room/room_owner.ts";
import { newRoomSecret } from "../../settings/credentials.ts";
import type { Io } from "../terminal/io.ts";
import { roomOwner } from "./owned_room.ts";
import { savedRooms, selectRoom } from "./saved_room.ts";

export interface NewRoom {
  /** The owner key itself if that could not be saved, because the room would otherwise be lost. */
  readonly invite: Invite;
  /** In seconds since 1970. Null means never. */
  readonly expiresAt: number | null;
  readonly saving:
    | { readonly ok: true; readonly ownerKeyPath: string }
    | { readonly ok: false; readonly error: unknown };
}

/**
 * Creates a room, saves its owner key, and makes it the current room.
 *
 * @throws {Failure} If the server does not answer, or refuses.
 */
export async function createOwnedRoom(
  server: string,
  wanted: Parameters<typeof createRoom>[1],
  io: Io,
): Promise<NewRoom> {
  const { name, authority } = wanted;
  const signal = io.interruption();
  const { roomId, token, expiresAt } = await createRoom(server, { ...wanted, signal });
  const secret = newRoomSecret();
  const ownerKey = { server, room_id: roomId, token, secret };
  const rooms = savedRooms(io);
  try {
    await rooms.save({ invite: ownerKey, name: name?.trim(), authority });
    await selectRoom(roomId, io);
  } catch (error) {
    return { invite: ownerKey, expiresAt, saving: { ok: false, error } };
  }
  const access = { server, roomId, token, secret, ...(authority && { authority }) };
  const invite = await roomOwner(access, io).invite(FOR_EVERYONE);
  return { invite, expiresAt, saving: { ok: true, ownerKeyPath: rooms.ownerKeyPath(roomId) } };
}
