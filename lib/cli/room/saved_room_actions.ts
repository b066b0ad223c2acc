/** Lists, selects, leaves, deletes and restores saved rooms. */

import { Failure } from "../../base/failure.ts";
import { quote } from "../../base/text.ts";
import { UsageError } from "../../base/usage_error.ts";
import { deleteRoom } from "../../remote/room/room_api.ts";
import { installationFolder } from "../../settings/config.ts";
import type { SavedRoom, SavedRooms } from "../../settings/saved_rooms.ts";
import { readUpState, writeUpState } from "../../settings/up_state.ts";
import { count } from "../../text/amount.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { tableLines } from "../view/table.ts";
import type { RoomActionFlags } from "./action_flags.ts";
import { ownedRoomAccess, roomAccess, roomOwner } from "./owned_room.ts";
import { type ListedRoomJson, roomJson, roomLabel, savedRooms, selectRoom } from "./saved_room.ts";

/** `room list`. */
export function list({ json }: RoomActionFlags, io: Io): number {
  const saved = savedRooms(io);
  const currentId = saved.currentId();
  const rooms = saved.list()
    .map((room): ListedRoomJson => ({
      ...roomJson(room, saved),
      current: room.invite.room_id === currentId,
    }));
  if (json) io.out(jsonText({ rooms }));
  else if (rooms.length === 0) io.out("No saved rooms. Run `sleap-rtc join` or `sleap-rtc up`.");
  else {
    const lines = tableLines(rooms, [
      { head: "NAME", droppedAt: 0, cell: (room) => room.name ?? "-" },
      { head: "ID", droppedAt: 0, cell: (room) => room.room_id },
      { head: "ROLE", droppedAt: 1, cell: (room) => room.owner ? "owner" : "member" },
      { head: "SERVER", droppedAt: 2, cell: (room) => room.server },
      { head: "CURRENT", droppedAt: 0, cell: (room) => room.current ? "*" : "" },
    ], io);
    for (const line of lines) io.out(line);
  }
  return EXIT.ok;
}

/** `room use`. */
export async function use(flags: RoomActionFlags, io: Io): Promise<number> {
  const name = flags.names[0] ?? flags.roomId;
  if (name === undefined) throw new UsageError("Name the room to use. See `sleap-rtc room list`.");
  const rooms = savedRooms(io);
  const room = findRoom(name, rooms);
  const id = room.invite.room_id;
  await selectRoom(id, io);
  io.out(flags.json ? jsonText(roomJson(room, rooms)) : `Using ${roomLabel(id, room.name)}.`);
  return EXIT.ok;
}

/** `room leave`. */
export async function leave(flags: RoomActionFlags, io: Io): Promise<number> {
  const rooms = savedRooms(io);
  const room = findRoom(flags.names[0] ?? (await roomAccess(flags, io)).roomId, rooms);
  const id = room.invite.room_id;
  const label = roomLabel(id, room.name);
  if (readUpState(installationFolder(io.env))?.room_id === id) {
    throw new UsageError(
      `This computer hosts ${label} and cannot leave it. To end the room, run \`sleap-rtc room delete ${id}\` while \`sleap-rtc up\` is running.`,
    );
  }
  if (rooms.ownerKey(id) !== undefined) {
    const warning = `Leaving ${label} deletes its owner key, ${rooms.ownerKeyPath(id)}. ` +
      "Without a copy, nobody can invite or remove members.";
    await confirm(warning, flags, io);
  }
  await rooms.remove(id);
  return reportRemoval({ left: id }, `Left ${label}.`, flags, io);
}

