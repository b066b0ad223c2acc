/** Compares tracking one long video on several workers and on one. */

import { deepEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { rounded } from "../../tests/support/statistics.ts";
import { dropFrames } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import { PIPELINES } from "../../tests/suites/system/harness/sleap_nn_lab.ts";
import type { Bench } from "./bench.ts";
import { openSleapNnLab, pipelinesOf, SLEAP_NN_OPTIONS } from "./lab/sleap_nn_options.ts";

const countSchema = z.coerce.number().int().min(2);

/** Times both from the command to the results on disk, and fails unless their results are equal. */
export const bench: Bench = {
  summary: "One video with dropped frames, in shards and in one run",
  rounds: 1,
  options: {
    ...SLEAP_NN_OPTIONS,
    workers: { value: "N", summary: "Workers, on one core each unless paced (default: 2)" },
    frames: { value: "N", summary: "Frames in the video (default: 10000)" },
    shards: { value: "N", summary: "Number of shards (default: automatic)" },
    paced: { value: "FPS", summary: "Use a stand-in for sleap-nn with this frame rate" },
    pipelines: { value: "NAME,NAME", summary: "As for batch (default: top-down)" },
    tracking: { value: "on|off", summary: "Whether identities are tracked (default: on)" },
    baseline: {
      value: "worker|direct",
      summary: "direct runs sleap-nn itself (default: worker)",
    },
  },
  async *run({ rounds, options }) {
    const workers = countSchema.parse(options.get("workers") ?? "2");
    const frames = countSchema.parse(options.get("frames") ?? "10000");
    const rate = countSchema.optional().parse(options.get("paced"));
    const baseline = z.enum(["worker", "direct"]).parse(options.get("baseline") ?? "worker");
    const isTracked = z.enum(["on", "off"]).parse(options.get("tracking") ?? "on") === "on";
    const tracking = isTracked ? ["--tracking"] : [];
    const shards = options.has("shards") ? ["--shards", options.get("shards") ?? ""] : [];
    await using lab = await openSleapNnLab(options, { isPinned: rate === undefined });
    const [clip = ""] = await lab.videos(1, frames);
    const video = lab.path("dropped.mp4");
    await dropFrames(lab.python, clip, video);
    const paced = rate === undefined ? undefined : await lab.usePacedTrainer(rate);
    await lab.addWorkers(...Array.from({ length: workers }, (_, index) => `gpu${index}`));
    for (const pipeline of paced ? ["paced stand-in"] as const : pipelinesOf(options)) {
      const models = paced ? [paced] : [];
      if (pipeline !== "paced stand-in") {
        for (const head of PIPELINES[pipeline]) models.push(await lab.model(head));
      }
      const modelArgs = (flag: string) => [...models.flatMap((one) => [flag, one]), ...tracking];
      for (let round = 1; round <= rounds; round++) {
        const one = lab.path(`${pipeline}${round}`);
        const split = lab.path(`${pipeline}${round}s`);
        const fileIn = (folder: string) => join(folder, "predictions.slp");
        const track = (...args: string[]) =>
          lab.remote("track", video, ...modelArgs("--model"), ...args);
        const shardedMs = await track(...shards, "--output", split);
        if (baseline === "direct") await Deno.mkdir(one);
        const oneMs = baseline === "worker"
          ? await track("--shards", "off", "--output", one)
          : await lab.directOnOneCore(
            0,
            "predict",
            "-i",
            video,
            "-o",
            fileIn(one),
            ...modelArgs("-m"),
          );
        const [expected = [], sharded] = await lab.predictions(fileIn(one), fileIn(split));
        deepEqual(sharded, expected, "The merged shards differ from one run");
        const instances = expected.flatMap((frame) => frame.instances);
        ok(instances.some(({ track }) => !isTracked || track !== null), "No animals to compare");
        yield {
          round,
          pipeline,
          workers,
          frames,
          shards: await lab.shardsIn(fileIn(split)),
          equal_instances: instances.length,
          [`${baseline}_ms`]: rounded(oneMs),
          sharded_ms: rounded(shardedMs),
          speedup: rounded(oneMs / shardedMs),
        };
      }
    }
  },
};
