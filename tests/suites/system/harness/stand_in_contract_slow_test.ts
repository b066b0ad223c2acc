/**
 * Runs the same long jobs on both stand-ins and on the real sleap-nn, through pipes and without a
 * worker. Each must print its progress at the same moments, and answer signals in the same way.
 */

import { deepEqual } from "node:assert/strict";
import { globSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Program } from "../../../../lib/demo/lab/program.ts";
import { lacks } from "../../../requirements.ts";
import { withFolder } from "../../../support/condition.ts";
import { IS_FULL } from "../../../support/test_size.ts";
import { eventually, HANG_MS } from "./condition.ts";
import { longVideo } from "./long_prediction.ts";
import { configFor } from "./models.ts";
import { holdPaced } from "./paced_sleap_nn.ts";
import { SleapNnLab } from "./sleap_nn_lab.ts";
import { installStandIn } from "./stand_in_sleap_nn.ts";

/** How long a prediction is watched. With `--gui`, sleap-nn prints four counts a second. */
const WATCH_MS = 1_500;
const LONG_VIDEO_FRAMES = 50_000;

/** The kinds of lines that show progress. */
const LINES = {
  epoch: /\bEpoch \d/,
  count: /^\{"n_processed": \d+, "n_total": \d+/m,
  bar: /^Predicting\.\.\. .*\d\/\d/m,
} as const;
type LineKind = keyof typeof LINES;

/** Only this line tells a worker that a training with exit code 0 was cut short. */
const SIGTERM_NOTICE = /\bReceived SIGTERM: 15$/m;

/** The files that decide whether a job has a result. */
const RESULTS = /^(best\.ckpt|training_log\.csv|metrics\..*|predictions\.slp)$/;

/** A sleap-nn with its inputs. */
interface Trainer {
  readonly program: string;
  readonly folder: string;
  readonly labels: string;
  readonly longVideo: string;
  readonly model: string;
}

/** How a run has behaved. */
interface Outcome {
  /** Printed before the signal, if there was one. */
  readonly progress: readonly LineKind[];
  readonly hasSigtermNotice?: true;
  readonly exit: number | Deno.Signal;
  readonly files: readonly string[];
}

const MODEL_FILES = ["best.ckpt", "training_log.csv"];

const CONTRACT = {
  "training, SIGINT": { progress: ["epoch"], exit: 1, files: MODEL_FILES },
  "training, SIGTERM": { progress: ["epoch"], hasSigtermNotice: true, exit: 0, files: MODEL_FILES },
  "prediction, SIGINT": { progress: [], exit: 1, files: [] },
  "prediction with --gui, SIGTERM": { progress: ["count"], exit: "SIGTERM", files: [] },
  "prediction to its end": { progress: ["bar"], exit: 0, files: ["predictions.slp"] },
} satisfies Record<string, Outcome>;

/** One run of a trainer, which writes to a folder of its own. */
class Run implements AsyncDisposable {
  readonly #program: Program;
  readonly #output: string;

  constructor({ program, folder }: Trainer, name: string, args: (output: string) => string[]) {
    this.#output = join(folder, name);
    Deno.mkdirSync(this.#output);
    // A worker also turns off the buffering of Python.
    const env = { OMP_NUM_THREADS: "1", PYTHONUNBUFFERED: "1" };
    this.#program = new Program({ bin: program, args: args(this.#output), env, cwd: folder });
  }

  get text(): string {
    const { stdout, stderr } = this.#program.text;
    return `${stdout}\n${stderr}`;
  }

  get files(): string[] {
    const names = globSync(join(this.#output, "**")).map((path) => basename(path));
    return names.filter((name) => RESULTS.test(name)).toSorted();
  }

  /** Lets the run work for a while once it `hasBegun`, and then sends `signal`. */
  async interrupt(signal: Deno.Signal, hasBegun: () => boolean): Promise<Outcome> {
    await eventually("the start of the work", () => hasBegun() || undefined, HANG_MS);
    await sleep(WATCH_MS);
    const progress = this.#lineKinds();
    this.#program.signal(signal);
    return { ...await this.outcome(), progress };
  }

  async outcome(): Promise<Outcome> {
    const { code, signal } = await this.#program.exited(HANG_MS);
    const notice = SIGTERM_NOTICE.test(this.text) && { hasSigtermNotice: true } as const;
    return { progress: this.#lineKinds(), ...notice, exit: signal ?? code, files: this.files };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.end();
  }

  #lineKinds(): LineKind[] {
    return (Object.keys(LINES) as LineKind[]).filter((kind) => LINES[kind].test(this.text));
  }
}

async function interruptTraining(trainer: Trainer, signal: Deno.Signal): Promise<Outcome> {
  await using run = new Run(trainer, `training-${signal}`, (output) => [
    ...["train", "--config-name", "endless.yaml", "--config-dir", trainer.folder],
    `++data_config.train_labels_path=[${trainer.labels}]`,
    "++trainer_config.save_ckpt=true",
    `++trainer_config.ckpt_dir=${output}`,
    "++trainer_config.run_name=model",
  ]);
  return await run.interrupt(signal, () => run.files.includes("best.ckpt"));
}

function startPrediction(trainer: Trainer, name: string, ...options: string[]): Run {
  return new Run(trainer, name, (output) => [
    ...["predict", "--data_path", trainer.longVideo, "--model_paths", trainer.model],
    ...["-o", join(output, "predictions.slp"), ...options],
  ]);
}

async function interruptPrediction(
  trainer: Trainer,
  signal: Deno.Signal,
  ...options: string[]
): Promise<Outcome> {
  await using run = startPrediction(trainer, `prediction-${signal}`, ...options);
  const hasBegun = () =>
    run.text.includes(options.includes("--gui") ? "n_processed" : "Starting inference");
  return await run.interrupt(signal, hasBegun);
}

async function finishPrediction(trainer: Trainer): Promise<Outcome> {
  await using run = startPrediction(trainer, "prediction", "--frames", "0-11");
  return await run.outcome();
}

async function assertContract(trainer: Trainer): Promise<void> {
  const config = configFor("single_instance", { epochs: 800, steps: 20 });
  await Deno.writeTextFile(join(trainer.folder, "endless.yaml"), config);
  const outcomes: Record<keyof typeof CONTRACT, Outcome> = {
    "training, SIGINT": await interruptTraining(trainer, "SIGINT"),
    "training, SIGTERM": await interruptTraining(trainer, "SIGTERM"),
    "prediction, SIGINT": await interruptPrediction(trainer, "SIGINT"),
    "prediction with --gui, SIGTERM": await interruptPrediction(trainer, "SIGTERM", "--gui"),
    "prediction to its end": await finishPrediction(trainer),
  };
  deepEqual(outcomes, CONTRACT);
}

Deno.test(
  "stand-in contract: the shell script",
  { ignore: Deno.build.os === "windows" },
  () =>
    withFolder(async (folder) => {
      await installStandIn(folder, {
        frames: 10_000,
        results: { "metrics.val.0.json": "echo {}" },
      });
      const program = join(folder, "sleap-nn");
      await assertContract({
        program,
        folder,
        labels: "a.slp",
        longVideo: "a.mp4",
        model: "model",
      });
    }),
);

Deno.test(
  "stand-in contract: sleap-nn and the paced stand-in",
  { ignore: lacks("sleap-nn") },
  async (test) => {
    await using lab = await SleapNnLab.open();
    const inputs = {
      labels: lab.path("one.pkg.slp"),
      longVideo: await longVideo(lab, "long.mp4", LONG_VIDEO_FRAMES),
    };
    // Its side of the contract changes only with its pinned version.
    if (IS_FULL) {
      await test.step("sleap-nn", async () => {
        const folder = lab.path("real");
        await Deno.mkdir(folder);
        // Its predictions use the model that the first training has left.
        const model = join(folder, "training-SIGINT", "model");
        await assertContract({ ...inputs, program: lab.sleapNn, folder, model });
      });
    }
    await test.step("the paced stand-in", async () => {
      const model = await lab.usePacedTrainer(100);
      using _endless = holdPaced(lab.sleapNn, "training");
      await assertContract({ ...inputs, program: lab.sleapNn, folder: lab.path(), model });
    });
  },
);
