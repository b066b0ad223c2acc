/** Guards the CPU time of a job on full-sized video, beside sleap-nn and plain reading, on a simulated GPU. */

import { deepEqual, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { z } from "zod";
import type { Program } from "../../lib/demo/lab/program.ts";
import { QUALITY_NAME } from "../../lib/sleap/runner/result_files.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { awaitStandby } from "../../tests/suites/system/harness/batch_comparison.ts";
import { HANG_MS } from "../../tests/suites/system/harness/condition.ts";
import { failedShortcuts } from "../../tests/suites/system/harness/failed_shortcuts.ts";
import { PIPELINES, type SleapNnLab } from "../../tests/suites/system/harness/sleap_nn_lab.ts";
import type { Bench, Measurement } from "./bench.ts";
import { SimulatedGpu } from "./gpu/simulated_gpu.ts";
import { installBundle } from "./lab/bundles.ts";
import { openSleapNnLab, pipelinesOf } from "./lab/sleap_nn_options.ts";

const INPUTS = join(import.meta.dirname ?? ".", "gpu", "gpu_inputs.py");
const FILES = join(import.meta.dirname ?? ".", "gpu", "gpu_files.py");

const switchSchema = z.enum(["on", "off"]).default("on");
const settingsSchema = z.object({
  videos: z.coerce.number().int().min(1).max(100).default(1),
  // A video can end only before a key frame, because it is not encoded again.
  frames: z.coerce.number().min(250).max(200_000).multipleOf(250).default(3_000),
  picture: z.enum(["grey", "colour"]).default("grey"),
  tracking: switchSchema,
  baseline: switchSchema,
});
const decodingSchema = z.object({ rate: z.number(), cpuMs: z.number(), bytes: z.number() });

interface Case extends z.infer<typeof settingsSchema> {
  readonly clip: string;
  readonly models: readonly string[];
  readonly folder: string;
}

/**
 * Measures each command up to its results on disk. Its wall time says nothing about a real GPU. The job also exports csv and h5, and measures the
 * quality. The baseline does neither. It gets the same settings and videos, each in a command.
 * Fails if their predictions differ, the GPU misses a frame, or a shortcut fails. Linux only.
 */
export const bench: Bench = {
  summary: "Videos of 1024 by 1024 pixels on a simulated GPU, as a job and with sleap-nn",
  rounds: 3,
  options: {
    "sleap-nn": { value: "PATH", summary: "A real sleap-nn (default: SLEAP_NN)" },
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
    inputs: { value: "FOLDER", summary: "Keeps the generated clips and models for later runs" },
    pipelines: {
      value: "NAME,NAME",
      summary: "single-instance, top-down or bottom-up (default: top-down)",
    },
    picture: { value: "grey|colour", summary: "The kind of video (default: grey)" },
    videos: { value: "N", summary: "Number of videos (default: 1)" },
    frames: { value: "N", summary: "Frames in each, in steps of 250 up to 200000 (default: 3000)" },
    tracking: { value: "on|off", summary: "Whether identities are tracked (default: on)" },
    baseline: { value: "on|off", summary: "Whether to compare with sleap-nn (default: on)" },
  },
  async *run({ rounds, options }) {
    const settings = settingsSchema.parse(Object.fromEntries(options));
    const { picture, frames } = settings;
    const pipelines = pipelinesOf(options);
    await using stack = new AsyncDisposableStack();
    const bin = options.get("bin") ?? await installBundle(stack);
    const lab = stack.use(await openSleapNnLab(new Map([...options, ["bin", bin]])));
    const inputs = resolve(options.get("inputs") ?? lab.path("inputs"), picture);
    if (!existsSync(inputs)) await lab.runPython("-B", INPUTS, inputs, picture);
    const clip = join(inputs, "clip.mp4");
    const cost = decodingSchema.parse(JSON.parse(await lab.runPython("-B", FILES, "decode", clip)));
    yield {
      picture,
      run: "reading",
      frame_bytes: Math.round(cost.bytes),
      frames_per_s: rounded(cost.rate),
      cpu_per_frame_ms: rounded(cost.cpuMs),
    };
    const gpu = stack.use(new SimulatedGpu());
    const tools = await gpu.install(lab);
    // The device's work on other threads could not be left out.
    Deno.env.set("OMP_NUM_THREADS", "1");
    const program = lab.lab.start(
      ["worker", "--json", "--untried", "--drain-timeout=0", "--sleap-nn", lab.sleapNn],
      {
        PATH: `${tools}:${Deno.env.get("PATH")}`,
        OMP_NUM_THREADS: "1",
        SLEAP_RTC_STANDBY: "on",
      },
    );
    await program.line(({ event }) => event === "ready", "its ready line", HANG_MS);
    let jobs = 0;
    for (const pipeline of pipelines) {
      const models = PIPELINES[pipeline].map((head) => join(inputs, head));
      for (let round = 1; round <= rounds; round++) {
        await awaitStandby({ program }, ++jobs);
        const folder = lab.path(`case${jobs}`);
        for await (
          const figures of compare(lab, gpu, program, { ...settings, clip, models, folder })
        ) {
          yield { round, pipeline, picture, frames, ...figures };
        }
      }
    }
  },
};

async function* compare(
  lab: SleapNnLab,
  gpu: SimulatedGpu,
  worker: Program,
  { clip, models, folder, videos, frames, tracking, baseline }: Case,
): AsyncGenerator<Measurement> {
  const names = Array.from({ length: videos }, (_, index) => `day${index + 1}`);
  const paths = names.map((name) => join(folder, `${name}.mp4`));
  await Deno.mkdir(folder);
  await lab.runPython("-B", FILES, "repeat", clip, String(frames), ...paths);
  const shared = (modelFlag: string, tracksFlag: string) => [
    ...models.flatMap((model) => [modelFlag, model]),
    ...tracking === "on" ? ["--tracking", tracksFlag, "2"] : [],
  ];
  const expected = join(folder, "baseline.slp");
  const output = join(folder, "job");

  const predict = async () => {
    const options = [
      "--device",
      "cuda",
      "-o",
      expected,
      ...shared("--model_paths", "--max_tracks"),
    ];
    for (const path of paths) await lab.direct("predict", "-i", path, ...options);
  };
  const ignored = [lab.lab.server.pid, worker.pid];
  const direct = baseline === "on" && await gpu.measure(predict, { videos, frames, ignored });
  if (direct) yield { run: "sleap-nn", videos, ...direct };

  const track = ["track", ...paths, "--export", "csv", "--export", "h5", "--output", output];
  const job = await gpu.measure(
    () => lab.remote(...track, ...shared("--model", "--max-tracks")),
    { videos, frames },
  );
  deepEqual(failedShortcuts(lab.lab), []);
  const results = (ending: string) =>
    names.map((name) => join(output, videos > 1 ? `${name}.${ending}` : ending));
  for (
    const path of ["predictions.csv", "predictions.analysis.h5", QUALITY_NAME].flatMap(results)
  ) {
    ok(existsSync(path), `The job did not write ${path}`);
  }
  const compared = [...direct ? [expected] : [], ...results("predictions.slp")];
  await lab.runPython("-B", FILES, "compare", ...compared);
  yield { run: "job", videos, ...job };
}
