/**
 * Drops the Deno permissions that a process does not need.
 *
 * The binary starts with all of them, because reading `/proc` requires that. Servers and clients
 * then revoke the two that would give an attacker the whole machine: running programs, and loading
 * native code.
 */

import { dirname } from "node:path";
import { IS_BUNDLE } from "../base/bundled.ts";
import type { Log } from "../base/log.ts";
import { isWithin } from "./platform/paths.ts";
import { PLATFORM } from "./platform/platform.ts";
import { fromStartFolder } from "./start_folder.ts";

/** Revoked together, because either one can substitute for the other. */
const REVOKED = ["run", "ffi"] as const;

/** Variables that name a folder or file that the program uses. */
const PATH_VARIABLE = /^(HOME|TMPDIR|XDG_.*|SLEAP_RTC_.*)$/;

let hasGuardedFiles = false;

/** Makes {@linkcode dropPermissions} do nothing if one of these files could not be opened afterwards. */
export function keepPermissionsFor(paths: readonly string[]): void {
  hasGuardedFiles ||= IS_BUNDLE && needsAllPermissions(paths, realPathOf);
}

/**
 * Permanently revokes running programs and loading native code. Loaded code keeps working. Does
 * nothing if Deno would then refuse access to the user's files, or from source, where it would
 * prompt.
 */
export async function dropPermissions(): Promise<void> {
  if (!IS_BUNDLE || hasGuardedFiles) return;
  if ((await Deno.permissions.query({ name: "run" })).state !== "granted") return;
  const variables = Object.entries(Deno.env.toObject())
    .flatMap(([name, value]) => PATH_VARIABLE.test(name) ? [value] : []);
  // `--output=PATH` and `--mount LABEL=PATH` end in a path.
  const paths = [".", ...[...Deno.args, ...variables].flatMap((word) => word.split("="))];
  keepPermissionsFor(paths.map(fromStartFolder));
  if (hasGuardedFiles) return;
  for (const name of REVOKED) await Deno.permissions.revoke({ name });
}

/**
 * Whether Deno opens one of `paths` only with all permissions, such as a file under `/dev/shm` or on
 * a Windows share.
 *
 * @param realPath Follows the links in a path.
 */
export function needsAllPermissions(
  paths: readonly string[],
  realPath: (path: string) => string,
  platform = PLATFORM,
): boolean {
  const { guardedFolders } = platform;
  if (guardedFolders === "any") return true;
  return paths.map(realPath).some((path) =>
    path !== "/dev/null" && guardedFolders.some((folder) => isWithin(folder, path, platform))
  );
}

/** The real path of a file, or of the nearest folder above it that exists. */
function realPathOf(path: string): string {
  try {
    return Deno.realPathSync(path);
  } catch {
    const parent = dirname(path);
    return parent === path ? path : realPathOf(parent);
  }
}

/** Logs which of the two permissions this process has. */
export async function logPermissions(log: Log): Promise<void> {
  const [run, ffi] = await Promise.all(REVOKED.map((name) => Deno.permissions.query({ name })));
  log.write("debug", "Permissions of this process", {
    run_programs: run?.state === "granted",
    load_native_code: ffi?.state === "granted",
  });
}
