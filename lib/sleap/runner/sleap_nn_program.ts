/** Describes a worker's installation of sleap-nn, and builds the commands that run it. */

import { withCpuDevice } from "./cpu_device.ts";
import { type Executables, pythonCommand, type RunnerCommand } from "./runner_command.ts";

export const SLEAP_NN_PROGRAM = {
  name: "sleap-nn",
  besides: ["sleap"],
  tools: ["sleap", "sleap-nn", "sleap-connect"],
  advice: "install it with `sleap-rtc trainer install` or --install-trainer, use --sleap-nn " +
    "PATH, or test without it using --runner demo",
} as const;

/**
 * If it is `1`, a trainer whose Python is out of reach runs as a plain command, without any fix. That
 * is for stand-ins in tests.
 */
export const PLAIN_TRAINER_VARIABLE = "SLEAP_RTC_PLAIN_TRAINER";

/** Returns `undefined` for a plain trainer. */
export function trainerPythonOf({ programs }: Omit<Executables, "self">): string | undefined {
  return programs[SLEAP_NN_PROGRAM.name]?.python;
}

export function trainerVersionOf({ programs }: Omit<Executables, "self">): string | undefined {
  return programs[SLEAP_NN_PROGRAM.name]?.version;
}

/** Runs sleap-nn inside the program `entry`, or a plain trainer by itself. */
export function sleapNnCommand(
  { programs, hidesGpus }: Executables,
  given: readonly string[],
  entry: readonly string[],
): RunnerCommand {
  const program = programs[SLEAP_NN_PROGRAM.name];
  if (program === undefined) {
    throw new Error(`sleap-nn is not installed on this worker; ${SLEAP_NN_PROGRAM.advice}`);
  }
  const { path, python } = program;
  const args = hidesGpus ? withCpuDevice(given) : given;
  if (python === undefined) return pythonCommand(path, args);
  return pythonCommand(python, [...entry, ...args]);
}
