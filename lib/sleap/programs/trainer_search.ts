/** Searches the usual installation locations for a trainer, without running anything. */

import { readFile, realpath } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { executablesOnPath } from "../../os/executable.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { isSelf } from "../../os/self_command.ts";
import type { RunnerProgram } from "../runner/runner.ts";
import { pythonOf } from "./trainer_python.ts";

/** Returns the program's absolute path, or `undefined` if it is not found. */
export async function findProgram(
  program: RunnerProgram,
  env: (name: string) => string | undefined,
): Promise<string | undefined> {
  for await (const path of findPrograms(program, env)) {
    return await originalLauncher(path, findPrograms(program, env));
  }
  return undefined;
}

/**
 * On Windows, uv and pipx copy a launcher to a folder on PATH, which hides its environment. Returns
 * the candidate that `path` is a copy of, or else `path`.
 */
export async function originalLauncher(
  path: string,
  candidates: AsyncIterable<string> | Iterable<string>,
  platform = PLATFORM,
): Promise<string> {
  const isLauncher = platform.executableSuffix === ".exe" && /\.exe$/i.test(path);
  if (!isLauncher || await pythonOf(path, platform) !== undefined) return path;
  const { size } = await Deno.stat(path);
  for await (const other of candidates) {
    const mayBeIt = (await Deno.stat(other)).size === size && await pythonOf(other, platform);
    if (mayBeIt && (await readFile(other)).equals(await readFile(path))) return other;
  }
  return path;
}

/** Yields the absolute path of each match, likeliest first. Skips sleap-rtc's own stand-in. */
export async function* findPrograms(
  program: Omit<RunnerProgram, "advice">,
  env: (name: string) => string | undefined,
): AsyncGenerator<string, void> {
  for await (const path of candidates(program, env)) if (!await isSelf(path)) yield path;
}

/**
 * Searches PATH, which has the program if its environment is active. `uv tool install "sleap[nn]"`
 * puts only `sleap` on PATH, so its folder comes next. A service or a non-interactive login has
 * neither, so the user's uv, pipx and conda environments come last.
 */
async function* candidates(
  { name, besides, tools }: Omit<RunnerProgram, "advice">,
  env: (name: string) => string | undefined,
): AsyncGenerator<string, void> {
  const home = homeOf(env);
  const ownFolders = home === undefined ? [] : [join(home, ".local", "bin")];
  yield* executablesOnPath(name, env, ownFolders);
  const besideOthers: string[] = [];
  for (const beside of besides) {
    for await (const other of executablesOnPath(beside, env, ownFolders)) {
      besideOthers.push(dirname(await realpath(other)));
    }
  }
  const active = [env("VIRTUAL_ENV"), env("CONDA_PREFIX")].flatMap((folder) => folder ?? []);
  const environments = [
    ...active,
    ...toolEnvironments(tools, env),
    ...await condaEnvironments(env),
  ];
  const folders = [
    ...besideOthers,
    ...environments.map((folder) => join(folder, PLATFORM.pythonPrograms)),
  ];
  yield* executablesOnPath(name, () => undefined, folders);
}

/** Returns the tool environments of uv and pipx, respecting their variables. */
function toolEnvironments(
  tools: readonly string[],
  env: (name: string) => string | undefined,
): string[] {
  const home = homeOf(env);
  if (home === undefined) return [];
  const data = env("XDG_DATA_HOME") ?? join(home, ".local", "share");
  const roaming = env("APPDATA") ?? join(home, "AppData", "Roaming");
  const local = env("LOCALAPPDATA") ?? join(home, "AppData", "Local");
  // Both have moved their default folders between releases, and keep using an old one that exists.
  const uvRoots = [
    env("UV_TOOL_DIR"),
    ...[join(data, "uv"), join(roaming, "uv"), join(roaming, "uv", "data")]
      .map((folder) => join(folder, "tools")),
  ];
  const pipxRoots = [
    env("PIPX_HOME"),
    ...[data, join(home, ".local"), home, join(local, "pipx"), local]
      .map((folder) => join(folder, "pipx")),
    join(home, "Library", "Application Support", "pipx"),
  ].map((folder) => folder && join(folder, "venvs"));
  const roots = [...uvRoots, ...pipxRoots].flatMap((root) => root ?? []);
  return roots.flatMap((root) => tools.map((tool) => join(root, tool)));
}

/** Returns the user's conda and mamba environments, which both list in one file. */
async function condaEnvironments(env: (name: string) => string | undefined): Promise<string[]> {
  const home = homeOf(env);
  if (home === undefined) return [];
  try {
    const list = await Deno.readTextFile(join(home, ".conda", "environments.txt"));
    return list.split(/\r?\n/).filter((line) => isAbsolute(line));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    if (error instanceof Deno.errors.PermissionDenied) return [];
    throw error;
  }
}

function homeOf(env: (name: string) => string | undefined): string | undefined {
  return env("HOME") ?? env("USERPROFILE");
}
