/** Loads what job commands need: the settings, identity, job records and log. */

import type { RoomOptions } from "../../client/connection/job_context.ts";
import { jobsFolderIn } from "../../settings/setting.ts";
import {
  type Config,
  installationFolder,
  loadConfig,
  roomAccessOf,
} from "../../settings/config.ts";
import { loadIdentity } from "../../settings/credentials.ts";
import { openLog } from "../option/log_option.ts";
import { type RoomFlags, roomLayer } from "../option/room_option.ts";
import { rtcLayer } from "../option/rtc_option.ts";
import { linkSettings } from "../setup/link_setting.ts";
import type { Io } from "../terminal/io.ts";

/** The flags that job commands share. */
export interface JobSessionFlags extends RoomFlags {
  readonly rtc: Parameters<typeof rtcLayer>[0];
  /** Whether the command may still need to run a program. See {@linkcode linkSettings}. */
  readonly keepsRights?: boolean;
  readonly verbose: boolean;
  readonly logLevel: Parameters<typeof openLog>[0]["logLevel"];
}

/**
 * Runs `work` with this installation's room options.
 *
 * @throws {ConfigError} If no room is configured.
 */
export async function withJobs<T>(
  flags: JobSessionFlags,
  io: Io,
  work: (options: RoomOptions, config: Config) => Promise<T>,
): Promise<T> {
  const layer = { ...await roomLayer(flags, io), ...rtcLayer(flags.rtc) };
  const config = await loadConfig(layer, io.env, io.err);
  const room = roomAccessOf(config);
  const home = installationFolder(io.env);
  const identity = await loadIdentity(home);
  const { log, stop } = await openLog(flags, io, "warning");
  try {
    return await work({
      room,
      identity,
      ...await linkSettings(config, log, flags),
      jobsFolder: jobsFolderIn(home),
      log,
      signal: io.interruption(),
    }, config);
  } finally {
    stop();
  }
}
