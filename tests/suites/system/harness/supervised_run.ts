/** Finds the running trainers of a lab's workers through their job folders. */

import { join } from "node:path";
import { RunFolder } from "../../../../lib/files/jobs/run_folder.ts";
import { eventually, HANG_MS } from "./condition.ts";
import type { Stage } from "./stage.ts";

/** A running trainer and its supervisor. */
export interface SupervisedRun {
  readonly jobFolder: string;
  readonly trainer: number;
  readonly supervisor: number;
}

/** Returns the trainers that are running. */
export async function supervisedRuns({ folder }: Stage): Promise<readonly SupervisedRun[]> {
  const runs: SupervisedRun[] = [];
  for (const jobFolder of jobFolders(join(folder, "home", "workers"))) {
    const run = new RunFolder(join(jobFolder, "run"));
    const trainer = await run.trainer();
    const supervisor = await run.supervisor();
    if (trainer === undefined || supervisor === undefined || await run.end() !== undefined) {
      continue;
    }
    runs.push({ jobFolder, trainer: trainer.pid, supervisor: supervisor.pid });
  }
  return runs;
}

/** Asks the supervisors of orphaned trainers to end them, and waits until they have. */
export async function endTrainers(stage: Stage): Promise<void> {
  for (const { supervisor } of await supervisedRuns(stage)) Deno.kill(supervisor, "SIGTERM");
  await eventually(
    "no trainer",
    async () => (await supervisedRuns(stage)).length === 0 || undefined,
    HANG_MS,
  );
}

/** Lists the folders of all jobs of all `workers`. */
export function jobFolders(workers: string): readonly string[] {
  const below = (folder: string) =>
    [...Deno.readDirSync(folder)].map(({ name }) => join(folder, name));
  return below(workers).flatMap((worker) => below(join(worker, "jobs")));
}
