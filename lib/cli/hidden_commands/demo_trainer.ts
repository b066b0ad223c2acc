/** The hidden `demo-trainer` command: runs training for the demo runner. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { float, integer } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { runDemoTrainer } from "../../demo/model/trainer.ts";
import { CHECKPOINTS_VARIABLE, RESUME_VARIABLE } from "../../protocol/job/checkpoint.ts";
import { LIVE_VARIABLE } from "../../protocol/job/live_folder.ts";
import { DEMO_DEFAULTS } from "../../sleap/runner/demo.ts";
import { defineCommand } from "../command/command.ts";

const parser = object({
  package: option("--package", path({ metavar: "FILE" }), {
    description: message`The training package`,
  }),
  output: option("--output", path({ metavar: "FOLDER" }), {
    description: message`The folder for training_log.csv and the model`,
  }),
  epochs: withDefault(
    option("--epochs", integer({ min: 1, max: 10_000, metavar: "N" }), {
      description: message`Number of epochs`,
    }),
    DEMO_DEFAULTS.epochs,
  ),
  learningRate: withDefault(
    option("--learning-rate", float({ metavar: "RATE" }), {
      description: message`Learning rate, above 0 and at most 1`,
    }),
    DEMO_DEFAULTS.learningRate,
  ),
  batchSize: withDefault(
    option("--batch-size", integer({ min: 1, max: 256, metavar: "N" }), {
      description: message`Examples per batch`,
    }),
    DEMO_DEFAULTS.batchSize,
  ),
  seed: withDefault(
    option("--seed", integer({ min: 0, max: 2 ** 31 - 1, metavar: "N" }), {
      description: message`Random seed for shuffling`,
    }),
    DEMO_DEFAULTS.seed,
  ),
  epochDelayMs: withDefault(
    option("--epoch-delay-ms", integer({ min: 0, max: 60_000, metavar: "MS" }), {
      description: message`Pause after each epoch, so that people can watch`,
    }),
    0,
  ),
});

export const demoTrainerCommand = defineCommand({
  examples: ["sleap-rtc demo-trainer --package labels.pkg.slp --output model --epochs 20"],
  exits: ["jobFailed", "terminated"],
  parser,
  async run(flags, io) {
    const folders = {
      checkpoints: io.env(CHECKPOINTS_VARIABLE),
      resume: io.env(RESUME_VARIABLE),
      live: io.env(LIVE_VARIABLE),
    };
    return await runDemoTrainer({ ...flags, ...folders }, io);
  },
});
