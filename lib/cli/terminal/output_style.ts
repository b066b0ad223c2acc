/** Decides how much an output shows: people get few lines and short paths, and logs get everything. */

import { shownPath } from "../../os/shown_path.ts";
import type { Io } from "./io.ts";

/** Rewrites a path for a line of text. */
export type PathStyle = (path: string) => string;

/** Keeps a path as it is, for text that is read in another folder or on another computer. */
export function fullPath(path: string): string {
  return path;
}

/** Returns relative paths for a person, and full ones for the log of a detached job or a service. */
export function pathStyle(io: Pick<Io, "isLog" | "reportService">): PathStyle {
  return io.isLog || io.reportService ? fullPath : shownPath;
}

/** Returns whether an output also gets the lines that need no action. */
export function showsDetails(io: Pick<Io, "isLog">, isVerbose: boolean): boolean {
  return isVerbose || io.isLog === true;
}

/** Prints a line that needs no action with `--verbose`, and otherwise only to a detached job's log. */
export function printDetail(line: string, isVerbose: boolean, io: Io): void {
  if (showsDetails(io, isVerbose)) io.err(line);
  else io.detacher?.screens[1].err(line);
}
