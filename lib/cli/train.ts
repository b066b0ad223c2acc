/** The `train` command: trains a model on a worker and downloads the results. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import { argument, flag, option } from "@optique/core/primitives";
import { float, integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { SLOTS_MAX } from "../base/limits.ts";
import { defineCommand } from "./command/command.ts";
import { describedJob, submissionOptions } from "./job/job_submission.ts";
import { sendJob } from "./job_dispatch.ts";
import { legacyOption, withLegacy } from "./legacy/option.ts";
import { logOptions } from "./option/log_option.ts";
import { roomOptions } from "./option/room_option.ts";
import { trainerVersionOption, trainRunnerOption } from "./option/runner_option.ts";
import { batchSizeValue } from "./option/typed_value.ts";
import { unattended, unattendedOptions } from "./unattended/unattended_option.ts";

/** Has its own error message, because the parser's would round the minimum to 0. */
const LEARNING_RATE = {
  min: 1e-10,
  max: 1,
  errors: {
    belowMinimum: (value: number) => message`Must be greater than 0, not ${String(value)}.`,
  },
};

const parser = merge(
  object("Training", {
    file: argument(path({ metavar: "FILE" }), {
      description: message`Labels file: .pkg.slp, .slp, or a .zip or folder that contains one`,
    }),
    moreFiles: multiple(argument(path({ metavar: "FILE" }), {
      description:
        message`More labels files with the same skeleton, to train one model on all of them`,
    })),
    runner: trainRunnerOption,
    trainerVersion: trainerVersionOption,
    configs: multiple(option("--config", path({ metavar: "FILE", type: "file" }), {
      description: message`sleap-nn configuration (YAML or JSON); repeat to train several models`,
    })),
    epochs: optional(option("--epochs", integer({ min: 1, max: 10_000, metavar: "N" }), {
      description: message`Maximum number of epochs`,
    })),
    batchSize: optional(option("--batch-size", batchSizeValue, {
      description:
        message`Examples per batch; auto starts again with half as many if the GPU runs out of memory`,
    })),
    gpus: optional(option("--gpus", integer({ min: 1, max: SLOTS_MAX, metavar: "N" }), {
      description:
        message`Number of GPUs to use on one worker (default: 1); the batch size is per GPU`,
    })),
    learningRate: optional(
      option("--learning-rate", float({ ...LEARNING_RATE, metavar: "RATE" }), {
        description: message`Learning rate`,
      }),
    ),
    valLabels: multiple(option("--val-labels", path({ metavar: "FILE", type: "file" }), {
      description:
        message`Validation labels (.pkg.slp or .slp), instead of splitting the training labels; may be repeated`,
    })),
    resume: multiple(option("--resume", path({ metavar: "FOLDER" }), {
      description:
        message`Continue training a model folder, a pair or a .ckpt file, by default with its own configuration; may be repeated`,
    })),
    predict: withDefault(
      flag("--predict", {
        description: message`After training, predict on the labels and download predictions.slp`,
      }),
      false,
    ),
    sequential: withDefault(
      flag("--sequential", {
        description: message`Train several models in order on one GPU, even if more GPUs are free`,
      }),
      false,
    ),
    sweep: multiple(option("--sweep", string({ metavar: "KEY=A,B" }), {
      description:
        message`Train with each value and rank the models; KEY is learning-rate, batch-size, epochs or a configuration key; repeat for all combinations`,
    })),
    ...submissionOptions,
  }),
  unattendedOptions,
  roomOptions,
  legacyOption("client"),
  logOptions,
);

export const trainCommand = defineCommand({
  name: "train",
  purpose: "Train a model on a worker and download the results",
  examples: [
    "sleap-rtc train labels.pkg.slp --config centroid.yaml",
    "sleap-rtc train labels.pkg.slp --config centroid.yaml --config centered_instance.yaml",
    "sleap-rtc train labels.slp --config bottomup.yaml --map /home/ann/videos=lab:videos --dry-run",
    "sleap-rtc train labels.pkg.slp --config centroid.yaml --detach --notify desktop",
    "sleap-rtc train labels.pkg.slp --config bottomup.yaml --sweep learning-rate=0.001,0.0001",
    "sleap-rtc train monday.slp tuesday.slp --config bottomup.yaml",
    "sleap-rtc train labels.pkg.slp --runner demo --epochs 20 --predict",
    "sleap-rtc train labels.pkg.slp --config centroid.yaml --min-gpu-memory 16000 --json",
  ],
  exits: [
    "jobFailed",
    "badInput",
    "serverUnreachable",
    "refused",
    "noWorker",
    "workerLost",
    "protocol",
    "terminated",
  ],
  parser,
  run: withLegacy(unattended((given, io) => sendJob(describedJob("train", given), given, io))),
});