/** `room delete`. */
export async function remove(flags: RoomActionFlags, io: Io): Promise<number> {
  const rooms = savedRooms(io);
  const [name] = flags.names;
  const roomId = name === undefined ? flags.roomId : findRoom(name, rooms).invite.room_id;
  const room = await ownedRoomAccess({ ...flags, roomId }, io);
  const id = room.roomId;
  const label = roomLabel(id, rooms.get(id)?.name);
  const home = installationFolder(io.env);
  const hosted = readUpState(home);
  await confirm(`Deleting ${label} permanently disconnects its workers and members.`, flags, io);
  try {
    await deleteRoom(room, io.interruption());
  } catch (error) {
    if (!(error instanceof Failure) || error.kind !== "room_refused") throw error;
    io.err(`If the room no longer exists, remove it here with \`sleap-rtc room leave ${id}\`.`);
    throw error;
  }
  if (hosted?.room_id === id) {
    const invites = { invite_token: undefined, user_invite_token: undefined };
    await writeUpState(home, { ...hosted, room_id: undefined, ...invites });
  }
  await rooms.remove(id);
  return reportRemoval({ deleted: id }, `Deleted ${label}.`, flags, io);
}

/** `room restore`. */
export async function restore(flags: RoomActionFlags, io: Io): Promise<number> {
  const rooms = savedRooms(io);
  const [name] = flags.names;
  const roomId = name === undefined ? flags.roomId : findRoom(name, rooms).invite.room_id;
  const room = await ownedRoomAccess({ ...flags, roomId }, io);
  const { roomId: id, server } = room;
  const saved = rooms.get(id);
  const { wasMissing, members } = await roomOwner(room, io).restore(saved?.name);
  const isMoved = flags.server !== undefined && saved?.invite.server !== server;
  if (isMoved) await rooms.move(id, server, room.authority);
  const invites = members.passes.length;
  const removals = members.removals.length;
  if (flags.json) {
    io.out(jsonText({ room_id: id, server, restored: wasMissing, invites, removals }));
    return EXIT.ok;
  }
  const label = roomLabel(id, saved?.name);
  const contents = `${count(invites, "invite")} and ${count(removals, "removal")}`;
  io.out(
    wasMissing
      ? `Restored ${label} on ${server} with ${contents}. The room does not expire.`
      : `${server} already has ${label}, now with ${contents}.`,
  );
  io.err(
    isMoved
      ? `Members and workers must run \`sleap-rtc join --server ${server}\` with the invite that they have.`
      : "Workers reconnect by themselves, and add the members that this computer did not know.",
  );
  return EXIT.ok;
}

function reportRemoval(info: object, sentence: string, { json }: RoomActionFlags, io: Io): number {
  const rooms = savedRooms(io);
  const current = rooms.currentId();
  if (json) io.out(jsonText({ ...info, current: current ?? null }));
  else {
    io.out(sentence);
    if (current !== undefined) io.out(`Using ${roomLabel(current, rooms.get(current)?.name)}.`);
  }
  return EXIT.ok;
}

function findRoom(text: string, rooms: SavedRooms): SavedRoom {
  const fold = (name: string): string => name.trim().normalize().toLowerCase();
  const id = rooms.ids().find((id) => id === fold(text));
  const matches = id === undefined
    ? rooms.list().filter(({ name }) => name !== undefined && fold(name) === fold(text))
    : [rooms.get(id) ?? []].flat();
  const [room] = matches;
  if (room === undefined) {
    throw new UsageError(`No saved room is called ${quote(text)}. See \`sleap-rtc room list\`.`);
  }
  if (matches.length === 1) return room;
  const ids = matches.map(({ invite }) => invite.room_id).join(", ");
  throw new UsageError(`Several saved rooms are called ${quote(text)}. Use an ID: ${ids}.`);
}

async function confirm(warning: string, { yes, json }: RoomActionFlags, io: Io): Promise<void> {
  if (yes) return;
  if (json || io.ask === undefined) throw new UsageError(`${warning} Add --yes to confirm.`);
  io.err(cleanText(warning));
  const answer = await io.ask("Continue? [y/N] ", { isSecret: false });
  if (!/^y(es)?$/i.test(answer)) throw new UsageError("Cancelled. Nothing was changed.");
}
