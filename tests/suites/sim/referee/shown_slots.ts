/** Checks that the published status of each slot matches its real state. */

import type { WatchedJobService } from "../job/job_watcher.ts";
import { Violation } from "./violation.ts";

/**
 * Checks that a slot is shown as available if and only if no job holds it, and otherwise names the
 * job.
 */
export function checkShown({ isClosed, jobs, name, shown }: WatchedJobService): void {
  for (const [slot, { status, current_job }] of shown.entries()) {
    const { jobId, sequence } = jobs.find(({ slots }) => slots.includes(slot)) ?? {};
    const held = sequence === undefined ? "reserved" : "busy";
    const wanted = isClosed ? "draining" : jobId === undefined ? "available" : held;
    if (status === "left" ? isClosed : status === wanted && current_job?.job_id === jobId) continue;
    const does = jobId === undefined
      ? "is free"
      : `${sequence === undefined ? "is leased to" : "runs"} ${jobId}`;
    const said = `${status} with ${current_job?.job_id ?? "no job"}`;
    throw new Violation(`${name} shows itself ${said}, although its slot ${does}`);
  }
}

/**
 * Checks that the room state immediately shows each slot's status. A free slot may show as reserved
 * for a queued job.
 */
export function checkRoomState({ name, known, shown }: WatchedJobService): void {
  if (known === undefined) return;
  for (const [slot, { status }] of shown.entries()) {
    const stored = known[slot]?.status;
    if (stored === status || (status === "available" && stored === "reserved")) continue;
    throw new Violation(`${name} is ${status}, and ${stored} in the room state`);
  }
}
