/** Limits the loader processes of a training on a GPU. `loader_processes.py` applies the limits. */

import type { Executables, RunnerCommand } from "./runner_command.ts";

/** The variable with each GPU's cores and bytes of memory. */
export const LOADERS_VARIABLE = "SLEAP_RTC_LOADERS";

/** Returns the memory for one GPU's loaders: half of what its trainer and a full cache leave. */
export function loaderBytes(frameCacheBytes: number): number {
  return Math.floor(frameCacheBytes / 2);
}

/** Passes the limits to a training. Without them, it keeps sleap-nn's default. */
export function withLoaders(
  command: RunnerCommand,
  { cores = 1, loaderBytes }: Pick<Executables, "cores" | "loaderBytes">,
): RunnerCommand {
  if (loaderBytes === undefined) return command;
  const { inherit, set } = command.environment;
  const limits = { [LOADERS_VARIABLE]: `${cores},${loaderBytes}` };
  return { ...command, environment: { inherit, set: { ...set, ...limits } } };
}
