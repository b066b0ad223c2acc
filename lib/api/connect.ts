/** Implements `connect`, the entry point of the public API. */

import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { installationFolder, loadConfig, roomAccessOf } from "../settings/config.ts";
import { loadIdentity } from "../settings/credentials.ts";
import { jobsFolderIn } from "../settings/setting.ts";
import type { ConnectOptions, PublicRoom } from "./contract.ts";
import { readPlanSettings } from "./plan_settings.ts";
import { Room } from "./room.ts";

/**
 * Connects to a room. It uses the settings, identity and job records of `sleap-rtc` on this
 * computer, so each sees the other's jobs.
 *
 * @throws {ConfigError} If no room is configured, or a setting is invalid.
 * @throws {Failure} If the room refuses or is unreachable.
 */
export async function connect(
  { invite, signal, onNote }: ConnectOptions = {},
): Promise<PublicRoom> {
  // A listener such as `console.log` would also print a note's kind.
  const tell = (note: string) => onNote?.(note);
  const env = (name: string) => Deno.env.get(name);
  const given = invite === undefined
    ? {}
    : { invite: { value: invite, from: "the invite option" } };
  const config = await loadConfig(given, env, tell);
  const room = roomAccessOf(config);
  const home = installationFolder(env);
  const log: Log = {
    write(level, message) {
      if (level === "warning" || level === "error") tell(message);
    },
  };
  const access = {
    room,
    identity: await loadIdentity(home),
    rtc: config.get("rtc")?.value ?? "auto",
    iceServers: config.get("ice_servers")?.value ?? [],
    jobsFolder: jobsFolderIn(home),
    log,
    signal: signal ?? new AbortController().signal,
  };
  const connected = new Room(access, await readPlanSettings(config, { env, tell }));
  await connected.enter();
  signal?.addEventListener("abort", () => {
    const warn = (error: unknown) => tell(`Cannot leave the room: ${errorMessage(error)}`);
    queueMicrotask(() => void connected.close().catch(warn));
  }, { once: true });
  return connected;
}
