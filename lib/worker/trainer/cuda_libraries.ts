/**
 * Makes a trainer load the CUDA libraries that were installed with its PyTorch. PyTorch 2.10 opens its
 * own `libcublas`, but takes `libcublasLt` from `LD_LIBRARY_PATH`, where `module load cuda` puts another
 * version. Matrix products then fail.
 */

import { readdirSync, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isVisibleSync } from "../../os/disk/existence.ts";

/** Returns `variables` with the CUDA packages of `python` first on `LD_LIBRARY_PATH`, if that is set. */
export function withOwnCuda(
  variables: Record<string, string>,
  python: string | undefined,
): Record<string, string> {
  const inherited = variables["LD_LIBRARY_PATH"];
  if (!inherited || python === undefined || !isVisibleSync(python)) return variables;
  return { ...variables, LD_LIBRARY_PATH: [...cudaFolders(python), inherited].join(":") };
}

function cudaFolders(python: string): string[] {
  const versions = pathsIn(join(dirname(dirname(python)), "lib"))
    .filter((path) => /^python\d/.test(basename(path)));
  // Only the program's real name tells which of several versions under one prefix it is.
  const own = versions.length === 1
    ? versions
    : versions.filter((path) => basename(path) === basename(realpathSync(python)));
  return own.flatMap((path) => pathsIn(join(path, "site-packages", "nvidia")))
    // NCCL is no part of CUDA, and clusters provide one that is built for their network.
    .filter((path) => basename(path) !== "nccl")
    .map((path) => join(path, "lib"))
    .filter((path) => isVisibleSync(path));
}

function pathsIn(folder: string): string[] {
  return isVisibleSync(folder) ? readdirSync(folder).sort().map((name) => join(folder, name)) : [];
}
