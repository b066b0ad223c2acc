/** Loads what job commands need: the settings, identity, job records and log. */

import type { RoomOptions } from "../../client/connection/job_context.ts";
import { jobsFolderIn } from "../../settings/setting.ts";
import {
  type Config,
  installationFolder,
  loadConfig,
  roomAccessOf,
} from "../../settings/config.ts";
import { roomLayer } from "../option/room_option.ts";
import { rtcLayer } from "../option/rtc_option.ts";
import { type LinkFlags, withLinks } from "../setup/link_setting.ts";
import type { Io } from "../terminal/io.ts";

/**
 * Runs `work` with this installation's room options.
 *
 * @throws {ConfigError} If no room is configured.
 */
export async function withJobs<T>(
  flags: LinkFlags,
  io: Io,
  work: (options: RoomOptions, config: Config) => Promise<T>,
): Promise<T> {
  const layer = { ...await roomLayer(flags, io), ...rtcLayer(flags.rtc) };
  const config = await loadConfig(layer, io.env, io.err);
  return await withLinks(roomAccessOf(config), config, flags, io, (options) => {
    return work({ ...options, jobsFolder: jobsFolderIn(installationFolder(io.env)) }, config);
  });
}
