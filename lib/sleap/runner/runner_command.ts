/** Types and builders for a job's commands: programs, paths and an allowlisted environment. */

import { INHERITED, INHERITED_BY_PYTHON, LOCAL_VARIABLE } from "./inherited_variable.ts";
import type { Shortcut } from "./shortcut.ts";

/** The absolute paths of a job's files, all within its folder on this worker. */
export interface RunnerPaths {
  /** Maps a manifest path to the file to open. For labels, that may be a relinked copy. */
  inputOf(path: string): string;
  /** The trainer's output folder. */
  readonly output: string;
  /** The folder with the job's text files (`RunnerJob.texts`). */
  readonly texts: string;
  /** A JSON file of pairs: a path on this worker, and the owner's path for the same file. */
  readonly names: string;
  /** The SHA-256 of uploaded weights, by their paths on this worker. */
  readonly digests?: Readonly<Record<string, string>>;
}

/** An installed program that a runner needs. Its paths are absolute. */
export interface InstalledProgram {
  readonly path: string;
  /** Absent if neither its metadata nor the program reports it. */
  readonly version?: string;
  /** Whether `version` is known only from its answer to `--version`. */
  readonly isVersionReported?: boolean;
  /** Whether it was installed from a repository or folder, and so may differ from that release. */
  readonly isFromSource?: boolean;
  /** Whether its environment is known to lack the package that loads `pretrained` backbones. */
  readonly lacksTransformers?: boolean;
  /** Whether `sleap-rtc trainer install` installed it. */
  readonly isManaged?: boolean;
  /** The Python that runs it. A running worker lacks it only for a plain trainer. */
  readonly python?: string;
  /** The environment that `path` gives to that Python, if it is a wrapper script. */
  readonly wrapper?: WrapperVariables;
  /** The folder with its metadata, if `path` is a wrapper script. */
  readonly packageFolder?: string;
}

/** The variables that a wrapper script sets and removes. */
export interface WrapperVariables {
  readonly set: Readonly<Record<string, string>>;
  readonly unset: readonly string[];
}

/** Names a trainer's wrapper script, so that the sandbox shows the files that it mentions. */
export const WRAPPER_VARIABLE = "SLEAP_RTC_WRAPPER";

/** A custom command that the worker's owner allows. `program` is absolute. */
export interface DeclaredCommand {
  readonly program: string;
  /** `{files}` expands to the job's files, and `{output}` to the folder of results. */
  readonly args: readonly string[];
}

/** What this worker can run. */
export interface Executables {
  /** The runners' programs, by name. */
  readonly programs: Readonly<Record<string, InstalledProgram>>;
  /** Further versions of sleap-nn. `trainer_choice.ts` moves a job's version into `programs`. */
  readonly otherTrainers?: readonly InstalledProgram[];
  /** The custom commands, by name. */
  readonly commands?: Readonly<Record<string, DeclaredCommand>>;
  /** Further variables that jobs inherit, as in {@linkcode EnvironmentPlan.passed}. */
  readonly passedVariables?: readonly string[];
  /** The UUIDs of the GPUs that the job may use; without any, it sees what the worker sees. */
  readonly gpuUuids?: readonly string[];
  /** Whether the worker offers a GPU that it does not query, as with `--gpu-memory` alone. */
  readonly hasUnlistedGpu?: boolean;
  /** Whether jobs must stay off all GPUs. sleap-nn would take any that it sees. */
  readonly hidesGpus?: boolean;
  /** Whether this system's PyTorch lacks NCCL, so that a training can use only one GPU. */
  readonly lacksNccl?: boolean;
  /** The memory in which each process of a training may cache frames. */
  readonly frameCacheBytes?: number;
  /** The memory for the loader processes of each of a training's GPUs. */
  readonly loaderBytes?: number;
  /** The shortcuts that the job must not use. */
  readonly shortcutsOff?: readonly Shortcut[];
  /** Each GPU's share of the worker's cores. */
  readonly cores?: number;
  /** This program, and the arguments before its subcommand. */
  readonly self: { readonly executable: string; readonly leading: readonly string[] };
  /** A part of this program that starts faster, and runs `job-stages`. Default: `self`. */
  readonly stageRunner?: Executables["self"];
}

/** Returns the number of GPUs that a job with these executables must use. */
export function gpuCount(
  { gpuUuids = [], hasUnlistedGpu = false }: Pick<Executables, "gpuUuids" | "hasUnlistedGpu">,
): number {
  return hasUnlistedGpu ? 1 : gpuUuids.length;
}

/** The variables a trainer sees: some of the worker's own, and some that we set. */
export interface EnvironmentPlan {
  /** The variables to inherit without their secrets, as patterns for `isListed`. */
  readonly inherit: readonly string[];
  /** Further patterns, from the settings. Only a variable that they name in full keeps its secret. */
  readonly passed?: readonly string[];
  readonly set: Readonly<Record<string, string>>;
  /** The trainer's Python. Its own CUDA libraries go before any that are inherited. */
  readonly python?: string;
  /** Changes what is inherited. It cannot change `set`, which has the job's GPUs and safeguards. */
  readonly wrapper?: WrapperVariables;
}

/** The `CUDA_VISIBLE_DEVICES` that hides all GPUs. */
export const NO_CUDA_DEVICES = "-1";

/** A command to run without a shell. */
export interface RunnerCommand {
  readonly executable: string;
  readonly args: readonly string[];
  readonly environment: EnvironmentPlan;
}

/**
 * Makes `torch.load` restore only tensors and plain values, although sleap-nn asks it for any object.
 * PyTorch refuses to load anything if the opposite variable is inherited too.
 */
const WEIGHTS_ONLY = { TORCH_FORCE_WEIGHTS_ONLY_LOAD: "1", TORCH_FORCE_NO_WEIGHTS_ONLY_LOAD: "0" };

/** Builds a command with the environment that Python and PyTorch need. */
export function pythonCommand(executable: string, args: readonly string[]): RunnerCommand {
  return {
    executable,
    args,
    environment: {
      inherit: [...INHERITED, ...INHERITED_BY_PYTHON],
      // Unbuffered, so that lines arrive at once; UTF-8, so that they can be decoded.
      set: {
        PYTHONUNBUFFERED: "1",
        PYTHONIOENCODING: "utf-8",
        [LOCAL_VARIABLE]: "1",
        ...WEIGHTS_ONLY,
      },
    },
  };
}

/** Builds a command that runs this program. */
export function ownCommand({ self }: Executables, args: readonly string[]): RunnerCommand {
  return {
    executable: self.executable,
    args: [...self.leading, ...args],
    environment: { inherit: [...INHERITED, "DENO_DIR"], set: { NO_COLOR: "1" } },
  };
}
