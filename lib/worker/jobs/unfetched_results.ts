/** Says whose undownloaded results take up a worker's disk, and how to free that space. */

import type { JobId } from "../../base/id.ts";
import { diskAmount } from "../../os/disk_space.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { count } from "../../text/amount.ts";

/** The people who are named. A refusal has at most 1,000 characters. */
const PEOPLE_MAX = 4;

/** The folder of a run whose results nobody has downloaded. */
export interface UnfetchedRun {
  readonly id: JobId;
  /** Absent if the folder is damaged. */
  readonly person: string | undefined;
  readonly bytes: number;
}

/** Returns the sentences that follow a report of a full disk, or nothing if there are no such runs. */
export function unfetchedText(runs: readonly UnfetchedRun[]): string {
  if (runs.length === 0) return "";
  const people = largestFirst(runs, ({ person = "an unknown owner" }) => person);
  const named = people.slice(0, PEOPLE_MAX).map(([person, own]) => {
    const [largest, ...more] = largestFirst(own, ({ id }) => parentJobId(jobOfRunId(id)));
    const others = more.length > 0 ? ` and ${count(more.length, "other job")}` : "";
    return `${diskAmount(totalBytes(own))} of ${person} (${largest?.[0]}${others})`;
  });
  if (people.length > PEOPLE_MAX) named.push("and those of others");
  return `. It keeps results that nobody has downloaded: ${named.join(", ")}. ` +
    "Their owners can download them with `sleap-rtc results JOB`, " +
    "or run `sleap-rtc clean --discard JOB` on the worker to delete them";
}

function largestFirst(
  runs: readonly UnfetchedRun[],
  keyOf: (run: UnfetchedRun) => string,
): [string, UnfetchedRun[]][] {
  return [...Map.groupBy(runs, keyOf)].sort(([, a], [, b]) => totalBytes(b) - totalBytes(a));
}

function totalBytes(runs: readonly UnfetchedRun[]): number {
  return runs.reduce((sum, { bytes }) => sum + bytes, 0);
}
