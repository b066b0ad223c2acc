/** Compares short videos on one idle worker with a loop that runs sleap-nn's `predict` on each. */

import { z } from "zod";
import { awaitStandby, compareBatch } from "../../tests/suites/system/harness/batch_comparison.ts";
import { PIPELINES } from "../../tests/suites/system/harness/sleap_nn_lab.ts";
import type { Bench } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { openSleapNnLab, pipelinesOf, SLEAP_NN_OPTIONS } from "./lab/sleap_nn_options.ts";

const countSchema = z.coerce.number().int().min(1).max(10_000);

/** Times both from the command to the results on disk, and fails unless their results are equal. */
export const bench: Bench = {
  summary: "Short videos with a real sleap-nn, as one job and in a loop",
  rounds: 1,
  options: {
    ...SLEAP_NN_OPTIONS,
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
    videos: { value: "N", summary: "Number of videos (default: 20)" },
    frames: { value: "N", summary: "Frames in each (default: 40)" },
    loop: {
      value: "KIND",
      summary: "The baseline: one python process, or a shell command per video (default: python)",
    },
    pipelines: {
      value: "NAME,NAME",
      summary: "single-instance, top-down or bottom-up (default: top-down)",
    },
  },
  async *run({ rounds, options }) {
    const count = countSchema.parse(options.get("videos") ?? "20");
    const frames = countSchema.parse(options.get("frames") ?? "40");
    const pipelines = pipelinesOf(options);
    const loop = z.enum(["python", "shell"]).parse(options.get("loop") ?? "python");
    await using stack = new AsyncDisposableStack();
    const bin = options.get("bin") ?? await installBundle(stack);
    const lab = stack.use(await openSleapNnLab(new Map([...options, ["bin", bin]])));
    const videos = await lab.videos(count, frames);
    const worker = await lab.addWorkerWithStandby();
    let jobs = 0;
    for (const pipeline of pipelines) {
      const models: string[] = [];
      for (const head of PIPELINES[pipeline]) models.push(await lab.model(head));
      for (let round = 1; round <= rounds; round++) {
        const folder = lab.path(`${pipeline}${round}`);
        await awaitStandby(worker, ++jobs);
        const measured = await compareBatch(lab, { videos, models, folder, loop });
        yield { round, pipeline, videos: count, frames, loop, ...measured };
      }
    }
  },
};
