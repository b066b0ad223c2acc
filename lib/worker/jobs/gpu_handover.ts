/** Decides when a run that has finished its GPU work may ask for a CPU slot. */

import { SECOND_MS } from "../../base/time.ts";
import { pause } from "../../os/pause.ts";

/**
 * The free memory that the next job needs to start beside the run. Higher: small machines never use
 * CPU slots; lower: the kernel may kill one of the two.
 */
export const HANDOVER_BYTES = 3 * 1024 ** 3;
/** The first pause between two checks. It doubles, since each may start `nvidia-smi`. */
const RETRY_MS = 100;
const RETRY_MS_MAX = 5 * SECOND_MS;

/** The state of a run and its machine. */
export interface HandoverInfo {
  /** Whether the driver shows that the run has freed its GPUs. Its word alone is not enough. */
  readonly isGpuFree: () => Promise<boolean>;
  /** The free memory that no CPU stage has claimed. */
  readonly availableBytes: () => number;
}

/** Waits until another job could use the run's GPUs. Returns false if the run has `ended` first. */
export async function awaitHandover(
  { isGpuFree, availableBytes }: HandoverInfo,
  ended: AbortSignal,
): Promise<boolean> {
  for (let ms = RETRY_MS; !ended.aborted; ms = Math.min(2 * ms, RETRY_MS_MAX)) {
    if (availableBytes() >= HANDOVER_BYTES && await isGpuFree()) return !ended.aborted;
    await pause(ms, ended);
  }
  return false;
}
