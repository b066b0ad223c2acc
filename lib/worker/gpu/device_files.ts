/** Creates NVIDIA's device files, which some systems lack after a boot. */

import { readdir } from "node:fs/promises";
import { findNvidiaSmi, type InventoryOptions } from "./inventory.ts";
import { NvidiaSmi } from "./nvidia_smi.ts";

/**
 * Creates `/dev/nvidiactl` and `/dev/nvidiaN` if they are missing, by running `nvidia-smi` once.
 *
 * The first program that uses a GPU normally creates them, through the setuid helper
 * nvidia-modprobe(1). A job cannot, because setuid has no effect in its sandbox, and it would find no
 * GPU. Call this before the sandbox is opened.
 */
export async function makeDeviceFiles(options: InventoryOptions): Promise<void> {
  if (Deno.build.os !== "linux") return;
  if ((await readdir("/dev")).some((name) => /^nvidia\d+$/.test(name))) return;
  const program = await findNvidiaSmi(options);
  if (program === undefined) return;
  // If this fails, the trainer's self-test reports CUDA's error.
  await Promise.allSettled([new NvidiaSmi(program, options).list()]);
}
