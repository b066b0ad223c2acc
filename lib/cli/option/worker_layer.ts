/** Turns the flags that `worker` and `pool` share into settings. */

import type { Layer, SandboxChoice } from "../../settings/config.ts";
import { mapsOf, mountsOf } from "./mount_option.ts";

/**
 * Converts the flags to settings.
 *
 * @throws {UsageError} If a mount or a map is malformed.
 */
export function workerLayer(
  flags: {
    readonly name: string | undefined;
    readonly folder: string | undefined;
    readonly gpuMemory: number | undefined;
    readonly gpuModel?: string | undefined;
    readonly sleapNn: string | undefined;
    readonly sandbox: SandboxChoice | undefined;
    readonly keepDays?: number | undefined;
    readonly tags?: readonly string[];
    readonly mounts: readonly string[];
    readonly maps: readonly string[];
  },
): Layer {
  const { name, folder, gpuMemory, gpuModel, sleapNn, sandbox, keepDays, tags = [] } = flags;
  const mounts = mountsOf(flags.mounts);
  const maps = mapsOf(flags.maps);
  return {
    ...(name === undefined ? {} : { "worker.name": { value: name, from: "--name" } }),
    ...(folder === undefined ? {} : { "worker.folder": { value: folder, from: "--folder" } }),
    ...(gpuMemory === undefined
      ? {}
      : { "worker.gpu_memory_mb": { value: gpuMemory, from: "--gpu-memory" } }),
    ...(gpuModel === undefined
      ? {}
      : { "worker.gpu_model": { value: gpuModel, from: "--gpu-model" } }),
    ...(sleapNn === undefined ? {} : { "worker.sleap_nn": { value: sleapNn, from: "--sleap-nn" } }),
    ...(sandbox === undefined ? {} : { "worker.sandbox": { value: sandbox, from: "--sandbox" } }),
    ...(keepDays === undefined
      ? {}
      : { "worker.keep_results_days": { value: keepDays, from: "--keep-results-days" } }),
    ...(mounts.length === 0 ? {} : { "worker.mounts": { value: mounts, from: "--mount" } }),
    ...(maps.length === 0 ? {} : { maps: { value: maps, from: "--map" } }),
    ...(tags.length === 0 ? {} : { "worker.tags": { value: [...tags], from: "--tag" } }),
  };
}
