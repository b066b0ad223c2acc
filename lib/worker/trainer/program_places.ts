/**
 * Finds the paths that a program needs in order to run: the program itself, its interpreter, their
 * libraries, a Python's package folders, and the paths that a shell script mentions.
 */

import { readlink } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { z } from "zod";
import { SECOND_MS } from "../../base/time.ts";
import { onTimeout } from "../../os/deadline.ts";
import { jointStamp } from "../../os/disk/file_stamp.ts";
import { pathExists } from "../../os/disk/existence.ts";
import {
  explainStartError,
  findExecutable,
  isExecutable,
  readShebang,
} from "../../os/executable.ts";
import { indirectStart } from "../../os/indirect_start.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import INSTALLATION_FOLDERS from "../../sleap/python/installation_folders.py" with { type: "text" };
import type { ProcessVariables } from "../core/sandbox_view.ts";
import { accessibleAmong, ifAccessible } from "./path_lookup.ts";
import { linkedLibraries } from "./shared_libraries.ts";

/** Timeout for Python to list its folders. The first start is slow on a busy shared disk. */
const PYTHON_MS = 60 * SECOND_MS;
/** Maximum symlink depth, the same as the kernel's. */
const LINKS_MAX = 40;
/**
 * Maximum programs followed through scripts. Higher: a script that names hundreds delays its job.
 */
const PROGRAMS_MAX = 20;
const placesSchema = z.array(z.string()).max(10_000);
const AFFECTS_PLACES = /^(PYTHON.*|HOME|PATH|LD_LIBRARY_PATH|VIRTUAL_ENV|CONDA_PREFIX)$/;

/** Caches each Python's answer, which takes half a second. */
const pathCache = new Map<string, { readonly places: string[]; readonly stamp: string }>();

