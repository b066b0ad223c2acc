/** Compares what happens between two tasks of a batch with an earlier release. */

import { z } from "zod";
import { median, rounded } from "../../tests/support/statistics.ts";
import type { Bench } from "./bench.ts";
import { COMPARED_OPTIONS, comparedPrograms } from "./lab/bundles.ts";
import { measureTasks, type TaskCosts } from "./tasks.ts";

/** Alternates between the two programs, and reports the medians of their rounds. Linux only. */
export const bench: Bench = {
  summary: "Idle GPU time and CPU time per task, beside an earlier release",
  rounds: 3,
  options: { ...COMPARED_OPTIONS, tasks: { value: "N", summary: "Batch size (default: 100)" } },
  async *run({ rounds, options }) {
    const tasks = z.coerce.number().int().min(2).parse(options.get("tasks") ?? "100");
    await using stack = new AsyncDisposableStack();
    const programs = await comparedPrograms(options, stack);
    const all: (TaskCosts & { program: string })[] = [];
    for (let round = 1; round <= rounds; round++) {
      for (const [program, bin] of Object.entries(programs)) {
        const measured = { round, program, ...await measureTasks(tasks, bin) };
        all.push(measured);
        yield measured;
      }
    }
    const ratio = (figure: (one: TaskCosts) => number) => {
      const of = (name: string) => median(all.filter((one) => one.program === name).map(figure));
      return rounded(of("bin") / of("baseline"));
    };
    yield {
      gap_ratio: ratio((one) => one.gap_p50_ms),
      worker_cpu_ratio: ratio((one) => one.worker_cpu_ms_per_task),
      machine_cpu_ratio: ratio((one) => one.worker_cpu_ms_per_task + one.children_cpu_ms_per_task),
    };
  },
};
