/** Compares a long job with tracks and a table with the same steps in sleap-nn and sleap-io. */

import { equal, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { RunFolder } from "../../lib/files/jobs/run_folder.ts";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import { QUALITY_NAME } from "../../lib/sleap/runner/result_files.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { awaitStandby } from "../../tests/suites/system/harness/batch_comparison.ts";
import EQUAL_PREDICTIONS from "../../tests/suites/system/harness/equal_predictions.py" with {
  type: "text",
};
import {
  generatedModel,
  predictionEnd,
} from "../../tests/suites/system/harness/generated_poses.ts";
import { pythonOutput } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import type { SleapNnLab } from "../../tests/suites/system/harness/sleap_nn_lab.ts";
import { jobFolders } from "../../tests/suites/system/harness/supervised_run.ts";
import type { Bench } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { MemoryMeter } from "./lab/memory_meter.ts";
import { openSleapNnLab } from "./lab/sleap_nn_options.ts";

const POSES = { parts: 13, is_patchy: false };
const UNPACED = 1e9;
const SAVE_CSV = "import sys, sleap_io as s; s.save_csv(s.load_slp(sys.argv[1]), sys.argv[2])";
const countSchema = z.coerce.number().int().min(1);

interface Figures {
  /** Up to the last file: from the last predicted frame, or else from the start of the command. */
  readonly ms: number;
  readonly peakMb: number;
}

/** A video with the folder of its model, or existing predictions without one. */
interface Input {
  readonly path: string;
  readonly model?: string;
}

/**
 * The network is replaced with generated poses, and the rest of sleap-nn is real. The baseline
 * measures no quality. Its prediction is not paced, since it does nothing else meanwhile. Fails
 * unless the predictions and tables are equal. Linux only.
 */
export const bench: Bench = {
  summary: "Time after the last frame, and peak memory, of a long tracked job with a CSV export",
  rounds: 1,
  options: {
    "sleap-nn": { value: "PATH", summary: "A real sleap-nn (default: SLEAP_NN)" },
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
    frames: { value: "N", summary: "Frames (default: 20000)" },
    animals: { value: "N", summary: "Animals of 13 body parts in each frame (default: 2)" },
    input: {
      value: "video|predictions",
      summary: "Existing predictions are timed with start-up, and not exported (default: video)",
    },
    rate: { value: "N", summary: "Frames that the job predicts per second (default: 800)" },
    baseline: {
      value: "before|beside",
      summary:
        "When the baseline runs; beside the job, only the memory is comparable (default: before)",
    },
  },
  async *run({ options }) {
    const frames = countSchema.parse(options.get("frames") ?? "20000");
    const rate = countSchema.parse(options.get("rate") ?? "800");
    const animals = countSchema.parse(options.get("animals") ?? "2");
    const input = z.enum(["video", "predictions"]).parse(options.get("input") ?? "video");
    const order = z.enum(["before", "beside"]).parse(options.get("baseline") ?? "before");
    await using stack = new AsyncDisposableStack();
    const bin = options.get("bin") ?? await installBundle(stack);
    const lab = stack.use(await openSleapNnLab(new Map([...options, ["bin", bin]])));
    const [video = ""] = await lab.videos(1, frames);
    await lab.useGeneratedPoses();
    const modelAt = (rate: number, name: string) =>
      generatedModel(lab.path(name), { ...POSES, animals, rate });
    const paced = await modelAt(rate, "paced");
    const unpaced = await modelAt(UNPACED, "unpaced");
    const untracked = lab.path("untracked.slp");
    if (input === "predictions") {
      await lab.direct("predict", "--data_path", video, "--model_paths", unpaced, "-o", untracked);
    }
    const inputFor = (model: string): Input =>
      input === "video" ? { path: video, model } : { path: untracked };
    await awaitStandby(await lab.addWorkerWithStandby(), 1);
    const direct = runBaseline(lab, inputFor(unpaced));
    if (order === "before") await direct;
    const [baseline, job] = await Promise.all([direct, runJob(lab, inputFor(paced))]);
    const both = (name: string) => ["job", "baseline"].map((folder) => lab.path(folder, name));
    // These have paths, which the worker rewrites.
    const differing = ["provenance_json", "videos_json"];
    await lab.runPython("-c", EQUAL_PREDICTIONS, ...both("predictions.slp"), ...differing);
    if (input === "video") {
      const [ours, theirs] = await Promise.all(
        both("predictions.csv").map((path) => digestFile(path)),
      );
      equal(ours?.sha256, theirs?.sha256, "The tables differ");
    }
    ok(existsSync(lab.path("job", QUALITY_NAME)), "The quality was not measured");
    yield {
      frames,
      animals,
      ...job.rate !== undefined && { rate, reached_rate: job.rate },
      baseline_ms: rounded(baseline.ms),
      job_ms: rounded(job.ms),
      speedup: rounded(baseline.ms / job.ms),
      baseline_peak_mb: rounded(baseline.peakMb),
      job_peak_mb: rounded(job.peakMb),
    };
  },
};

async function runBaseline(lab: SleapNnLab, { path, model }: Input): Promise<Figures> {
  const folder = lab.path("baseline");
  await Deno.mkdir(folder);
  const predictions = join(folder, "predictions.slp");
  using meter = new MemoryMeter(predictions);
  const args = ["predict", "--data_path", path, "--tracking", "-o", predictions];
  if (model === undefined) return { ms: await lab.direct(...args), peakMb: meter.peakMb };
  const output = await pythonOutput(lab.sleapNn, ...args, "--model_paths", model);
  await lab.runPython("-c", SAVE_CSV, predictions, join(folder, "predictions.csv"));
  return { ms: Date.now() - predictionEnd(output).ms, peakMb: meter.peakMb };
}

/** The memory is that of the job's processes on the worker, including its warm Python. */
async function runJob(
  lab: SleapNnLab,
  { path, model }: Input,
): Promise<Figures & { readonly rate?: number }> {
  const workers = lab.path("home", "workers");
  using meter = new MemoryMeter(workers);
  const args = ["track", path, "--tracking", "--output", lab.path("job")];
  if (model === undefined) return { ms: await lab.remote(...args), peakMb: meter.peakMb };
  await lab.remote(...args, "--model", model, "--export", "csv", "--shards", "off");
  const endMs = Date.now();
  const { peakMb } = meter;
  const [job = ""] = jobFolders(workers);
  const end = predictionEnd(await Deno.readTextFile(new RunFolder(join(job, "run")).output));
  return { ms: endMs - end.ms, peakMb, rate: end.rate };
}
