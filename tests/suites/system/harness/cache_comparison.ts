/** Compares a training that leaves its pipeline to the worker with one that does not cache. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { median, rounded } from "../../../support/statistics.ts";
import { HANG_MS } from "./condition.ts";
import type { SleapNnLab } from "./sleap_nn_lab.ts";

const PROGRAM = join(import.meta.dirname ?? ".", "labelled_video.py");

const modelSchema = z.object({
  pipeline: z.string().nullable(),
  weights: z.string(),
  epoch_seconds: z.array(z.number()).min(1),
});

/** The length of both trainings, and the width and height of their video. */
export interface CacheComparison {
  readonly side: number;
  readonly epochs: number;
  readonly steps: number;
}

/**
 * Trains both as jobs, with one seed, augmentation and shuffling. The step times are sleap-nn's own.
 *
 * @param earlier The lab of a release without the cache. Without one, a configuration turns it off.
 * @throws {AssertionError} Unless only one is cached, and their weights are equal.
 */
export async function compareCaching(
  lab: SleapNnLab,
  folder: string,
  { side, epochs, steps }: CacheComparison,
  earlier?: SleapNnLab,
): Promise<Record<string, number>> {
  await Deno.mkdir(folder);
  await lab.runPython(PROGRAM, "draw", folder, String(side));
  const train = async (where: SleapNnLab, name: string, pipeline = {}) => {
    const config = join(folder, `${name}.yaml`);
    const text = JSON.stringify({
      data_config: {
        ...pipeline,
        preprocessing: { scale: Math.min(1, 256 / side) },
        use_augmentations_train: true,
        augmentation_config: { geometric: { rotation_min: -180, rotation_max: 180, affine_p: 1 } },
      },
      model_config: {
        backbone_config: { unet: { filters: 4, max_stride: 8, output_stride: 4 } },
        head_configs: { single_instance: { confmaps: { sigma: 2.5, output_stride: 4 } } },
      },
      trainer_config: {
        seed: 1,
        max_epochs: epochs,
        min_train_steps_per_epoch: steps,
        train_steps_per_epoch: steps,
        train_data_loader: { batch_size: 4, shuffle: true },
      },
    });
    await Deno.writeTextFile(config, text);
    const options = ["--config", config, "--run-name", "model", "--output", join(folder, name)];
    return await where.remote("train", join(folder, "labels.slp"), ...options);
  };
  const uncachedMs = earlier === undefined
    ? await train(lab, "uncached", { data_pipeline_fw: "torch_dataset" })
    : await train(earlier, "uncached");
  const cachedMs = await train(lab, "cached");
  const log = lab.lab.start(["logs"]);
  await log.exited(HANG_MS);
  match(log.text.stdout, /Caching the frames in memory/);
  const models = ["uncached", "cached"].map((name) => join(folder, name, "model"));
  const read = await lab.runPython(PROGRAM, "read", ...models);
  const [uncached, cached] = z.tuple([modelSchema, modelSchema]).parse(JSON.parse(read));
  // A saved choice of the worker would count as the user's in the next training.
  deepEqual([uncached.pipeline, cached.pipeline], ["torch_dataset", null]);
  equal(cached.weights, uncached.weights, "The cache has changed the weights");
  const stepMs = ({ epoch_seconds }: typeof cached) => 1000 * median(epoch_seconds) / steps;
  return {
    uncached_step_ms: rounded(stepMs(uncached)),
    cached_step_ms: rounded(stepMs(cached)),
    speedup: rounded(stepMs(uncached) / stepMs(cached)),
    uncached_job_ms: rounded(uncachedMs),
    cached_job_ms: rounded(cachedMs),
  };
}
