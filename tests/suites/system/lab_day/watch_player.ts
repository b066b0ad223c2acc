/** Starts, feeds and kills the watch of a folder. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command, DayLab } from "./day_lab.ts";
import type { Action, PlannedJob } from "./schedule.ts";
import { until } from "./step_wait.ts";

/** Saving takes only tenths of a second. */
const SAVING_POLL_MS = 10;

/** Performs one step. */
export async function onWatch(
  job: PlannedJob,
  action: Action<"watch">,
  lab: DayLab,
): Promise<void> {
  const recorded = job.inputs.filter((input) => input in lab.project.versions);
  const watch = runningWatch(lab);
  switch (action) {
    case "start": {
      if (watch !== undefined) return;
      const args = [...lab.project.submission(job, undefined), "--output", lab.watchOutput(job)];
      return void lab.run(lab.computer(job.person), args, { role: "watch", plan: job });
    }
    case "record":
      return await lab.project.save(job, job.inputs[recorded.length] ?? "");
    case "await saving": {
      const prefix = recorded.at(-1)?.replace("mp4", "predictions") ?? "";
      const hasArrived = (path: string) => path.includes(prefix) && path.endsWith(".slp");
      const isOver = () => !watch?.isRunning || watchResults(job, lab).some(hasArrived);
      return await until(isOver, { pollMs: SAVING_POLL_MS });
    }
    case "await receipt": {
      const folder = join(lab.computer(job.person).home, "jobs", "tasks");
      const hasReceipt = (name: string) => {
        const text = name.endsWith(".jsonl") ? readFileSync(join(folder, name), "utf8") : "";
        return text.includes(recorded.at(-1) ?? "") && text.includes('"is_fetched":true');
      };
      const isOver = () => !watch?.isRunning || pathsIn(folder).some(hasReceipt);
      return await until(isOver, { pollMs: SAVING_POLL_MS });
    }
    case "kill":
      if (watch === undefined) return;
      watch.wasInterrupted = true;
      watch.program.signal("SIGKILL");
      return await until(() => !watch.isRunning);
    default:
      return action satisfies never;
  }
}

/** Returns the watch, if one runs. */
export function runningWatch({ commands }: DayLab): Command | undefined {
  return commands.find(({ purpose, isRunning }) => purpose.role === "watch" && isRunning);
}

/** Returns the paths in a watch's results folder, with those of unfinished downloads. */
export function watchResults(job: PlannedJob, lab: DayLab): string[] {
  return pathsIn(lab.watchOutput(job));
}

function pathsIn(folder: string): string[] {
  try {
    return readdirSync(folder, { recursive: true, encoding: "utf8" });
  } catch (error) {
    // The folder does not exist yet, or a download has just been moved into place.
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return [];
    throw error;
  }
}
