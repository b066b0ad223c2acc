/** Finds executables, and explains why one failed to start. */

import { isAbsolute, join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { isVisible } from "./disk/existence.ts";
import { onDiskOf } from "./disk/thread_share.ts";
import { searchFolders } from "./platform/environment.ts";
import { PLATFORM } from "./platform/platform.ts";

/** Linux reads no more of a script's shebang line. */
const FIRST_LINE_BYTES_MAX = 256;

/**
 * Returns the absolute path of the first program with that name on PATH, or `undefined`.
 *
 * @param folders Further folders to search after PATH.
 */
export async function findExecutable(
  name: string,
  env: (name: string) => string | undefined,
  folders: readonly string[] = [],
): Promise<string | undefined> {
  for await (const path of executablesOnPath(name, env, folders)) return path;
  return undefined;
}

/** Yields the absolute path of every program with that name on PATH, and then in `folders`. */
export async function* executablesOnPath(
  name: string,
  env: (name: string) => string | undefined,
  folders: readonly string[] = [],
): AsyncGenerator<string, void> {
  const file = name + PLATFORM.executableSuffix;
  for (const folder of [...searchFolders(env("PATH") ?? ""), ...folders]) {
    if (!isAbsolute(folder)) continue;
    const path = join(folder, file);
    if (await isExecutable(path)) yield path;
  }
}

/** Whether `path` is an executable file. */
export async function isExecutable(path: string): Promise<boolean> {
  try {
    const { isFile, mode } = await onDiskOf(path, () => Deno.stat(path));
    return isFile && (!PLATFORM.hasModes || mode === null || (mode & 0o111) !== 0);
  } catch (error) {
    // PATH may list folders that are missing or inaccessible.
    if (error instanceof Deno.errors.NotFound) return false;
    if (error instanceof Deno.errors.NotADirectory) return false;
    if (error instanceof Deno.errors.PermissionDenied) return false;
    throw error;
  }
}

/**
 * Explains why the program at `path` did not start. If a script's interpreter is missing, as in a
 * Python environment whose Python was removed, the system reports the script itself as missing.
 */
export async function explainStartError(path: string, error: unknown): Promise<string> {
  const isMissing = error instanceof Deno.errors.NotFound;
  const [interpreter] = isMissing && await isVisible(path) ? await readShebang(path) : [];
  if (interpreter !== undefined && !await isVisible(interpreter)) {
    return `${path} needs the interpreter ${interpreter}, which does not exist; reinstall the program`;
  }
  return errorMessage(error);
}

/** Returns the interpreter and arguments in a script's shebang line. Empty if there is none. */
export async function readShebang(path: string): Promise<string[]> {
  try {
    using file = await Deno.open(path);
    const head = new Uint8Array(FIRST_LINE_BYTES_MAX);
    const bytes = await file.read(head) ?? 0;
    const [, line = ""] = /^#! *(\/.*)/.exec(new TextDecoder().decode(head.subarray(0, bytes))) ??
      [];
    return line.split(/\s+/).filter((word) => word !== "");
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) return [];
    throw error;
  }
}
