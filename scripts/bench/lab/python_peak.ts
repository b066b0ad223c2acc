/** Measures the peak memory of a Python program. Linux only. */

import { pythonOutput } from "../../../tests/suites/system/harness/paced_sleap_nn.ts";

/** `ru_maxrss` would include the memory of the process that started Python. */
const REPORT_PEAK = `import atexit
atexit.register(lambda: print(open("/proc/self/status").read().split("VmHWM:")[1].split()[0]))
`;

/** Runs the source `program`, and returns its peak in MB. */
export async function peakMbOf(
  python: string,
  program: string,
  args: readonly string[],
): Promise<number> {
  const printed = await pythonOutput(python, "-c", REPORT_PEAK + program, ...args);
  return Number(printed.trim().split("\n").at(-1)) * 1_024 / 1e6;
}
