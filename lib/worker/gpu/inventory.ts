/** Detects this machine's GPUs through NVML, falling back to `nvidia-smi`. */

import { errorMessage } from "../../base/error_message.ts";
import { findExecutable } from "../../os/executable.ts";
import { findAppleGpu } from "./apple_gpu.ts";
import type { DriverDeadlines, GpuReading, GpuSource } from "./gpu.ts";
import { NvidiaSmi } from "./nvidia_smi.ts";
import { openNvml } from "./nvml.ts";
import { visibleGpus } from "./visibility.ts";

/** Where drivers install `nvidia-smi` if it is not on PATH. */
const SMI_FOLDERS = [
  "/usr/bin",
  "/usr/lib/wsl/lib",
  "C:\\Windows\\System32",
  "C:\\Program Files\\NVIDIA Corporation\\NVSMI",
];

export type GpuInventory =
  | {
    readonly state: "found";
    readonly source: GpuSource;
    /** All GPUs that the driver lists. */
    readonly gpus: readonly GpuReading[];
    /** The GPUs that this process may use. */
    readonly visible: readonly GpuReading[];
    /** The variable that hides the others. */
    readonly by: string | undefined;
    /** Why a preferred interface was not used. */
    readonly why: readonly string[];
  }
  /** An Apple Silicon Mac. Its GPU has no memory of its own, and no driver to query. */
  | { readonly state: "apple"; readonly model: string }
  /** There is no NVIDIA GPU. `why` lists what was tried. */
  | { readonly state: "none"; readonly why: readonly string[] }
  /** A driver is installed, but querying it failed. */
  | { readonly state: "failed"; readonly why: readonly string[] };

export interface InventoryOptions extends DriverDeadlines {
  readonly env: (name: string) => string | undefined;
  /** Names or paths of NVML. Defaults to the system's. */
  readonly libraries?: readonly string[];
  /** Folders to search for `nvidia-smi` besides PATH. Defaults to the drivers' locations. */
  readonly smiFolders?: readonly string[];
  /** The processor of a Mac; this computer's by default, if it is one. */
  readonly macProcessor?: string;
}

/** Returns the path of `nvidia-smi`, if it is installed. */
export function findNvidiaSmi(
  { env, smiFolders = SMI_FOLDERS }: InventoryOptions,
): Promise<string | undefined> {
  return findExecutable("nvidia-smi", env, smiFolders);
}

/** Detects GPUs. The caller must close the returned source. */
export async function takeInventory(options: InventoryOptions): Promise<GpuInventory> {
  const { env } = options;
  const model = findAppleGpu(env, options.macProcessor);
  if (model !== undefined) return { state: "apple", model };
  const why: string[] = [];
  let state: "none" | "failed" = "none";
  const ways = [
    async () => {
      const opening = await openNvml(options);
      if (opening.state === "open") return opening.source;
      why.push(opening.why);
      return undefined;
    },
    async () => {
      const path = await findNvidiaSmi(options);
      if (path === undefined) why.push("nvidia-smi was not found");
      return path === undefined ? undefined : new NvidiaSmi(path, options);
    },
  ];
  for (const way of ways) {
    let source: GpuSource | undefined;
    try {
      source = await way();
      if (source === undefined) continue;
      const gpus = await source.list();
      if (gpus.length === 0) {
        why.push(`${source.way} found no GPU`);
        await source.close();
        continue;
      }
      const { gpus: visible, by } = visibleGpus(gpus, env);
      return { state: "found", source, gpus, visible, by, why };
    } catch (error) {
      state = "failed";
      why.push(errorMessage(error));
      await source?.close().catch((reason: unknown) => why.push(String(reason)));
    }
  }
  return { state, why };
}
