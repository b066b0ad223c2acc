/**
 * Judges the fairness of a simulated lab by what really happened.
 *
 * Invariants:
 * 1. Nobody starves. Each person has a job started within a day, and each job starts within a week,
 *    plus the time until a GPU is free.
 * 2. People who always have work get the same GPU time to within a quarter, whether they queue 16
 *    long jobs or 2 short ones, and even if they always ask for high priority.
 * 3. No other person's job starts on a held worker, and nobody holds workers beyond their
 *    allowance.
 * 4. Every worker's ledger has the true hours, although most workers that wrote it are gone.
 */

import { DAY_MS, HOUR_MS } from "../../../../lib/base/time.ts";
import { sumOver, usageByPerson } from "../../../../lib/mesh/ledger/usage.ts";
import { LAB_DAYS, type LabOutcome, type LabSpan, LONGEST_JOB_MS } from "./shared_lab.ts";

const EQUALS = ["hog", "steady", "urgent", "mixed"];

/** One lab's statistics, and the rules that it broke. */
export interface SharingVerdict {
  readonly jobs: number;
  readonly workers: number;
  readonly longest_job_wait_h: number;
  readonly longest_person_wait_h: number;
  /** The most GPU time among equals, divided by the least. */
  readonly share_ratio: number;
  readonly violations: readonly string[];
}

export function judgeSharing(
  { runs, holds, waitsMs, ledgers, workers }: LabOutcome,
): SharingVerdict {
  const runsOf = (name: string) => runs.filter(({ person }) => person === name);
  const people = [...EQUALS, "patient"];
  const personWaitMs = Math.max(...people.flatMap((person) => {
    const starts = [...runsOf(person).map(({ fromMs }) => fromMs), LAB_DAYS * DAY_MS];
    return starts.map((atMs, index) => atMs - (starts[index - 1] ?? 0));
  }));
  const jobWaitMs = Math.max(...waitsMs);
  const usedMs = EQUALS.map((person) => totalMs(runsOf(person)));
  const ratio = Math.max(...usedMs) / Math.min(...usedMs);
  const rules = {
    "a person starves": personWaitMs > DAY_MS + LONGEST_JOB_MS,
    "a job starves": jobWaitMs > 7 * DAY_MS + LONGEST_JOB_MS,
    "shares are unequal": ratio > 1.25,
    "no hold is granted": holds.length === 0,
    "a job starts on a held worker": holds.some(({ worker, fromMs, toMs }) =>
      runs.some((run) => run.worker === worker && run.fromMs >= fromMs && run.fromMs < toMs)
    ),
    // The margin allows for a worker that missed the update about one hold and grants another.
    "holds exceed the allowance": totalMs(holds) > 1.5 * 24 * HOUR_MS * LAB_DAYS / 7,
    "a ledger is wrong": ledgers.some(({ records }) => {
      const usage = new Map(
        usageByPerson(records, [0], 0).map((one) => [one.person, one.gpuMs[0]]),
      );
      return people.some((person) => (usage.get(person) ?? 0) !== totalMs(runsOf(person)));
    }),
  };
  return {
    jobs: runs.length,
    workers,
    longest_job_wait_h: Math.ceil(jobWaitMs / HOUR_MS),
    longest_person_wait_h: Math.ceil(personWaitMs / HOUR_MS),
    share_ratio: Math.round(100 * ratio) / 100,
    violations: Object.entries(rules).flatMap(([rule, isBroken]) => isBroken ? rule : []),
  };
}

function totalMs(spans: readonly LabSpan[]): number {
  return sumOver(spans, ({ fromMs, toMs }) => toMs - fromMs);
}
