/** Measures what a running job costs its worker, beside an earlier release. Linux only. */

import { setTimeout as delay } from "node:timers/promises";
import { SECOND_MS } from "../../lib/base/time.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { HANG_MS } from "../../tests/suites/system/harness/condition.ts";
import { onLaptop } from "../../tests/suites/system/harness/failover_scene.ts";
import { endsWith, Stage } from "../../tests/suites/system/harness/stage.ts";
import { Workload } from "../../tests/suites/system/harness/workload.ts";
import type { Bench } from "./bench.ts";
import { COMPARED_OPTIONS, comparedPrograms } from "./lab/bundles.ts";
import { processorMs } from "./lab/processor_time.ts";

/** For the garbage collection that follows a job's start. */
const SETTLE_MS = 15 * SECOND_MS;
const MEASURE_MS = 30 * SECOND_MS;

/** The workers are nearly idle, so both programs run at the same time, each in its own room. */
export const bench: Bench = {
  summary: "A worker's share of a core while a silent training runs",
  rounds: 1,
  options: COMPARED_OPTIONS,
  async *run({ rounds, options }) {
    await using stack = new AsyncDisposableStack();
    const { bin, baseline } = await comparedPrograms(options, stack);
    for (let round = 1; round <= rounds; round++) {
      const [before, now] = await Promise.all([corePercent(baseline), corePercent(bin)]);
      yield { round, baseline_core_percent: before, core_percent: now };
    }
  },
};

async function corePercent(bin: string): Promise<number> {
  await using stage = await Stage.open({ bin });
  const workload = await Workload.create(stage, { trainings: 1, videos: 0 });
  const { program: { pid } } = await stage.worker("gpu", workload.trainer);
  const training = await workload.train((...args) => onLaptop(stage, ...args), 0);
  await workload.awaitStarts(1);
  await delay(SETTLE_MS);
  const beforeMs = processorMs(pid);
  await delay(MEASURE_MS);
  const usedMs = processorMs(pid) - beforeMs;
  await workload.release();
  await endsWith(training, 0, HANG_MS);
  return rounded(100 * usedMs / MEASURE_MS);
}
