/**
 * Defines `--sandbox` and opens a worker's sandbox, with a warning if jobs will run without one.
 */

import { homedir } from "node:os";
import { isAbsolute, resolve } from "node:path";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { withholdPortCapability } from "../../os/platform/port_capability.ts";
import { startFolder } from "../../os/start_folder.ts";
import type { Config, Environment } from "../../settings/config.ts";
import { LOCAL_CONFIG } from "../../settings/config_file.ts";
import { userFolders } from "../../settings/user_folders.ts";
import { Sandbox, type SandboxOptions } from "../../worker/trainer/sandbox.ts";
import type { RoomFlags } from "./room_option.ts";
import { wordValue } from "./typed_value.ts";

/** `--sandbox auto|on|off`. */
export const sandboxOption = optional(
  option("--sandbox", wordValue(["auto", "on", "off"], { metavar: "WHEN" }), {
    description:
      message`Restrict each job to its own files with bubblewrap (auto: if available; on: required)`,
  }),
);

/** The start of the warning for a worker without a sandbox. */
const NO_SANDBOX_WARNING = "Jobs can read all files of this worker's user, including its keys";

/**
 * Opens the sandbox for jobs. Logs a warning and returns `undefined` if it is off or unavailable.
 *
 * @throws {UsageError} If it is required but unavailable.
 */
export async function openSandbox(
  config: Config,
  { env, log }: { readonly env: Environment; readonly log: Log },
  options: SandboxOptions,
): Promise<Sandbox | undefined> {
  withholdPortCapability();
  const wanted = config.get("worker.sandbox");
  if (wanted?.value === "off") {
    log.write("warning", `${NO_SANDBOX_WARNING}: the sandbox is off (${wanted.from})`, {
      event: "sandbox",
    });
    return undefined;
  }
  const paths = sandboxPaths(config, env("HOME") ?? homedir());
  try {
    return await Sandbox.open(env, { ...options, paths });
  } catch (cause) {
    const why = errorMessage(cause);
    if (wanted?.value === "on") {
      throw new UsageError(`${wanted.from} requires a sandbox for jobs, but none works: ${why}`, {
        cause,
      });
    }
    log.write("warning", `${NO_SANDBOX_WARNING}: ${why}`, { event: "sandbox" });
    return undefined;
  }
}

/**
 * @throws {UsageError} If a configured path is relative, is missing, or contains the home folder.
 */
function sandboxPaths(config: Config, home: string): string[] {
  const { value = [], from } = config.get("worker.sandbox_paths") ?? {};
  return value.map((path) => {
    if (!isAbsolute(path) || !isVisibleSync(path)) {
      throw new UsageError(
        `Cannot find ${path} (from ${from}). Give an absolute path that exists.`,
      );
    }
    if (!isWithin(resolve(path), home)) return resolve(path);
    throw new UsageError(
      `${path} (from ${from}) contains the whole home folder, which jobs must not read. Name a subfolder.`,
    );
  });
}

/** Returns the absolute paths of the files that may hold the room's secrets. */
export function secretFiles(flags: Partial<RoomFlags>, env: Environment): string[] {
  const { inviteFile, tokenFile, secretFile } = flags;
  const files = [inviteFile, tokenFile, secretFile, env("SLEAP_RTC_CONFIG"), LOCAL_CONFIG];
  const folders = userFolders(env);
  if (folders !== undefined) files.push(resolve(folders.config, "config.toml"));
  return files.flatMap((file) =>
    file === undefined || file === "-" ? [] : [resolve(startFolder(), file)]
  );
}
