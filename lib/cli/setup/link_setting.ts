/**
 * Prepares this process for links to workers, then drops the permissions that it no longer needs.
 */

import type { Log } from "../../base/log.ts";
import { loadNativeCode } from "../../net/link/webrtc/backend.ts";
import { dropPermissions, logPermissions } from "../../os/permissions.ts";
import { enableWakeLock } from "../../os/wake_lock.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import type { Config } from "../../settings/config.ts";

/**
 * Returns the link settings. Loads any native code that they need, then drops the permissions to
 * load native code and run programs, because workers and the server send untrusted input.
 *
 * @param options.willLink If false, no native code is loaded.
 * @param options.keepsRights Set if the caller still has to run a program, and will drop the
 *   permissions itself.
 */
export async function linkSettings(
  config: Config,
  log: Log,
  { willLink = true, keepsRights = false } = {},
): Promise<Pick<LinkedOptions, "rtc" | "iceServers">> {
  const rtc = config.get("rtc")?.value ?? "auto";
  if (willLink) {
    await loadNativeCode(rtc);
    await enableWakeLock(log);
  }
  if (!keepsRights) await dropPermissions();
  await logPermissions(log);
  return { rtc, iceServers: config.get("ice_servers")?.value ?? [] };
}
