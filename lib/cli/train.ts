/** The `train` command: trains a model on a worker and downloads the results. */

import { merge, object } from "@optique/core/constructs";
import { message, text } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { resolve } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import { shellWord } from "../os/shell_word.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { PIPELINE_TYPES } from "../sleap/config/model_pipeline.ts";
import { SWEPT_OPTIONS } from "../sleap/runner/training_option.ts";
import { defineCommand } from "./command/command.ts";
import { localJobsOf } from "./job/job_option.ts";
import { describedJob, submissionOptions } from "./job/job_submission.ts";
import { sendJob } from "./job_dispatch.ts";
import { legacyOption, withLegacy } from "./legacy/option.ts";
import { logOptions } from "./option/log_option.ts";
import { roomOptions } from "./option/room_option.ts";
import { trainerVersionOption, trainRunnerOption } from "./option/runner_option.ts";
import { trainingFlags } from "./option/training_option.ts";
import { wordValue } from "./option/typed_value.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";
import { unattended, unattendedOptions } from "./detach/unattended_option.ts";

const SWEPT_KEYS = [...SWEPT_OPTIONS.keys()].join(", ");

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
    type: optional(option("--type", wordValue(PIPELINE_TYPES, { metavar: "TYPE" }), {
      description:
        message`Train this pipeline with SLEAP's defaults (default: single for one animal per frame, otherwise topdown)`,
    })),
    writeConfig: optional(option("--write-config", path({ metavar: "FOLDER", type: "directory" }), {
      description: message`Save the default configurations for editing, and do not train`,
    })),
    ...trainingFlags(),
    valLabels: multiple(option("--val-labels", path({ metavar: "FILE", type: "file" }), {
      description:
        message`Validation labels (.pkg.slp or .slp), instead of splitting the training labels; may be repeated`,
    })),
    resume: multiple(option("--resume", path({ metavar: "FOLDER|NAME" }), {
      description:
        message`Continue training a model or a pair: a run name, latest, a folder or a .ckpt file, by default with its own configuration; may be repeated`,
    })),
    predict: toggle(
      "--predict",
      message`After training, predict on the labels and download predictions.slp`,
    ),
    sequential: toggle(
      "--sequential",
      message`Train several models in order on one GPU, even if more GPUs are free`,
    ),
    sweep: multiple(option("--sweep", string({ metavar: "KEY=A,B" }), {
      description: [
        text(
          `Train with each value and rank the models; KEY is ${SWEPT_KEYS} or a configuration key; repeat for all combinations`,
        ),
      ],
    })),
    ...submissionOptions,
  }),
  unattendedOptions,
  roomOptions,
  legacyOption("client"),
  logOptions,
);

export const trainCommand = defineCommand({
  examples: [
    "sleap-rtc train labels.slp",
    "sleap-rtc train labels.slp --type bottomup --epochs 20 --predict",
    "sleap-rtc train labels.slp --write-config configs",
    "sleap-rtc train labels.pkg.slp --config centroid.yaml",
    "sleap-rtc train labels.pkg.slp --config centroid.yaml --config centered_instance.yaml",
    "sleap-rtc train labels.slp --config bottomup.yaml --map /home/ann/videos=lab:videos --dry-run",
    "sleap-rtc train labels.pkg.slp --config centroid.yaml --detach --notify desktop",
    "sleap-rtc train labels.pkg.slp --config bottomup.yaml --sweep learning-rate=0.001,0.0001",
    "sleap-rtc train monday.slp tuesday.slp --config bottomup.yaml",
    "sleap-rtc train labels.pkg.slp --config centroid.yaml --min-gpu-memory 16000 --json",
  ],
  exits: ["jobFailed", "badInput", ...WORKER_EXITS],
  parser,
  run: (flags, io) =>
    flags.writeConfig === undefined ? train(flags, io) : saveConfigs(flags.writeConfig, flags, io),
});

type Flags = InferValue<typeof parser>;

const train = withLegacy<Flags>(
  unattended((flags, io) => sendJob(describedJob("train", flags), flags, io)),
);

async function saveConfigs(folder: string, flags: Flags, io: Io): Promise<number> {
  if (flags.dryRun) throw new UsageError("--write-config submits nothing. Remove --dry-run.");
  const configs = await (await localJobsOf(io)).writeConfig(flags, folder);
  const words = [
    ...[flags.file, ...flags.moreFiles],
    ...flags.valLabels.flatMap((file) => ["--val-labels", file]),
    ...configs.flatMap((file) => ["--config", file]),
  ];
  const command = words.map(shellWord).join(" ");
  if (flags.json) io.out(jsonText({ configs: configs.map((file) => resolve(file)) }));
  else {
    io.out(cleanText(`Saved ${configs.join(" and ")}. After editing, run:`));
    io.out(cleanText(`  sleap-rtc train ${command}`));
  }
  return EXIT.ok;
}
