/** Runs a short Python program that belongs to no job. */

import type { RunPlan } from "../../files/jobs/run_folder.ts";
import { PlannedProcess } from "./planned_process.ts";
import { TrainerOutput } from "./trainer_output.ts";

/**
 * Returns the last line of the program's error, or `undefined` if it succeeds.
 *
 * @throws {Error} If Python cannot be started.
 */
export async function pythonFault(plan: RunPlan, limitMs: number): Promise<string | undefined> {
  const process = await PlannedProcess.start(plan);
  const timer = setTimeout(() => process.kill(), limitMs);
  let last = "its Python has failed or not answered";
  const outputs = [process.stdout, process.stderr].map((stream) =>
    new TrainerOutput(stream, ({ text }) => last = text.trim() || last).read()
  );
  const [{ code }] = await Promise.all([process.status, ...outputs])
    .finally(() => clearTimeout(timer));
  return code === 0 ? undefined : last;
}
