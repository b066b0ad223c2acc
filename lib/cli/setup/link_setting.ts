/**
 * Prepares this process for links to workers, then drops the permissions that it no longer needs.
 */

import { loadNativeCode } from "../../net/link/webrtc/backend.ts";
import { dropPermissions, logPermissions } from "../../os/permissions.ts";
import { enableWakeLock } from "../../os/wake_lock.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import { type Config, installationFolder, type RoomAccess } from "../../settings/config.ts";
import { loadIdentity } from "../../settings/credentials.ts";
import type { ClientFlags } from "../option/client_option.ts";
import { openLog } from "../option/log_option.ts";
import type { Io } from "../terminal/io.ts";

/** How a command links to workers. */
export interface LinkFlags extends ClientFlags {
  /** If false, no native code is loaded. */
  readonly willLink?: boolean;
  /** Set if the command still has to run a program, and will drop the permissions itself. */
  readonly keepsRights?: boolean;
}

/**
 * Runs `work` with the options for linking to a room's workers. Loads any native code that they
 * need, then drops the permissions to load native code and run programs, because workers and the
 * server send untrusted input.
 */
export async function withLinks<T>(
  room: RoomAccess,
  config: Config,
  flags: LinkFlags,
  io: Io,
  work: (options: LinkedOptions) => Promise<T>,
): Promise<T> {
  const rtc = config.get("rtc")?.value ?? "auto";
  const iceServers = config.get("ice_servers")?.value ?? [];
  const identity = await loadIdentity(installationFolder(io.env));
  using log = await openLog(flags, io, "warning");
  if (flags.willLink !== false) {
    await loadNativeCode(rtc);
    await enableWakeLock(log);
  }
  if (!flags.keepsRights) await dropPermissions();
  await logPermissions(log);
  return await work({ room, identity, rtc, iceServers, log, signal: io.interruption() });
}
