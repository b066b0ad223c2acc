/** Trains with the real sleap-nn and loader processes, on the device of `strict_cuda.py`. */

import { deepEqual, doesNotMatch, equal, match, notDeepEqual } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { lacks } from "../../requirements.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";
import { withFolder } from "../../support/condition.ts";
import { fullSizeTest } from "../../support/test_size.ts";
import { installStrictDevice } from "./strict_device.ts";

const COMPARISON = join(import.meta.dirname ?? ".", "compared_loaders.py");
const options = { ignore: Deno.build.os !== "linux" || lacks("sleap-nn", "sleap-io") };

/** One process's training. Batches, poses and weights are digests. */
const trainingSchema = z.object({
  status: z.int(),
  loaders: z.int(),
  survivors: z.int(),
  batches: z.array(z.string()).min(1),
  frames: z.array(z.int()),
  poses: z.array(z.string()),
  validation: z.array(z.string()).min(1),
  weights: z.string(),
  live: z.array(z.string()),
  saved: z.array(z.string()),
  log: z.string(),
});
type Training = z.infer<typeof trainingSchema>;

/** Runs the conditions in order, and returns a function that gives a training by its name. */
function trainUnder(...conditions: string[]): Promise<(name: string) => Training> {
  return withFolder(async (folder) => {
    const python = join(await installStrictDevice(join(folder, "strict")), "python");
    const found = JSON.parse(await pythonOutput(python, "-B", COMPARISON, folder, ...conditions));
    return (name) => trainingSchema.parse(found[name]);
  });
}

function assertAugmentedDifferently(...trainings: Training[]): void {
  const poses = trainings.flatMap((training) => training.poses);
  equal(new Set(poses).size, poses.length);
}

Deno.test("loader processes: a training on a GPU", options, async (test) => {
  const training = await trainUnder("plain", "pooled", "killed", "lost", "moved");
  const plain = training("plain");
  const pooled = training("pooled");

  await test.step("has one for each further core, unless the shortcut is off", () => {
    deepEqual([pooled.status, pooled.loaders, plain.loaders], [0, 3, 0], pooled.log);
    doesNotMatch(pooled.log, /shortcut_off/);
    match(pooled.saved.join(), /num_workers: 0/);
    doesNotMatch(pooled.saved.join(), /num_workers: [^0]/);
  });

  await test.step("gets sleap-nn's samples, each once in a pass and augmented anew", () => {
    deepEqual(pooled.validation, plain.validation);
    const count = new Set(plain.frames).size;
    const first = pooled.frames.slice(0, count);
    const second = pooled.frames.slice(count, 2 * count);
    deepEqual([new Set(first), new Set(second)], [new Set(plain.frames), new Set(plain.frames)]);
    notDeepEqual(first, second);
    equal(pooled.poses.length, plain.poses.length);
    assertAugmentedDifferently(pooled);
  });

  await test.step("shows each epoch's previews", () => {
    const previews = pooled.live.filter((name) => name.endsWith(".png"));
    const names = ["train.0000", "train.0001", "validation.0000", "validation.0001"];
    deepEqual(previews, names.map((name) => `1.${name}.png`));
  });

  await test.step("learns the same from a cache, while its loaders are killed", () => {
    const killed = training("killed");
    match(killed.log, /continues with 2 of them[^]*continues with 0 of them/);
    deepEqual([killed.status, killed.batches, killed.weights], [0, pooled.batches, pooled.weights]);
  });

  await test.step("learns the same after a shutdown, on a worker with one core", () => {
    const lost = training("lost");
    const moved = training("moved");
    deepEqual([lost.status, lost.loaders, lost.survivors, moved.loaders], [143, 3, 0, 1]);
    doesNotMatch(lost.log, /loader process has ended/);
    deepEqual(moved.batches, pooled.batches.slice(pooled.batches.length / 2));
    equal(moved.weights, pooled.weights);
  });
});

fullSizeTest({ name: "loader processes: other trainings", ...options }, async (test) => {
  const training = await trainUnder("cramped", "own", "cpu", "planted", "ranks");

  await test.step("use none without memory, on a CPU, or beside their own", () => {
    const trainings = ["cramped", "cpu", "own"].map(training);
    deepEqual(trainings.map(({ status, loaders }) => [status, loaders]), [[0, 0], [0, 0], [0, 1]]);
    match(training("cramped").log, /too little memory/);
    doesNotMatch(training("own").log, /Loader processes/);
  });

  await test.step("continue without them if their first batch differs", () => {
    const { status, loaders, log } = training("planted");
    deepEqual([status, loaders], [0, 0]);
    match(log, /\[shortcut_off\] loader_processes: the first batch differs/);
  });

  await test.step("give each rank its own frames and augmentations", () => {
    const ranks = ["rank0", "rank1"].map(training);
    deepEqual(ranks.map(({ loaders }) => loaders), [3, 3]);
    equal(training("rank0").weights, training("rank1").weights);
    const firstPass = ranks.flatMap(({ frames }) => frames.slice(0, 4));
    equal(new Set(firstPass).size, firstPass.length);
    assertAugmentedDifferently(...ranks);
  });
});
