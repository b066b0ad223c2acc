/**
 * Makes a trainer load the CUDA libraries that were installed with its PyTorch. PyTorch 2.10 opens its
 * own `libcublas`, but takes `libcublasLt` from `LD_LIBRARY_PATH`, where `module load cuda` puts another
 * version. Matrix products then fail.
 */

import { basename, dirname, join } from "node:path";
import { pathExists } from "../../os/disk/existence.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { namesIn } from "../../os/folder_content.ts";

/** Returns `variables` with the CUDA packages of `python` first on `LD_LIBRARY_PATH`, if that is set. */
export async function withOwnCuda(
  variables: Record<string, string>,
  python: string | undefined,
): Promise<Record<string, string>> {
  const inherited = variables["LD_LIBRARY_PATH"];
  if (!inherited || python === undefined) return variables;
  const folders = await outlastHiccup(() => cudaFolders(python));
  return { ...variables, LD_LIBRARY_PATH: [...folders, inherited].join(":") };
}

async function cudaFolders(python: string): Promise<string[]> {
  if (!await pathExists(python)) return [];
  const versions = (await pathsIn(join(dirname(dirname(python)), "lib")))
    .filter((path) => /^python\d/.test(basename(path)));
  // Only the program's real name tells which of several versions under one prefix it is.
  const name = basename(await Deno.realPath(python));
  const own = versions.length === 1
    ? versions[0]
    : versions.find((path) => basename(path) === name);
  if (own === undefined) return [];
  const folders = [];
  for (const path of await pathsIn(join(own, "site-packages", "nvidia"))) {
    // NCCL is no part of CUDA, and clusters provide one that is built for their network.
    if (basename(path) === "nccl") continue;
    if (await pathExists(join(path, "lib"))) folders.push(join(path, "lib"));
  }
  return folders;
}

async function pathsIn(folder: string): Promise<string[]> {
  const names = await pathExists(folder) ? await namesIn(folder) : [];
  return names.sort().map((name) => join(folder, name));
}
