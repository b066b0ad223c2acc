/** Sets up links to a room's workers for commands that do not involve a job. */

import type { PresentMembers } from "../../protocol/member/computer.ts";
import { addLinkedClients } from "../../remote/room/linked_clients.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import type { RoomMembers } from "../../protocol/member/member_list.ts";
import { installationFolder, loadConfig, type RoomAccess } from "../../settings/config.ts";
import { loadIdentity } from "../../settings/credentials.ts";
import { linkSettings } from "../setup/link_setting.ts";
import { openLog } from "../option/log_option.ts";
import { rtcLayer } from "../option/rtc_option.ts";
import type { Io } from "../terminal/io.ts";
import type { RoomActionFlags } from "./action_flags.ts";

/**
 * Runs `use` with the options for linking to workers. Drops the permission to run programs first.
 */
export async function withRoomLinks<T>(
  room: RoomAccess,
  flags: Pick<RoomActionFlags, "rtc" | "verbose" | "logLevel">,
  io: Io,
  use: (options: LinkedOptions) => Promise<T>,
): Promise<T> {
  const config = await loadConfig(rtcLayer(flags.rtc), io.env);
  const { log, stop } = await openLog(flags, io, "warning");
  try {
    return await use({
      room,
      identity: await loadIdentity(installationFolder(io.env)),
      ...await linkSettings(config, log),
      log,
      signal: io.interruption(),
    });
  } finally {
    stop();
  }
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
