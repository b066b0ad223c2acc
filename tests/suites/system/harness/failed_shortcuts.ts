/** Finds the shortcuts that jobs have turned off. Their results are right, so they hide the fault. */

import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import type { Lab } from "../../../../lib/demo/lab/lab.ts";
import { RunFolder } from "../../../../lib/files/jobs/run_folder.ts";
import { jobFolders } from "./supervised_run.ts";

/** Returns each `[shortcut_off]` line in the logs of a lab's jobs, after the ID of its job. */
export function failedShortcuts({ folder }: Lab): string[] {
  return jobFolders(join(folder, "home", "workers")).flatMap((job) => {
    const { output } = new RunFolder(join(job, "run"));
    const log = existsSync(output) ? Deno.readTextFileSync(output) : "";
    return (log.match(/\[shortcut_off\].*/g) ?? []).map((line) => `${basename(job)}: ${line}`);
  });
}
