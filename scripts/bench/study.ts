/** Measures a large batch on two workers, from submission to the last download. Linux only. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import { MINUTE_MS, SECOND_MS } from "../../lib/base/time.ts";
import type { Program } from "../../lib/demo/lab/program.ts";
import { TASKS_MAX } from "../../lib/protocol/job/task.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { processesOf } from "../../tests/suites/system/harness/process_table.ts";
import { endsWith, Stage } from "../../tests/suites/system/harness/stage.ts";
import { Workload } from "../../tests/suites/system/harness/workload.ts";
import type { Bench, Measurement } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { ProcessMeter } from "./lab/process_meter.ts";
import { childrenProcessorMs } from "./lab/processor_time.ts";

/** Time for the garbage collection that follows a burst of work. */
const SETTLE_MS = 15 * SECOND_MS;
const IDLE_MS = 20 * SECOND_MS;

/** Fails unless each task gets two keepers, each result is right, and the ledger counts every video. */
export const bench: Bench = {
  summary: "CPU time and memory of a large batch on two workers, and of listing it",
  rounds: 1,
  options: {
    videos: { value: "N", summary: "Number of videos (default: 1000)" },
    until: { value: "queued|done", summary: "Where to stop (default: done)" },
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
  },
  async *run({ rounds, options }) {
    const videos = z.coerce.number().int().min(2).max(TASKS_MAX).parse(
      options.get("videos") ?? 1_000,
    );
    const until = z.enum(["queued", "done"]).parse(options.get("until") ?? "done");
    await using stack = new AsyncDisposableStack();
    const bin = resolve(options.get("bin") ?? await installBundle(stack));
    for (let round = 1; round <= rounds; round++) {
      for await (const measured of study(videos, bin)) {
        yield { round, videos, ...measured };
        if (measured["phase"] === until) break;
      }
    }
  },
};

async function* study(videos: number, bin: string): AsyncGenerator<Measurement> {
  await using stack = new AsyncDisposableStack();
  const stage = stack.use(await Stage.open({ bin }));
  const workload = await Workload.create(stage, { trainings: 0, videos });
  const workers = await stage.workers(
    ["a", "b"].map((name) => ({ name, trainer: workload.trainer })),
  );
  const meters = workers.map(({ program }) => stack.use(new ProcessMeter(program)));
  const home = join(stage.folder, "laptop");
  const output = join(stage.folder, "predictions");
  const laptop = (...args: string[]) => stage.lab.start(args, { SLEAP_RTC_HOME: home });
  const limitMs = 5 * MINUTE_MS + 3 * SECOND_MS * videos;
  const workersMs = () => meters.map(({ cpuMs }) => cpuMs);
  const spentSince = (before: number[]) => workersMs().map((ms, at) => ms - (before[at] ?? 0));

  /**
   * Waits for a command that processes the whole batch, and returns its cost on the laptop and the
   * workers.
   */
  const costOf = async (command: Program) => {
    const before = workersMs();
    using meter = new ProcessMeter(command);
    await endsWith(command, 0, limitMs);
    const spentMs = spentSince(before).reduce((sum, ms) => sum + ms);
    return {
      laptop_cpu_ms_per_task: rounded(meter.cpuMs / videos),
      workers_cpu_ms_per_task: rounded(spentMs / videos),
      laptop_peak_mb: rounded(meter.peakMb),
    };
  };

  /** Returns the cost of the idle workers and of the listing commands. */
  const atRest = async (jobId: string) => {
    await sleep(SETTLE_MS);
    const before = workersMs();
    await sleep(IDLE_MS);
    const figures: Record<string, number> = {
      worker_idle_percent: rounded(100 * Math.max(...spentSince(before)) / IDLE_MS),
    };
    const peaks: number[] = [];
    const listings = {
      jobs: ["jobs"],
      jobs_job: ["jobs", jobId],
      status: ["status"],
      why: ["why", jobId],
    };
    for (const [name, args] of Object.entries(listings)) {
      const startMs = childrenProcessorMs();
      const command = laptop(...args);
      using meter = new ProcessMeter(command);
      await endsWith(command, 0, limitMs);
      figures[`${name}_cpu_s`] = rounded((childrenProcessorMs() - startMs) / SECOND_MS);
      peaks.push(meter.peakMb);
    }
    return {
      ...figures,
      listing_peak_mb: rounded(Math.max(...peaks)),
      worker_peak_mb: rounded(Math.max(...meters.map(({ peakMb }) => peakMb))),
    };
  };

  const track = workload.track(laptop, "--output", output, "--detach", "--json");
  const submission = await costOf(track);
  for (const { pid } of processesOf(home)) Deno.kill(pid, "SIGKILL");
  // Without its ticket, no command starts a background process whose cost would go uncounted.
  await Deno.remove(join(home, "background"), { recursive: true });
  const detached = track.lines.find(({ event }) => event === "detached") ?? {};
  deepEqual(
    [detached["tasks"], detached["replicated"]],
    [videos, videos],
    "Tasks with two keepers",
  );
  const jobId = String(detached["job_id"]);
  yield { phase: "queued", ...submission, ...await atRest(jobId) };

  const running = costOf(laptop("follow", jobId, "--json"));
  await workload.release();
  const run = await running;
  await workload.assertPredicted(output);
  equal(workload.runs("finished").length, videos, "Finished runs");
  for (const { name, program } of workers) {
    ok(
      !program.text.stderr.includes("too many requests"),
      `${name} has blocked a peer, or was blocked`,
    );
  }
  const history = await endsWith(laptop("history", "--json", "--last", String(videos)), 0, limitMs);
  const records = historySchema.parse(JSON.parse(history.stdout)).jobs;
  equal(
    records.reduce((sum, { batch }) => sum + (batch?.runs ?? 1), 0),
    videos,
    "Runs in the ledger",
  );
  yield { phase: "done", ...run, ...await atRest(jobId), ledger_records: records.length };
}

const historySchema = z.object({
  jobs: z.array(z.object({ batch: z.object({ runs: z.int() }).optional() })),
});
