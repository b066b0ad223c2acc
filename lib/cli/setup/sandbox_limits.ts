/** Adapts a starting worker to what its sandbox keeps from jobs: root's privileges, and NVIDIA's MPS. */

import type { Log } from "../../base/log.ts";
import { UsageError } from "../../base/usage_error.ts";
import { CLOSED_TO_JOBS, type MountTable } from "../../files/mounts/mount_table.ts";
import type { Environment } from "../../settings/config.ts";
import { mpsVariable } from "../../worker/gpu/mps.ts";
import type { Sandbox } from "../../worker/trainer/sandbox.ts";
import type { OfferedSlot } from "../../worker/worker_slots.ts";

/** Returns the mounts as jobs see them, and warns of each that they cannot enter at all. */
export async function mountsInSandbox(
  mounts: MountTable,
  sandbox: Pick<Sandbox, "canRead">,
  log: Log,
): Promise<MountTable> {
  const restricted = mounts.restrictedBy((path) => sandbox.canRead(path));
  for (const label of mounts.labels) {
    if (!await restricted.isClosed(`${label}:`)) continue;
    log.write("warning", `Files must be uploaded, because the mount ${label} ${CLOSED_TO_JOBS}`);
  }
  return restricted;
}

/**
 * A client of MPS needs the host's shared memory, and the socket that controls the server. Without them,
 * CUDA silently runs beside MPS (nvidia-cuda-mps-control(1)), and takes the whole GPU.
 *
 * @throws {UsageError} If the worker offers a GPU, and its jobs are meant to use MPS.
 */
export function refuseMps(
  slots: readonly Pick<OfferedSlot, "memoryMb">[],
  env: Environment,
): void {
  const name = mpsVariable(env);
  if (name === undefined || slots.every(({ memoryMb }) => memoryMb === 0)) return;
  throw new UsageError(
    `${name} is set, but jobs in the sandbox cannot reach MPS, and would exceed their share of the GPU. Add --sandbox off, or unset the variable if the GPU is not shared through MPS.`,
  );
}
