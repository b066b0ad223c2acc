/** Orders the runs and divides them into shards, by the recorded time of each test file. */

import { z } from "zod";
import { filesOf, type Run } from "./division.ts";

/** Seconds by test file. */
export const timesSchema = z.record(z.string(), z.number());
export type Times = Readonly<z.infer<typeof timesSchema>>;

/** One of `count` parts of the suite. `index` starts at 1. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

/** Assumed for a new file. It is high, because a long file that starts last delays the result. */
const UNRECORDED_SECONDS = 30;

/** Parses `I/N`. Returns undefined unless 1 <= I <= N. */
export function parseShard(text: string): Shard | undefined {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  return index >= 1 && index <= count ? { index, count } : undefined;
}

/** Returns the runs of `shard`, longest first. Each run goes to the shard with the least work. */
export function scheduleRuns(runs: readonly Run[], times: Times, { index, count }: Shard): Run[] {
  const secondsOf = (run: Run) =>
    filesOf(run).reduce((sum, file) => sum + (times[file] ?? UNRECORDED_SECONDS), 0);
  const shards = Array.from({ length: count }, () => ({ seconds: 0, runs: new Array<Run>() }));
  for (const run of runs.toSorted((one, other) => secondsOf(other) - secondsOf(one))) {
    const lightest = shards.reduce((least, shard) => shard.seconds < least.seconds ? shard : least);
    lightest.seconds += secondsOf(run);
    lightest.runs.push(run);
  }
  return shards[index - 1]?.runs ?? [];
}

/**
 * Divides the `seconds` of one process among its files. Each gets the time of the tests that it
 * declares, and an equal share of the rest, such as loading modules.
 */
export function divideTime(files: readonly string[], seconds: number, declared: Times): Times {
  const rest = files.reduce((left, file) => left - (declared[file] ?? 0), seconds);
  const share = Math.max(rest, 0) / files.length;
  return Object.fromEntries(
    files.map((file) => [file, Math.round(10 * ((declared[file] ?? 0) + share)) / 10]),
  );
}

/** Returns the table for `files`, with the measured times in place of the recorded ones. */
export function updateTimes(files: readonly string[], recorded: Times, measured: Times): Times {
  return Object.fromEntries(
    files.toSorted().flatMap((file) => {
      const seconds = measured[file] ?? recorded[file];
      return seconds === undefined ? [] : [[file, seconds]];
    }),
  );
}
