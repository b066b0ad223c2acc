/** Gives a command its `Room`. Help and usage errors do not wait for the client code to load. */

import type { PlanSettings } from "../../api/plan_settings.ts";
import type { Room } from "../../api/room.ts";
import type { Config } from "../../settings/config.ts";
import type { LinkFlags } from "../setup/link_setting.ts";
import type { Io } from "../terminal/io.ts";

/** Runs `work` with a `Room` that connects on first use. */
export async function withRoom<T>(
  flags: LinkFlags,
  io: Io,
  work: (room: Room, config: Config) => Promise<T>,
  settings?: PlanSettings,
): Promise<T> {
  const { withJobs } = await import("./job_setup.ts");
  return await withJobs(flags, io, async (options, config) => {
    const api = await import("../../api/room.ts");
    await using room = new api.Room(options, settings);
    return await work(room, config);
  });
}
