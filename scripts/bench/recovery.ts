/** Measures how soon a room recovers from faults of its network, on real processes. Needs root. */

import { resolve } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import type { Bench, BenchRun, Measurement } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { RecoveryLab } from "./lab/recovery_lab.ts";
import {
  addressTrial,
  gapTrial,
  lineTrial,
  type Outcome,
  rebootTrial,
  type Trial,
} from "./lab/recovery_trials.ts";

const partSchema = z.enum(["reboot", "address", "gap", "line"]);
const countSchema = z.coerce.number().int().positive();

/** One row of the results. */
interface Subject {
  readonly label: { part: z.infer<typeof partSchema>; gap_s?: number; kbit_per_s?: number };
  trial(round: number): Trial;
}

/** The outcome of one round. */
export interface RecoveryRound {
  readonly label: Subject["label"];
  readonly round: number;
  readonly outcome: Outcome;
}

/** Each round has its own room. The rooms mostly wait, so they run side by side. */
export const bench: Bench = {
  summary: "Worst time to recover from a reboot, a new address or a gap, and the slowest line",
  rounds: 5,
  options: {
    parts: { value: "NAME,…", summary: `Any of ${partSchema.options.join(", ")} (default: all)` },
    gaps: { value: "SECONDS,…", summary: "The laptop's gaps (default: 15,75,600)" },
    rates: { value: "KBIT,…", summary: "The laptop's lines (default: 128,64,32,16)" },
    parallel: { value: "N", summary: "Rooms at a time, of about 500 MB each (default: 16)" },
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
    baseline: { value: "PATH", summary: "Another one, measured afterwards (default: none)" },
  },
  async *run({ rounds, options }) {
    const subjects = chooseSubjects(options);
    const parallel = countSchema.parse(options.get("parallel") ?? "16");
    await using stack = new AsyncDisposableStack();
    const programs = {
      bin: options.get("bin") ?? await installBundle(stack),
      baseline: options.get("baseline"),
    };
    const summary: Measurement[] = [];
    for (const [program, path] of Object.entries(programs)) {
      if (path === undefined) continue;
      const all: RecoveryRound[] = [];
      for await (const one of playRounds(subjects, { rounds, parallel, bin: resolve(path) })) {
        all.push(one);
        yield { program, ...one.label, round: one.round, ...one.outcome };
      }
      summary.push(...summarizeRecovery(all).map((row) => ({ program, ...row })));
    }
    yield* summary;
  },
};

function chooseSubjects(options: BenchRun["options"]): Subject[] {
  const parts = z.array(partSchema).parse(options.get("parts")?.split(",") ?? partSchema.options);
  const gaps = z.array(countSchema).parse((options.get("gaps") ?? "15,75,600").split(","));
  const rates = z.array(countSchema).parse((options.get("rates") ?? "128,64,32,16").split(","));
  const all: Subject[] = [
    { label: { part: "reboot" }, trial: rebootTrial },
    { label: { part: "address" }, trial: addressTrial },
    ...gaps.map((gap_s): Subject => ({
      label: { part: "gap", gap_s },
      trial: (round) => gapTrial(gap_s, round),
    })),
    ...rates.map((kbit_per_s): Subject => ({
      label: { part: "line", kbit_per_s },
      trial: () => lineTrial(kbit_per_s),
    })),
  ];
  return all.filter(({ label }) => parts.includes(label.part));
}

/** Starts the longest trials first, and one room at a time, which leaves a core to the others. */
async function* playRounds(
  subjects: readonly Subject[],
  { rounds, parallel, bin }: { rounds: number; parallel: number; bin: string },
): AsyncIterable<RecoveryRound> {
  const rooms = pLimit(parallel);
  const starts = pLimit(1);
  const play = async (trial: Trial) => {
    await using stack = new AsyncDisposableStack();
    const measure = await starts(async () =>
      await trial.prepare(stack.use(await RecoveryLab.open(trial.workers, bin)))
    );
    return await measure();
  };
  const planned = subjects.flatMap(({ label, trial }) =>
    Array.from({ length: rounds }, (_, at) => ({ label, round: at + 1, trial: trial(at + 1) }))
  );
  const playing = planned.toSorted((a, b) => b.trial.expectedMs - a.trial.expectedMs)
    .map((one) => ({ ...one, index: planned.indexOf(one), outcome: rooms(play, one.trial) }));
  // If one room fails, the others must still end their processes.
  const settled = Promise.allSettled(playing.map(({ outcome }) => outcome));
  try {
    for (const { label, round, outcome } of playing.toSorted((a, b) => a.index - b.index)) {
      yield { label, round, outcome: await outcome };
    }
  } finally {
    await settled;
  }
}

/** Returns the worst round of each subject, and the slowest line down to which no round has failed. */
export function summarizeRecovery(all: readonly RecoveryRound[]): Measurement[] {
  const rows = [...Map.groupBy(all, ({ label }) => label)].map(([label, rounds]) => {
    const recovered = rounds.flatMap(({ outcome }) => "ms" in outcome ? outcome : []);
    const runs = recovered.flatMap(({ runs }) => runs ?? []);
    const failed = rounds.length - recovered.length;
    return {
      ...label,
      max_ms: failed > 0 ? "failed" : Math.max(...recovered.map(({ ms }) => ms)),
      ...runs.length > 0 && { runs_max: Math.max(...runs) },
      failed,
      rounds: rounds.length,
    };
  });
  const lines = rows.flatMap(({ kbit_per_s: rate, failed }) => rate ? { rate, failed } : []);
  if (lines.length === 0) return rows;
  const complete = lines.map(({ rate }) => rate)
    .filter((rate) => lines.every((other) => other.rate < rate || other.failed === 0));
  const slowest = complete.length === 0 ? "none" : Math.min(...complete);
  return [...rows, { part: "line", slowest_kbit_per_s: slowest }];
}
