/** Installs the bundle of the npm and Python packages in a Wine prefix, and starts it as they do. */

import { execFile } from "node:child_process";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { z } from "zod";
import { WINDOWS_DENO, type WinePrefix } from "./wine_prefix.ts";

const ROOT = join(import.meta.dirname ?? ".", "..", "..", "..");
const WINDOWS_BUNDLE = "C:\\Program Files\\sleap-rtc";

/** Runs the Linux Deno in the repository's root. */
export async function runDeno(
  args: string[],
  variables: Record<string, string> = {},
): Promise<void> {
  // Deno overflows its default stack over this many packages.
  const env = { ...Deno.env.toObject(), RUST_MIN_STACK: String(32 * 1024 * 1024), ...variables };
  await promisify(execFile)(Deno.execPath(), args, { cwd: ROOT, env });
}

/** Builds the bundle from the working tree. */
export async function buildBundle(folder: string): Promise<void> {
  await runDeno(["task", "bundle", folder]);
}

/** Copies the bundle in `folder` to Windows, replacing an earlier one. */
export async function installBundle(prefix: WinePrefix, folder: string): Promise<void> {
  const target = prefix.linuxPath(WINDOWS_BUNDLE);
  await rm(target, { recursive: true, force: true });
  await cp(folder, target, { recursive: true });
}

/** The Windows command line that starts the installed bundle. */
export async function windowsCommand(prefix: WinePrefix): Promise<string[]> {
  return [WINDOWS_DENO, ...await launchArguments(prefix.linuxPath(WINDOWS_BUNDLE), WINDOWS_BUNDLE)];
}

/** Deno's arguments for the bundle in `folder`, which that Deno knows as `seenAs`. */
export async function launchArguments(folder: string, seenAs = folder): Promise<string[]> {
  const text = await Deno.readTextFile(join(folder, "launch.json"));
  const words = z.array(z.string()).parse(JSON.parse(text));
  return words.map((word) => word.replace("{bundle}", () => seenAs));
}
