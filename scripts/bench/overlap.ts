/** Measures how much a batch gains when its tracking leaves the GPU, against an earlier release. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { rounded } from "../../tests/support/statistics.ts";
import { paceTracking } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import { SleapNnLab } from "../../tests/suites/system/harness/sleap_nn_lab.ts";
import type { Bench } from "./bench.ts";
import { COMPARED_OPTIONS, comparedPrograms } from "./lab/bundles.ts";

/** About the rate at which sleap-nn tracks two animals. */
const FRAMES_PER_SECOND = 250;
const countSchema = z.coerce.number().int().min(1);

/** The stand-ins mostly sleep, so both programs run at the same time, each in its own room. */
export const bench: Bench = {
  summary: "A tracked batch on one GPU slot, with tracking as slow as prediction",
  rounds: 1,
  options: {
    ...COMPARED_OPTIONS,
    videos: { value: "N", summary: "Videos in the batch (default: 10)" },
    frames: { value: "N", summary: "Frames in each (default: 2000)" },
  },
  async *run({ rounds, options }) {
    const videos = countSchema.parse(options.get("videos") ?? "10");
    const frames = countSchema.parse(options.get("frames") ?? "2000");
    await using stack = new AsyncDisposableStack();
    const { bin, baseline } = await comparedPrograms(options, stack);
    for (let round = 1; round <= rounds; round++) {
      await using labs = new AsyncDisposableStack();
      const open = async (bin: string) =>
        await prepare(labs.use(await SleapNnLab.open({ bin })), videos, frames);
      const old = await open(baseline);
      const current = await open(bin);
      const [baselineMs, jobMs] = await Promise.all([old.track(), current.track()]);
      deepEqual(await current.read(), await old.read(), "The two programs' predictions differ");
      yield {
        round,
        videos,
        frames,
        baseline_ms: rounded(baselineMs),
        job_ms: rounded(jobMs),
        speedup: rounded(baselineMs / jobMs),
      };
    }
  },
};

async function prepare(lab: SleapNnLab, count: number, frames: number) {
  const videos = await lab.videos(count, frames);
  const model = await lab.usePacedTrainer(FRAMES_PER_SECOND);
  await paceTracking(lab.sleapNn, FRAMES_PER_SECOND);
  await lab.addWorkers("gpu");
  const output = lab.path("results");
  const files = videos.map((_, index) => join(output, `clip${index + 1}.predictions.slp`));
  return {
    track: () => lab.remote("track", ...videos, "--model", model, "--tracking", "--output", output),
    read: () => lab.predictions(...files),
  };
}
