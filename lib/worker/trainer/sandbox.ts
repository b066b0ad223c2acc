/**
 * Runs a worker's jobs in a bubblewrap sandbox, which is tested at startup. This file checks which
 * paths exist, and `sandbox_view.ts` decides how they are mounted.
 */

import { readdirSync, statSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { homedir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import type { JobFiles, RunPlan } from "../../files/jobs/run_folder.ts";
import { systemClock } from "../../os/clock.ts";
import { isVisibleSync, pathExistsSync } from "../../os/disk/existence.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { findExecutable } from "../../os/executable.ts";
import { PACKAGE_VARIABLE } from "../../sleap/runner/python_entry.ts";
import { type Executables, WRAPPER_VARIABLE } from "../../sleap/runner/runner_command.ts";
import {
  bubblewrapArgs,
  devicesFor,
  fontCache,
  modelCaches,
  ncclFiles,
  ncclSettings,
  type ProcessVariables,
  type SandboxNeeds,
  type SeenPath,
  seenPaths,
  type SingleFile,
} from "../core/sandbox_view.ts";
import { findBubblewrap, tryBubblewrap } from "./bubblewrap.ts";
import { namesOfFile, ncclSettingsFiles } from "./gpu_files.ts";
import { HomeLookups } from "./home_lookups.ts";
import { ifAccessible } from "./path_lookup.ts";
import { pathVariables, programPaths } from "./program_places.ts";
import { type PathLookup, RecentLookups } from "./recent_lookups.ts";
import { RootAccess } from "./root_access.ts";
import { driverLibraries } from "./shared_libraries.ts";

/** Maximum cached models mounted per folder. Higher: a large cache slows the sandbox's start. */
const MODELS_MAX = 500;
const FONT_LIST = /^fontlist-.*\.json$/;

export interface SandboxOptions {
  /** The paths of this program and its files. */
  readonly self: readonly string[];
  /** The commands that the worker's owner allows. */
  readonly commands: Executables["commands"];
  /** Further files and folders that jobs may read. */
  readonly paths?: readonly string[] | undefined;
  /** The worker's GPUs. */
  readonly gpus?: Parameters<typeof devicesFor>[2];
  readonly secrets: SandboxNeeds["secrets"];
}

export class Sandbox {
  readonly #bubblewrap: string;
  readonly #options: SandboxOptions;
  /** The folder with the bytecode of each Python that needs one. */
  readonly #bytecode = new Map<string, string | undefined>();
  readonly #lookups = new RecentLookups(systemClock);
  readonly #home = new HomeLookups(homedir());
  readonly #driverLibraries: readonly string[];
  /** Absent unless the worker runs as root. */
  readonly #rootAccess: RootAccess | undefined;

  private constructor(bubblewrap: string, libraries: readonly string[], options: SandboxOptions) {
    this.#bubblewrap = bubblewrap;
    this.#driverLibraries = libraries;
    this.#rootAccess = Deno.uid() === 0 ? new RootAccess(bubblewrap) : undefined;
    this.#options = options;
  }

  /**
   * Finds bubblewrap and checks that it works here.
   *
   * @throws {Error} If it does not. The message says why, and what to do.
   */
  static async open(
    env: (name: string) => string | undefined,
    options: SandboxOptions,
  ): Promise<Sandbox> {
    const bubblewrap = await findBubblewrap(env);
    await makeMemoryDevice(env);
    const sandbox = new Sandbox(bubblewrap, await driverLibraries(env), options);
    await sandbox.#selfTest();
    return sandbox;
  }

  /** Whether a job could read a path that the worker can read. That differs only for root. */
  async canRead(path: string): Promise<boolean> {
    return await this.#rootAccess?.canRead(path) ?? true;
  }

  /** Makes `python` read its bytecode from this folder, or from the installation without one. */
  useBytecode(python: string, folder: string | undefined): void {
    this.#bytecode.set(python, folder);
  }

  /** Returns the variables with which the Python among `programs` finds its bytecode. */
  bytecodeVariables(...programs: readonly string[]): { readonly PYTHONPYCACHEPREFIX?: string } {
    const folder = programs.map((path) => this.#bytecode.get(path)).find(Boolean);
    return folder === undefined ? {} : { PYTHONPYCACHEPREFIX: folder };
  }

  /**
   * Returns the plan with the sandbox added.
   *
   * @param job Names a job whose tasks share the search for its programs. Data and secrets are
   *   always looked up. If the home hangs, the secrets are hidden where they last were.
   * @throws {Error} If one of the job's programs is missing.
   */
  async confine(
    plan: RunPlan,
    { programs, inputs, outputs, view }: JobFiles,
    job?: string,
  ): Promise<RunPlan> {
    const { environment, executable, folder } = plan;
    const started = [
      ...new Set([executable, ...programs, environment[WRAPPER_VARIABLE] ?? []].flat()),
    ];
    const { commands = {}, self, paths = [] } = this.#options;
    const given = Object.values(commands)
      .flatMap(({ program, args }) => started.includes(program) ? args : [])
      .map((arg) => arg.replace(/^-[^=]*=/, ""));
    const look = this.#lookups.of(job);
    const places = await Promise.all(
      started.map((path) =>
        look(
          [path, pathVariables(environment)],
          () => outlastHiccup(() => programPaths(path, environment)),
        )
      ),
    );
    const caches = this.bytecodeVariables(...started);
    const code = [caches.PYTHONPYCACHEPREFIX ?? [], environment[PACKAGE_VARIABLE] ?? []].flat();
    const shown = view && { as: "read", path: view.path, source: view.source } as const;
    const sandbox = await this.#commandPrefix(
      folder,
      {
        environment,
        programs: [
          ...self,
          ...paths,
          ...given.filter((arg) => arg.startsWith("/")),
          ...places.flat(),
        ],
        data: (await Promise.all([...inputs, ...view?.inputs ?? []].map(symlinkTargets))).flat(),
        inputs: [...inputs, ...code],
        outputs,
      },
      look,
      shown && [shown],
    );
    return { ...plan, environment: { ...environment, ...caches }, sandbox };
  }

  /** Returns the command prefix that runs a program in the sandbox. */
  async #commandPrefix(
    folder: string,
    needs: Pick<SandboxNeeds, "environment" | "programs" | "data" | "inputs" | "outputs">,
    look: PathLookup,
    views: readonly SeenPath[] = [],
  ): Promise<string[]> {
    const { environment } = needs;
    const home = environment["HOME"] ?? homedir();
    const caches = modelCaches(environment, home);
    const fontFolder = fontCache(environment, home);
    const optional = (path: string) =>
      this.#home.optional(path, (path) => this.#readableNames(path));
    const lastKnown = async (paths: readonly string[]) =>
      (await Promise.all([...new Set(paths)].map((path) => this.#home.orLastKnown(path, namesOf))))
        .flat();
    const isTrainer = environment[PACKAGE_VARIABLE] !== undefined;
    const programs = await look([needs.programs, caches, fontFolder], async () => {
      // A trainer waits for cached weights, because it may be unable to download them.
      const models = await Promise.all(caches.map(async (cache) => {
        const known = await this.#home.orLastKnown(cache, modelsIn);
        return await Promise.all(
          known.map((path) => isTrainer ? this.#readableNames(path) : optional(path)),
        );
      }));
      const fonts = (await this.#home.optional(fontFolder, modelsIn))
        .filter((path) => FONT_LIST.test(basename(path)));
      return [
        ...await allNamesOf(needs.programs),
        ...models.flat(2),
        ...(await Promise.all(fonts.map(optional))).flat(),
      ];
    });
    const gpuFiles = await this.#gpuFiles(environment, home, look);
    const known = new Set([...programs, ...gpuFiles.flatMap(({ path, real }) => [path, real])]);
    const { folders, files } = this.#options.secrets;
    const seen = seenPaths({
      ...needs,
      homes: [home, ...await lastKnown([home])],
      programs,
      gpuFiles,
      devices: devicesFor(readdirSync("/dev"), environment, this.#options.gpus ?? []),
      secrets: { folders: await lastKnown(folders), files: await lastKnown(files) },
    });
    const isThere = await Promise.all(seen.map(async ({ path, as }) => {
      // Keep the job's inputs, which may not exist until it starts.
      if (as === "empty" || needs.inputs.includes(path) || known.has(path)) return true;
      if (as === "device") return isVisibleSync(path);
      if (as === "write") return pathExistsSync(path);
      const isSystem = as === "read" && !needs.data.includes(path);
      return (await (isSystem ? look(path, () => optional(path)) : namesOf(path))).length > 0;
    }));
    const paths = [...seen.filter((_, at) => isThere[at]), ...views];
    return [this.#bubblewrap, ...bubblewrapArgs(paths, folder)];
  }

  /** A training without NCCL's settings may hang, so a home that hangs does not make them optional. */
  async #gpuFiles(
    environment: ProcessVariables,
    home: string,
    look: PathLookup,
  ): Promise<SingleFile[]> {
    const settings = await Promise.all(
      ncclSettings(environment, home).map((path) =>
        look(["settings", path], () => this.#home.orLastKnown(path, ncclSettingsFiles))
      ),
    );
    const paths = [...settings.flat(), ...ncclFiles(environment), ...this.#driverLibraries];
    const files = await Promise.all(paths.map(async (given) => {
      const [path, real] = await look(
        ["file", given],
        () => this.#home.orLastKnown(resolve(given), namesOfFile),
      );
      if (path === undefined || real === undefined) return [];
      return await this.canRead(path) && await this.canRead(real) ? [{ path, real }] : [];
    }));
    return files.flat();
  }

  /** Like `namesOf`, for a path that a job can do without. Bubblewrap fails if it cannot reach one. */
  async #readableNames(path: string): Promise<readonly string[]> {
    const names = await namesOf(path);
    const areReadable = await Promise.all([...new Set(names)].map((name) => this.canRead(name)));
    return areReadable.includes(false) ? [] : names;
  }

  /** Tests the sandbox by running bubblewrap inside it, the one program that is sure to exist. */
  async #selfTest(): Promise<void> {
    const environment: ProcessVariables = {};
    const needs = { environment, programs: [this.#bubblewrap], data: [], inputs: [], outputs: [] };
    const [, ...args] = await this.#commandPrefix("/tmp", needs, this.#lookups.of(undefined));
    await tryBubblewrap(this.#bubblewrap, args);
  }
}

/**
 * Identifies the files and folders that a plan's sandbox mounts. A running sandbox keeps showing one
 * that has been replaced since, and stops hiding a secret that has.
 *
 * @param ignored A path at which something else is mounted.
 */
export async function mountedFiles({ sandbox = [] }: RunPlan, ignored: string): Promise<string[]> {
  const paths = new Set(sandbox.filter((arg) => arg.startsWith("/") && arg !== ignored));
  const identities = [...paths].map(async (path) => {
    // A mount keeps its inode in use, so no other file can get that number.
    const info = await ifAccessible(path, Deno.stat);
    return info === undefined ? [] : [`${info.dev} ${info.ino} ${path}`];
  });
  return (await Promise.all(identities)).flat();
}

/**
 * Creates `/dev/nvidia-uvm`. CUDA normally does so at its first use after boot, but with a setuid
 * helper that cannot gain privileges inside a sandbox.
 */
async function makeMemoryDevice(env: (name: string) => string | undefined): Promise<void> {
  const devices = await readdir("/dev");
  if (!devices.includes("nvidiactl") || devices.includes("nvidia-uvm")) return;
  const program = await findExecutable("nvidia-modprobe", env, ["/usr/bin"]);
  if (program === undefined) return;
  // If this fails, the trainer's self-test reports CUDA's error.
  await new Deno.Command(program, { args: ["-u", "-c=0"], stdin: "null" }).output();
}

/** Returns `path` and its real path, or nothing if it is missing or inaccessible. */
async function namesOf(path: string): Promise<readonly string[]> {
  const real = await ifAccessible(path, Deno.realPath);
  return real === undefined ? [] : [path, real];
}

async function allNamesOf(paths: readonly string[]): Promise<readonly string[]> {
  return (await Promise.all([...new Set(paths)].map(namesOf))).flat();
}

/** Lists `folder`, without hidden files. */
async function modelsIn(folder: string): Promise<readonly string[]> {
  const names = await ifAccessible(folder, (path) => readdir(path)) ?? [];
  return names.filter((name) => !name.startsWith(".")).slice(0, MODELS_MAX).map((name) =>
    join(folder, name)
  );
}

/** Returns the targets of the worker's symlinks below `folder`, and the folders of target files. */
async function symlinkTargets(folder: string): Promise<readonly string[]> {
  const places = new Set<string>();
  for (const link of await ifAccessible(folder, () => Promise.try(symlinksIn, folder)) ?? []) {
    const [, place] = await namesOf(link);
    if (place === undefined) continue;
    places.add(place);
    if ((await Deno.stat(place)).isFile) places.add(dirname(place));
  }
  return [...places];
}

/** The folder is on the worker's own disk. Only the links' targets may hang. */
function symlinksIn(folder: string): string[] {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  return [...Deno.readDirSync(folder)].flatMap(({ name, isSymlink, isDirectory }) =>
    isSymlink ? [join(folder, name)] : isDirectory ? symlinksIn(join(folder, name)) : []
  );
}
