/** Trains the demo model on a package's labels, for trying sleap-rtc without sleap-nn. */

import { rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { z } from "zod";
import { SeededRandom, shuffle } from "../../base/random.ts";
import { FAR_PAST, msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { namesIn } from "../../os/folder_content.ts";
import { readJsonFile } from "../../os/json_file.ts";
import { pause } from "../../os/pause.ts";
import { newestCheckpoints } from "../../protocol/job/checkpoint.ts";
import { readSamples, type Samples } from "../../sleap/labels/sample/package_samples.ts";
import { PackageRefused } from "../../sleap/labels/training_package.ts";
import { LinearPose, type Split, splitByFrame } from "./linear_pose.ts";
import { MODEL_NAME, TrainingLog, writeModel } from "./output_folder.ts";
import { DemoPreviews } from "./previews.ts";

const numbers = z.array(z.number());
const checkpointSchema = z.object({
  model: z.object({ weights: numbers, means: numbers, squares: numbers, steps: z.int() }),
  best: z.object({ epoch: z.int(), valLoss: z.number(), weights: numbers }),
  /** The log row of each finished epoch. */
  rows: z.array(z.object({
    epoch: z.int(),
    trainLoss: z.number(),
    valLoss: z.number(),
    learningRate: z.number(),
    trainTimeS: z.number(),
    valTimeS: z.number(),
  })),
});
/** The complete training state between two epochs. */
type DemoCheckpoint = z.infer<typeof checkpointSchema>;

export interface DemoTrainerOptions {
  /** The training package. */
  readonly package: string;
  /** The folder for the log and the model. Created if it is missing. */
  readonly output: string;
  /** 1 to 10,000. */
  readonly epochs: number;
  /** Above 0, at most 1. */
  readonly learningRate: number;
  /** 1 to 256 examples per step. */
  readonly batchSize: number;
  /** The seed for splitting and shuffling. */
  readonly seed: number;
  /** A pause after each epoch, so that people can watch. Default: 0. */
  readonly epochDelayMs?: number;
  /** The folder for checkpoints. Default: write none. */
  readonly checkpoints?: string | undefined;
  /** A folder that may hold a checkpoint of the same training to resume from. */
  readonly resume?: string | undefined;
  /** The folder for previews. Default: draw none. */
  readonly live?: string | undefined;
}

/** The trainer's standard output and error. */
export interface TrainerStreams {
  out(line: string): void;
  err(line: string): void;
}

/** The signals that stop a training early. */
export interface TrainerStops {
  /** Finish the current epoch, write the model and exit with 0. */
  readonly finish: AbortSignal;
  /** Exit without writing a model. */
  readonly abandon: AbortSignal;
}

/** The side length of the input images, in pixels. Higher: more detail, but slower. */
const INPUT_SIZE = 24;
/** The minimum interval between checkpoints, since an epoch may take a millisecond. */
const CHECKPOINT_EVERY_MS = 500;
/** The exit code that a shell reports after SIGTERM. */
const ABANDONED = 143;

/**
 * Runs {@linkcode trainDemo} with signal handlers. SIGINT finishes the epoch and keeps the model,
 * and SIGTERM abandons the training. Returns the exit code.
 */
export async function runDemoTrainer(
  options: DemoTrainerOptions,
  streams: TrainerStreams,
): Promise<number> {
  const finish = new AbortController();
  const abandon = new AbortController();
  const onInterrupt = () => finish.abort();
  const onTerminate = () => abandon.abort();
  // Windows delivers no SIGTERM, and kills the process instead.
  Deno.addSignalListener("SIGINT", onInterrupt);
  Deno.addSignalListener("SIGTERM", onTerminate);
  try {
    return await trainDemo(options, streams, { finish: finish.signal, abandon: abandon.signal });
  } finally {
    Deno.removeSignalListener("SIGINT", onInterrupt);
    Deno.removeSignalListener("SIGTERM", onTerminate);
  }
}

/**
 * Trains on the package's labels, and writes `training_log.csv` and `best_model.json`. Returns the
 * exit code: 0 when done or asked to finish, 1 for an unusable package, 2 for an invalid option,
 * and 143 when abandoned.
 *
 * @throws {Error} If the output folder cannot be written.
 */
export async function trainDemo(
  options: DemoTrainerOptions,
  streams: TrainerStreams,
  stops: TrainerStops,
): Promise<number> {
  const problem = validateOptions(options);
  if (problem !== undefined) {
    streams.err(problem);
    return 2;
  }
  try {
    return await train(options, streams, stops);
  } catch (error) {
    if (!(error instanceof PackageRefused)) throw error;
    streams.err(error.message);
    return 1;
  }
}

async function train(
  options: DemoTrainerOptions,
  { out }: TrainerStreams,
  stops: TrainerStops,
): Promise<number> {
  const { epochs, learningRate, batchSize, seed } = options;
  const data = await readSamples(options.package, { size: INPUT_SIZE });
  const random = new SeededRandom(seed);
  const split = splitByFrame(data.samples, random);
  out(describe(split, data));
  const model = new LinearPose(INPUT_SIZE ** 2, 2 * data.nodes.length);
  using log = await TrainingLog.create(options.output);
  const untrained = model.loss(split.validation);
  await log.add({ epoch: 0, valLoss: untrained, learningRate });
  const resumed = options.resume === undefined ? undefined : await readCheckpoint(options.resume);
  let best = resumed?.best ?? { epoch: -1, valLoss: untrained, weights: [...model.weights] };
  const rows = resumed?.rows ?? [];
  if (resumed !== undefined) model.restore(resumed.model);
  for (const row of rows) {
    await log.add(row);
    // Replay that epoch's shuffle, so that the model equals that of an uninterrupted training.
    shuffle(split.training, random);
  }
  const previews = options.live === undefined ? undefined : new DemoPreviews(options.live);
  let done = rows.length;
  let savedAt = FAR_PAST;
  while (done < epochs && !stops.finish.aborted) {
    const startedAt = systemClock.now();
    const trainLoss = model.trainEpoch(split.training, { learningRate, batchSize, random });
    const trainedAt = systemClock.now();
    const valLoss = model.loss(split.validation);
    const trainTimeS = msBetween(startedAt, trainedAt) / 1_000;
    const valTimeS = msBetween(trainedAt, systemClock.now()) / 1_000;
    const row = { epoch: done, trainLoss, valLoss, learningRate, trainTimeS, valTimeS };
    rows.push(row);
    await previews?.add(done, model, split);
    await log.add(row);
    if (valLoss < best.valLoss) {
      best = { epoch: done, valLoss, weights: [...model.weights] };
    }
    done++;
    const isDue = done === epochs || msBetween(savedAt, systemClock.now()) >= CHECKPOINT_EVERY_MS;
    if (options.checkpoints !== undefined && isDue) {
      await writeCheckpoint(options.checkpoints, { model: model.state, best, rows });
      savedAt = systemClock.now();
    }
    out(
      `Epoch ${done}/${epochs} train_loss=${trainLoss.toPrecision(4)} ` +
        `val_loss=${valLoss.toPrecision(4)}`,
    );
    // Pause even without a delay, because signals are handled only when the event loop runs.
    await pause(options.epochDelayMs ?? 0, AbortSignal.any([stops.finish, stops.abandon]));
    if (stops.abandon.aborted) return ABANDONED;
  }
  await writeModel(options.output, {
    nodes: data.nodes,
    inputSize: INPUT_SIZE,
    weights: Float32Array.from(best.weights),
    facts: {
      package: basename(options.package),
      training_examples: split.training.length,
      validation_examples: split.validation.length,
      validation_is_training: split.isValidationTraining,
      epochs_asked: epochs,
      epochs_done: done,
      best_epoch: best.epoch,
      best_val_loss: best.valLoss,
      untrained_val_loss: untrained,
      learning_rate: learningRate,
      batch_size: batchSize,
      seed,
    },
  });
  const stopped = done < epochs ? `Stopped early after ${done} of ${epochs} epochs; ` : "";
  out(
    `${stopped}Wrote ${MODEL_NAME} of epoch ${best.epoch + 1}, ` +
      `val_loss=${best.valLoss.toPrecision(4)}`,
  );
  return 0;
}

function describe({ training, validation, isValidationTraining }: Split, data: Samples): string {
  const sentences = [
    `Learning ${data.nodes.length} keypoints from ${training.length} labelled animals, ` +
    (isValidationTraining
      ? "validating on the same ones because there is only one frame (val_loss will be too low)"
      : `validating on ${validation.length} others`),
  ];
  if (new Set(data.samples.map(({ frame }) => frame)).size < data.samples.length) {
    sentences.push("Frames show several animals, which this model cannot tell apart");
  }
  if (data.skipped > 0) {
    sentences.push(`Skipped ${data.skipped} with a different skeleton or no visible keypoints`);
  }
  return sentences.join("; ");
}

/** Returns an error message for the first invalid option. */
function validateOptions(options: DemoTrainerOptions): string | undefined {
  const { epochs, learningRate, batchSize, seed, epochDelayMs = 0 } = options;
  const rules: readonly [boolean, string][] = [
    [
      isIntegerBetween(epochs, 1, 10_000),
      `number of epochs must be a whole number from 1 to 10000, not ${epochs}`,
    ],
    [
      isIntegerBetween(batchSize, 1, 256),
      `batch size must be a whole number from 1 to 256, not ${batchSize}`,
    ],
    [
      isIntegerBetween(seed, 0, 2 ** 31 - 1),
      `seed must be a whole number of 0 or more, not ${seed}`,
    ],
    [
      learningRate >= 1e-10 && learningRate <= 1,
      `learning rate must be a number from 1e-10 to 1, not ${learningRate}`,
    ],
    [
      isIntegerBetween(epochDelayMs, 0, 60_000),
      `epoch delay must be 0 to 60000 milliseconds, not ${epochDelayMs}`,
    ],
  ];
  const broken = rules.find(([holds]) => !holds);
  return broken === undefined ? undefined : `The ${broken[1]}`;
}

function isIntegerBetween(value: number, min: number, max: number): boolean {
  return Number.isSafeInteger(value) && value >= min && value <= max;
}

/** Writes `checkpoint` into `folder`, and removes the previous one. */
async function writeCheckpoint(folder: string, checkpoint: DemoCheckpoint): Promise<void> {
  const older = await namesIn(folder);
  await writeWhole(join(folder, `demo.${checkpoint.rows.length}.ckpt`), JSON.stringify(checkpoint));
  // The worker may already have moved them.
  for (const name of newestCheckpoints(older)) await rm(join(folder, name), { force: true });
}

/**
 * Reads the newest checkpoint in `folder`. Returns `undefined` if there is none.
 *
 * @throws {Error} If it is not a demo checkpoint.
 */
async function readCheckpoint(folder: string): Promise<DemoCheckpoint | undefined> {
  const [name] = newestCheckpoints(await namesIn(folder));
  if (name === undefined) return undefined;
  return await readJsonFile(join(folder, name), checkpointSchema, `the demo checkpoint ${name}`);
}
