/** Finds out whether a path is present, absent or unknown. A link that leads nowhere is unknown. */

import { dirname } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import {
  ABSENT,
  type Absent,
  present,
  type ReadResult,
  type Unknown,
  unknown,
} from "../../base/read_result.ts";

/** A share that is not mounted leaves such a link. */
const DANGLING_LINK = unknown("a link leads to a place that is not there");
/** On Windows, an unplugged disk takes its drive letter with it. */
const MISSING_ROOT = unknown("its disk is not connected");

/** Returns whether an error of Deno or `node:fs` says that its path does not exist. */
export function isAbsence(error: unknown): boolean {
  return error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory ||
    error instanceof Error && "code" in error && ["ENOENT", "ENOTDIR"].includes(String(error.code));
}

/** Describes a failed call. Both runtimes put the system's own phrase before the call and its path. */
export function unknownAfter(error: unknown): Unknown {
  const phrase = errorMessage(error)
    .replace(/\.? \(os error \d+\).*/s, "")
    .replace(/^E[A-Z]+: ([^,]+),.*/s, "$1");
  return unknown(phrase.replace(/^[A-Z](?=[a-z])/, (first) => first.toLowerCase()));
}

/** Describes what `path` leads to. */
export async function probe(path: string): Promise<ReadResult<Deno.FileInfo>> {
  try {
    return present(await Deno.stat(path));
  } catch (error) {
    if (!isAbsence(error)) return unknownAfter(error);
  }
  try {
    const info = await Deno.lstat(path);
    return info.isSymlink ? DANGLING_LINK : present(info);
  } catch (error) {
    if (!isAbsence(error)) return unknownAfter(error);
  }
  return dirname(path) === path ? MISSING_ROOT : missingIn(await probe(dirname(path)));
}

/** Like {@linkcode probe}, at a fraction of the cost, but a share that hangs blocks the thread. */
export function probeSync(path: string): ReadResult<Deno.FileInfo> {
  try {
    return present(Deno.statSync(path));
  } catch (error) {
    if (!isAbsence(error)) return unknownAfter(error);
  }
  try {
    const info = Deno.lstatSync(path);
    return info.isSymlink ? DANGLING_LINK : present(info);
  } catch (error) {
    if (!isAbsence(error)) return unknownAfter(error);
  }
  return dirname(path) === path ? MISSING_ROOT : missingIn(probeSync(dirname(path)));
}

/** A name is absent only if its folder could have shown it, or is absent too. */
function missingIn(folder: ReadResult<unknown>): Absent | Unknown {
  return folder.state === "unknown" ? folder : ABSENT;
}
