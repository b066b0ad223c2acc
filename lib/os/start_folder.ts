/**
 * Lets a long-running process leave the folder in which it was started. That folder may be removed or
 * unreadable, and Deno then cannot start threads or programs.
 */

import { isAbsolute, parse, resolve } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "./disk/existence.ts";

/** The variables with a path that this program, or one that it starts, may read at any time. */
const PATH_VARIABLES = [
  ...["SLEAP_RTC_HOME", "SLEAP_RTC_CONFIG", "SLEAP_RTC_CA", "HOME", "TMPDIR", "DENO_DIR"],
  ...["DENO_CERT", "SSL_CERT_FILE", "VIRTUAL_ENV", "CONDA_PREFIX", "UV_TOOL_DIR", "PIPX_HOME"],
  ...["AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE"],
];

const ROOT = parse(Deno.execPath()).root;

let leftFolder: string | undefined;

/**
 * Returns the folder that the user's relative paths refer to, also after the process has left it.
 *
 * @throws {UsageError} If the current folder is gone, or its name is not UTF-8.
 */
export function startFolder(): string {
  try {
    return leftFolder ?? Deno.cwd();
  } catch (cause) {
    throw new UsageError("Cannot use the current folder. Change to another one.", { cause });
  }
}

/** Returns the absolute form of a path that the user has given. */
export function fromStartFolder(path: string): string {
  return isAbsolute(path) ? path : resolve(startFolder(), path);
}

/** Returns the start folder while a program can start in it, and otherwise the root folder. */
export function folderForPrograms(): string {
  // The dot needs the permission to enter the folder.
  return isVisibleSync(`${startFolder()}/.`) ? startFolder() : ROOT;
}

/** Makes the paths in the environment absolute, and changes to the root folder. */
export function leaveStartFolder(): void {
  leftFolder = startFolder();
  for (const name of PATH_VARIABLES) {
    const path = Deno.env.get(name);
    if (path) Deno.env.set(name, fromStartFolder(path));
  }
  Deno.chdir(ROOT);
}
