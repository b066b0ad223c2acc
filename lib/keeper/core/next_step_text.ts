/** Says what a task waits for, until when, and what its owner can do about it. */

import type { JobId, PeerId } from "../../base/id.ts";
import { count } from "../../text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { NextStep } from "./next_step.ts";

/** Dependencies that a sentence names. */
const NAMED_MAX = 4;
const HOLDINGS = {
  inputs: "Its inputs are on",
  run: "Its run, and any results of it, are on",
  results: "Its results are on",
} as const;

/**
 * Describes the step, unless a run or a download shows its own progress, or the task has ended.
 *
 * @param hasFault Whether the reader has just been told why the last attempt to start it failed.
 */
export function nextStepText(
  id: JobId,
  step: NextStep,
  wallMs: number,
  { hasFault = false } = {},
): string | undefined {
  switch (step.actor) {
    case "nobody":
    case "runner":
    case "owner":
      return undefined;
    case "keeper":
      // The deadline is weeks away, and would read as an estimate of the wait for a GPU.
      return startText(id, step, hasFault);
    case "submitter":
      return startText(id, step, hasFault) + limitText(step, wallMs);
    case "offline_workers":
      return offlineText(step.have, step.workers) + limitText(step, wallMs);
    default:
      return step satisfies never;
  }
}

/** Says which workers have left with something that a task needs, and how to get it back. */
export function offlineText(have: keyof typeof HOLDINGS, workers: readonly PeerId[]): string {
  const [verb, which] = workers.length === 1 ? ["has", "that worker"] : ["have", "one of them"];
  return `${HOLDINGS[have]} ${
    workers.map(workerName).join(" and ")
  }, which ${verb} left the room. ` +
    `Start ${which} again with the same --name and --folder.`;
}

function startText(
  id: JobId,
  step: Extract<NextStep, { actor: "keeper" | "submitter" }>,
  hasFault: boolean,
): string {
  if (step.waitsFor.length > 0) {
    const awaited = step.waitsFor.length > NAMED_MAX
      ? count(step.waitsFor.length, "other task")
      : step.waitsFor.join(" and ");
    return `It starts when an online worker has the results of ${awaited}.`;
  }
  if (step.actor === "keeper") {
    const condition = hasFault ? "that problem is solved and " : "";
    return `${workerName(step.worker)} starts it when ${condition}a suitable GPU is free.`;
  }
  return `No worker has its inputs, so it needs \`sleap-rtc follow ${parentJobId(id)}\` ` +
    "on the computer that submitted it.";
}

function limitText(step: Extract<NextStep, { untilMs: number }>, wallMs: number): string {
  if (step.untilMs === Infinity || step.untilMs <= wallMs) return "";
  return ` The wait ends in ${formatDuration(step.untilMs - wallMs)} at the latest.`;
}
