/** Limits the memory in which a training caches its frames. `frame_cache.py` applies the limit. */

import type { RunnerCommand } from "./runner_command.ts";

/** The variable with the limit. */
export const FRAME_CACHE_VARIABLE = "SLEAP_RTC_FRAME_CACHE";

/** What a trainer needs besides its cache. */
const TRAINER_BYTES = 2 * 1024 ** 3;

/**
 * Returns the size of the cache for each of a job's GPUs: half of what the trainer leaves of that
 * GPU's share. The other half is for batches, evaluation and other programs.
 *
 * @param slots The number of jobs that the worker can run at once.
 * @param gpus The number of slots that this job has.
 */
export function frameCacheBytes(
  { limitBytes, availableBytes }: { readonly limitBytes: number; readonly availableBytes: number },
  { slots, gpus }: { readonly slots: number; readonly gpus: number },
): number {
  const share = Math.min(limitBytes / Math.max(1, slots), availableBytes / Math.max(1, gpus));
  return Math.max(0, Math.floor((share - TRAINER_BYTES) / 2));
}

/** Passes the limit to a training. Without one, it keeps sleap-nn's default. */
export function withFrameCache(command: RunnerCommand, bytes: number | undefined): RunnerCommand {
  if (bytes === undefined) return command;
  const { inherit, set } = command.environment;
  const limit = { [FRAME_CACHE_VARIABLE]: String(bytes) };
  return { ...command, environment: { inherit, set: { ...set, ...limit } } };
}
