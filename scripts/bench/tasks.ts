/** Measures the cost per task on the laptop and the worker, and whether it grows with the batch. */

import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { MINUTE_MS, SECOND_MS } from "../../lib/base/time.ts";
import { median, p95, rounded } from "../../tests/support/statistics.ts";
import { eventually } from "../../tests/suites/system/harness/condition.ts";
import { onLaptop } from "../../tests/suites/system/harness/failover_scene.ts";
import { processesOf, type ProcessRow } from "../../tests/suites/system/harness/process_table.ts";
import { endsWith, Stage } from "../../tests/suites/system/harness/stage.ts";
import { Workload } from "../../tests/suites/system/harness/workload.ts";
import type { Bench } from "./bench.ts";
import { ProcessMeter } from "./lab/process_meter.ts";
import { childrenProcessorMs } from "./lab/processor_time.ts";

const PHASE_MS = 30 * MINUTE_MS;

/** Hands a batch to one worker, then lets a stand-in trainer that takes no time run it. Linux only. */
export const bench: Bench = {
  summary: "CPU time, memory and idle GPU time per task of a batch",
  rounds: 1,
  options: {
    tasks: { value: "N,N", summary: "Sizes of the batches (100,1000 if left out)" },
    bin: { value: "PATH", summary: "A compiled program (the sources if left out)" },
  },
  async *run({ rounds, options }) {
    const sizes = z.array(z.coerce.number().int().min(2))
      .parse((options.get("tasks") ?? "100,1000").split(","));
    const bin = options.get("bin");
    for (let round = 1; round <= rounds; round++) {
      const all = [];
      for (const tasks of sizes) {
        const measured = await measureTasks(tasks, bin && resolve(bin));
        all.push(measured);
        yield { round, ...measured };
      }
      const first = all[0];
      const last = all.at(-1);
      if (first === undefined || last === undefined) continue;
      const ratio = (name: keyof typeof first) => rounded(last[name] / first[name]);
      yield {
        round,
        tasks_ratio: ratio("tasks"),
        laptop_cpu_ratio: ratio("laptop_cpu_ms_per_task"),
        worker_cpu_ratio: ratio("worker_cpu_ms_per_task"),
        laptop_peak_ratio: ratio("laptop_peak_mb"),
        worker_peak_ratio: ratio("worker_peak_mb"),
      };
    }
  },
};

/** The costs of one batch. */
export type TaskCosts = Readonly<
  Record<
    | "tasks"
    | `${"laptop" | "worker" | "children" | `${"laptop" | "worker"}_handover`}_cpu_ms_per_task`
    | `${"laptop" | "worker"}_peak_mb`
    | `gap_${"p50" | "p95"}_ms`,
    number
  >
>;

/** Runs one batch. The worker's children are its supervisors and the stand-ins. */
export async function measureTasks(tasks: number, bin: string | undefined): Promise<TaskCosts> {
  await using stack = new AsyncDisposableStack();
  const stage = stack.use(await Stage.open({ bin }));
  const { folder } = stage;
  const workload = await Workload.create(stage, { trainings: 0, videos: tasks });
  const { program } = await stage.worker("gpu", workload.trainer);
  const worker = stack.use(new ProcessMeter(program));
  const childrenStartMs = childrenProcessorMs(program.pid);
  const workerStartMs = worker.cpuMs;
  const output = join(folder, "predictions");
  const track = workload.track((...args) => onLaptop(stage, ...args), "--output", output);
  const laptop = stack.use(new ProcessMeter(track));
  const isHandedOver = () =>
    track.lines.filter(({ event }) => event === "handed_over").length >= tasks || undefined;
  await Promise.race([track.status, eventually("the handover", isHandedOver, PHASE_MS)]);
  const handover = { laptop: laptop.cpuMs, worker: worker.cpuMs - workerStartMs };
  await workload.release();
  await endsWith(track, 0, PHASE_MS);
  await workload.assertPredicted(output);
  const workerCpuMs = worker.cpuMs - workerStartMs;
  const isSupervisor = ({ command }: ProcessRow) => command.includes("trainer-supervisor");
  const isIdle = () => !processesOf(folder).some(isSupervisor) || undefined;
  await eventually("the exit of the last supervisor", isIdle, PHASE_MS);
  // Its time is counted once the worker has collected its exit status.
  await delay(SECOND_MS);
  const childrenCpuMs = childrenProcessorMs(program.pid) - childrenStartMs;
  const finished = workload.timesMs("finished");
  const gaps = workload.timesMs("started").slice(1).map((at, index) =>
    at - Number(finished[index])
  );
  return {
    tasks,
    laptop_cpu_ms_per_task: rounded(laptop.cpuMs / tasks),
    laptop_handover_cpu_ms_per_task: rounded(handover.laptop / tasks),
    worker_cpu_ms_per_task: rounded(workerCpuMs / tasks),
    children_cpu_ms_per_task: rounded(childrenCpuMs / tasks),
    worker_handover_cpu_ms_per_task: rounded(handover.worker / tasks),
    laptop_peak_mb: rounded(laptop.peakMb),
    worker_peak_mb: rounded(worker.peakMb),
    gap_p50_ms: rounded(median(gaps)),
    gap_p95_ms: rounded(p95(gaps)),
  };
}
