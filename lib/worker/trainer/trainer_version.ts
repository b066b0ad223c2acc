/** Reads a program's package version from its installation metadata, without running it. */

import { realpath } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileStamp } from "../../os/disk/file_stamp.ts";
import { isAtLeast } from "../../sleap/runner/sleap_nn_version.ts";
import { SAFE_TORCH } from "../core/torch_build.ts";

/** The folders that hold Python packages, next to `bin` or `Scripts`. */
const LIBRARIES = ["lib", "Lib", "lib64"];
const VERSION = /^(\d[0-9A-Za-z.+!-]{0,60})\.dist-info$/;

/** Each run checks the installation twice, and a listing costs a call to a thread for each name. */
const listings = new Map<
  string,
  { readonly stamp: string | undefined; readonly names: readonly string[] }
>();

/** What an installer has recorded about a package. */
export interface InstalledPackage {
  readonly version: string;
  /** Whether it came from a repository or folder, and not from a released archive. */
  readonly isFromSource: boolean;
}

/**
 * Returns the package `name` of the environment that contains the program at `path`. It is
 * `undefined` if there is none, or if leftovers of another version make it ambiguous.
 */
export async function installedPackage(
  path: string,
  name: string,
): Promise<InstalledPackage | undefined> {
  const [first, ...others] = await installedPackages(path, name);
  return others.every(({ version }) => version === first?.version) ? first : undefined;
}

/**
 * Returns the version of the PyTorch in a program's environment, if a checkpoint can attack it.
 *
 * @param packageFolder The folder that the program imports sleap-nn from, if that is known.
 */
export async function unsafeTorchOf(
  path: string,
  packageFolder?: string,
): Promise<string | undefined> {
  const torches = packageFolder === undefined
    ? await installedPackages(path, "torch")
    : await packagesIn(packageFolder, "torch");
  return torches.find(({ version }) => !isAtLeast(version, SAFE_TORCH))?.version;
}

/** Returns all records of a package in that environment (Python Packaging, "Recording installed projects"). */
export async function installedPackages(path: string, name: string): Promise<InstalledPackage[]> {
  const environment = dirname(dirname(await realpath(path)));
  const found: InstalledPackage[] = [];
  for (const folder of await libraryFolders(environment)) {
    const pythons = (await namesIn(folder)).filter((name) => /^python3\.\d+$/.test(name));
    for (const packages of [folder, ...pythons.map((name) => join(folder, name))]) {
      found.push(...await packagesIn(join(packages, "site-packages"), name));
    }
  }
  return found;
}

/** Returns the records of the package `name` in one folder of Python's import path. */
export async function packagesIn(folder: string, name: string): Promise<InstalledPackage[]> {
  const prefix = `${name.replaceAll("-", "_")}-`;
  const found: InstalledPackage[] = [];
  for (const entry of await namesIn(folder)) {
    if (!entry.startsWith(prefix)) continue;
    const version = VERSION.exec(entry.slice(prefix.length))?.[1];
    if (version === undefined) continue;
    found.push({ version, isFromSource: await isFromSource(join(folder, entry)) });
  }
  return found;
}

/** Returns each folder once. In a venv, `lib64` is a link to `lib`. */
async function libraryFolders(environment: string): Promise<Set<string>> {
  const folders = LIBRARIES.map((name) =>
    ifReadable(async () => [await Deno.realPath(join(environment, name))])
  );
  return new Set((await Promise.all(folders)).flat());
}

/** Installers write `direct_url.json` for anything that is not from an index. */
async function isFromSource(metadata: string): Promise<boolean> {
  if (!(await namesIn(metadata)).includes("direct_url.json")) return false;
  return !(await Deno.readTextFile(join(metadata, "direct_url.json"))).includes('"archive_info"');
}

async function namesIn(folder: string): Promise<readonly string[]> {
  const stamp = await fileStamp(folder);
  const known = listings.get(folder);
  if (stamp !== undefined && known?.stamp === stamp) return known.names;
  const names = await ifReadable(() => Array.fromAsync(Deno.readDir(folder), ({ name }) => name));
  listings.set(folder, { stamp, names });
  return names;
}

/** Returns nothing if the path that `read` needs is missing or unreadable. */
async function ifReadable(read: () => Promise<string[]>): Promise<string[]> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    if (error instanceof Deno.errors.NotADirectory) return [];
    if (error instanceof Deno.errors.PermissionDenied) return [];
    throw error;
  }
}
