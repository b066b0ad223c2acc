/** Measures the time and the peak memory of one command. Linux only. */

import { HOUR_MS } from "../../../lib/base/time.ts";
import { Program } from "../../../lib/demo/lab/program.ts";
import { rounded } from "../../../tests/support/statistics.ts";
import { endsWith } from "../../../tests/suites/system/harness/stage.ts";
import { ProcessMeter } from "./process_meter.ts";

export type ProgramCost = { readonly ms: number; readonly peak_mb: number };

export async function measureProgram(
  options: ConstructorParameters<typeof Program>[0],
): Promise<ProgramCost> {
  const since = performance.now();
  const program = new Program(options);
  using meter = new ProcessMeter(program);
  await endsWith(program, 0, HOUR_MS);
  return { ms: rounded(performance.now() - since), peak_mb: rounded(meter.peakMb) };
}
