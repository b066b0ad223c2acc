/** The report that each test process leaves, and the check that several of them cover the suite. */

import { z } from "zod";
import { timesSchema } from "./schedule.ts";

/** Names the folder in which the runner writes its reports. */
export const REPORTS_VARIABLE = "TEST_REPORTS";

export const runReportSchema = z.object({
  name: z.string(),
  /** The time of each file. It is empty if `--filter` left tests out. */
  seconds: timesSchema,
  failed: z.number(),
  /** Tests and steps, each as `FILE: NAME`. */
  ran: z.array(z.string()).readonly(),
  skipped: z.array(z.string()).readonly(),
});

/** The outcome of one `deno test` process. */
export type RunReport = z.infer<typeof runReportSchema>;

/** Returns one line for each failed run, and each of `files` or its tests that ran in no shard. */
export function findGaps(files: readonly string[], runs: readonly RunReport[]): string[] {
  const timed = new Set(runs.flatMap(({ seconds }) => Object.keys(seconds)));
  // A shared helper can declare tests of the same name for several runs.
  const tests = (kind: "ran" | "skipped") =>
    new Set(runs.flatMap((run) => run[kind].map((test) => `${test} (in ${run.name})`)));
  return [
    ...runs.filter(({ failed }) => failed > 0).map(({ name }) => `Failed: ${name}`),
    ...files.filter((file) => !timed.has(file)).map((file) => `Ran in no shard: ${file}`),
    ...[...tests("skipped").difference(tests("ran"))].map((test) => `Always skipped: ${test}`),
  ];
}
