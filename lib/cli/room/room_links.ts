/** Sets up links to a room's workers for commands that do not involve a job. */

import type { PresentMembers } from "../../protocol/member/computer.ts";
import { addLinkedClients } from "../../remote/room/linked_clients.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import type { RoomMembers } from "../../protocol/member/member_list.ts";
import { loadConfig, type RoomAccess } from "../../settings/config.ts";
import { type LinkFlags, withLinks } from "../setup/link_setting.ts";
import { rtcLayer } from "../option/rtc_option.ts";
import type { Io } from "../terminal/io.ts";
import type { RoomActionFlags } from "./action_flags.ts";

/**
 * Runs `use` with the options for linking to workers. Drops the permission to run programs first.
 */
export async function withRoomLinks<T>(
  room: RoomAccess,
  flags: LinkFlags,
  io: Io,
  use: (options: LinkedOptions) => Promise<T>,
): Promise<T> {
  const config = await loadConfig(rtcLayer(flags.rtc), io.env);
  return await withLinks(room, config, flags, io, use);
}

/** Completes the server's list of connected peers with the clients that only the workers know of. */
export async function findPresentMembers(
  members: RoomMembers,
  room: RoomAccess,
  flags: RoomActionFlags,
  io: Io,
): Promise<PresentMembers> {
  if (!members.present.some(({ role }) => role === "worker")) return members;
  return await withRoomLinks(room, flags, io, (options) => addLinkedClients(members, options));
}
