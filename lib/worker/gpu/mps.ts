/** Recognizes a GPU that is shared through NVIDIA's Multi-Process Service (MPS). */

import { readProcFile } from "../../os/platform/proc_file.ts";
import type { GpuProcess } from "./gpu.ts";

/** Schedulers and owners set these to give a process its share of a GPU, or to select an MPS server. */
const MPS_VARIABLES = [
  "CUDA_MPS_ACTIVE_THREAD_PERCENTAGE",
  "CUDA_MPS_PINNED_DEVICE_MEM_LIMIT",
  "CUDA_MPS_PIPE_DIRECTORY",
];
/** Linux keeps 15 characters of `nvidia-cuda-mps-server`. */
const SERVER_NAME = "nvidia-cuda-mps";

type Variables = (name: string) => string | undefined;

/** Returns the name of a variable that asks for MPS, if one is set. */
export function mpsVariable(env: Variables): string | undefined {
  return MPS_VARIABLES.find((name) => env(name));
}

/**
 * Whether a job outside the sandbox would become a client of an MPS server, which exclusive mode does
 * not keep out. A container hides the server's process, so a variable counts too.
 */
export async function isSharedThroughMps(
  processes: readonly GpuProcess[],
  env: Variables,
): Promise<boolean> {
  if (mpsVariable(env) !== undefined) return true;
  const names = await Promise.all(processes.map(({ pid }) => readProcFile(`/proc/${pid}/comm`)));
  return names.some((name) => name?.trim() === SERVER_NAME);
}
