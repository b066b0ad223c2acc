/** Describes this computer and its user to the service manager's code. */

import { homedir, userInfo } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { windowsAccount } from "../../os/platform/windows_session.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { ServiceId } from "../../service/service_file.ts";
import type { Host, ServiceFolders } from "../../service/service_manager.ts";
import type { Io } from "../terminal/io.ts";

const { os } = Deno.build;
/** The service manager of this system. */
export const NATIVE_MANAGER: ServiceId["manager"] = os === "darwin"
  ? "launchd"
  : os === "windows"
  ? "windows"
  : "systemd";

/** Unlike {@linkcode thisHost}, this also works for a user without an account, as in a container. */
export function serviceFolders({ env }: Io): ServiceFolders {
  return { root: "/", env, home: env("HOME") || homedir() };
}

export function thisHost(io: Io): Host {
  return {
    ...serviceFolders(io),
    cwd: Deno.cwd(),
    user: os === "windows" ? windowsAccount() : userInfo().username,
    uid: Deno.uid(),
    tell: (sentence) => io.err(cleanText(sentence)),
    warn: (sentence) => io.err(`Warning: ${cleanText(sentence)}`),
    pause,
  };
}