/** How much of a script is scanned. Paths beyond this are missed. */
const SCRIPT_BYTES_MAX = 65_536;
const SHELL = /^(ba|da|k|z)?sh$/;
/** An absolute or home-relative path. Paths with spaces or other variables are not supported. */
const PATH_WORD = /(?<![^\s"'=:(])(~|\$HOME|\$\{HOME\})?(\/[^\s"'`;:|&<>(){}$*?,\\]+)/g;

/**
 * Returns the folders and files that the program at `path` needs, without resolving symlinks.
 *
 * @param environment The program's environment, which affects where Python finds packages.
 * @throws {Error} If the program is missing, or its interpreter is missing or does not start.
 */
export async function programPaths(
  path: string,
  environment: ProcessVariables,
): Promise<string[]> {
  const interpreter = await interpreterOf(path, environment);
  if (interpreter !== undefined && !await pathExists(interpreter)) {
    throw new Error(await explainStartError(path, new Deno.errors.NotFound()));
  }
  const programs = new Set([path]);
  const places: string[] = [];
  // A site's script may run another one.
  for (const program of programs) {
    places.push(...await ownPaths(program, environment));
    for (const named of await pathsInScript(program, environment["HOME"])) {
      if (programs.size < PROGRAMS_MAX && await isExecutable(named)) programs.add(named);
      else places.push(named, ...await environmentsAround(named));
    }
  }
  return places;
}

/** Returns the variables on which the result of {@linkcode programPaths} depends. */
export function pathVariables(environment: ProcessVariables): [string, string][] {
  return Object.entries(environment).filter(([name]) => AFFECTS_PLACES.test(name)).toSorted();
}

/** Like `programPaths`, without the paths that a script mentions. */
async function ownPaths(path: string, environment: ProcessVariables): Promise<string[]> {
  const names = await symlinkChain(path);
  const interpreter = await interpreterOf(path, environment);
  if (interpreter !== undefined) names.push(...await symlinkChain(interpreter));
  const around = (await Promise.all(names.map(environmentsAround))).flat();
  const pythons = [...names, ...around.map((folder) => join(folder, "bin", "python"))]
    .filter((name) => /^python[\d.]*$/.test(basename(name)));
  // A venv's Python links to its base installation. Only the first in the chain knows both.
  const [python] = await accessibleAmong(pythons);
  const pythonNames = python === undefined ? [] : await symlinkChain(python);
  const installation = python === undefined ? [] : await pythonPaths(python, environment);
  // `$ORIGIN` is the folder of a program's real file, which is last in its chain.
  const binaries = [
    ...names.slice(-1),
    ...pythonNames.slice(-1),
    ...installation.filter((place) => place.endsWith(".so")),
  ];
  return [
    ...names.flatMap((name) => [dirname(name), name]),
    ...around,
    ...pythonNames.map((name) => dirname(name)),
    ...installation,
    ...await linkedLibraries(binaries, environment),
  ];
}

/** Returns the venv, uv or conda environments that contain `path`. */
async function environmentsAround(path: string): Promise<string[]> {
  const folder = dirname(path);
  if (folder === path) return [];
  const marks = await accessibleAmong(
    ["pyvenv.cfg", "conda-meta"].map((name) => join(folder, name)),
  );
  return [...marks.length > 0 ? [folder] : [], ...await environmentsAround(folder)];
}

/** Returns `path` and each successive symlink target. */
async function symlinkChain(path: string): Promise<string[]> {
  const names = [path];
  for (let name = path; names.length <= LINKS_MAX;) {
    const target = await ifAccessible(name, (link) => readlink(link));
    // It is not a symlink, or does not exist.
    if (target === undefined) return names;
    name = resolve(dirname(name), target);
    names.push(name);
  }
  return names;
}

/** Returns the interpreter of the script at `path`, or `undefined` if it is not a script. */
async function interpreterOf(
  path: string,
  environment: ProcessVariables,
): Promise<string | undefined> {
  const [program, ...words] = await readShebang(path);
  if (program === undefined || basename(program) !== "env") return program;
  const name = words.find((word) => !word.startsWith("-") && !word.includes("="));
  return name === undefined ? program : await findExecutable(name, (name) => environment[name]);
}

/** Asks Python again only after a folder has changed, as when a package is installed. */
async function pythonPaths(python: string, environment: ProcessVariables): Promise<string[]> {
  const key = JSON.stringify([python, pathVariables(environment)]);
  const known = pathCache.get(key);
  if (known && known.stamp === await jointStamp([python, ...known.places])) return known.places;
  const places = await askPython(python, environment);
  const stamp = await jointStamp([python, ...places]);
  if (stamp !== undefined) pathCache.set(key, { places, stamp });
  return places;
}

async function askPython(python: string, environment: ProcessVariables): Promise<string[]> {
  const { program, args } = await indirectStart(python, ["-c", INSTALLATION_FOLDERS]);
  const late = new AbortController();
  using _timer = onTimeout(PYTHON_MS, () => late.abort());
  const { stdout } = await new Deno.Command(program, {
    args,
    cwd: "/",
    clearEnv: true,
    env: environment,
    stdin: "null",
    stderr: "null",
    signal: late.signal,
  }).output();
  const places = decodeJson(new TextDecoder().decode(stdout), placesSchema);
  if (places.ok) return places.value;
  throw new Error(`Cannot get the installation folders of ${python}: ${places.reason}`);
}

/**
 * Returns the existing paths that the script at `path` mentions; none if it is not a shell script.
 *
 * @param home The value of `~`. Without it, such paths are skipped.
 */
async function pathsInScript(path: string, home: string | undefined): Promise<string[]> {
  const [interpreter = "", first = ""] = await readShebang(path);
  const shell = basename(interpreter) === "env" ? first : basename(interpreter);
  if (!SHELL.test(shell)) return [];
  using file = await Deno.open(path);
  const bytes = new Uint8Array(SCRIPT_BYTES_MAX);
  const length = await file.read(bytes) ?? 0;
  const script = new TextDecoder().decode(bytes.subarray(0, length));
  const paths = [...script.matchAll(PATH_WORD)].flatMap(([, tilde, rest = ""]) => {
    if (tilde === undefined) return [resolve(rest)];
    return home === undefined ? [] : [resolve(`${home}${rest}`)];
  });
  return await accessibleAmong([...new Set(paths)]);
}
