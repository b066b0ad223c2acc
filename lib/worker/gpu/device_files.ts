/**
 * Creates NVIDIA's device files after a boot. Some systems leave that to the first program that uses a
 * GPU, which runs a setuid helper (nvidia-modprobe(1)). In a sandbox, that gains no privileges.
 */

import { readdir } from "node:fs/promises";
import { findNvidiaSmi, type InventoryOptions } from "./inventory.ts";
import { NvidiaSmi } from "./nvidia_smi.ts";

/** Queries the driver once, which creates `/dev/nvidiactl` and `/dev/nvidiaN` if they are missing. */
export async function makeDeviceFiles(options: InventoryOptions): Promise<void> {
  if (Deno.build.os !== "linux") return;
  if ((await readdir("/dev")).some((name) => /^nvidia\d+$/.test(name))) return;
  const program = await findNvidiaSmi(options);
  if (program === undefined) return;
  // If this fails, the trainer's self-test reports CUDA's error.
  await Promise.allSettled([new NvidiaSmi(program, options).list()]);
}
