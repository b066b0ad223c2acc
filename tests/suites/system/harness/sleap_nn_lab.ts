/** A lab with a real sleap-nn, drawn videos and small models, to compare jobs with direct runs. */

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { z } from "zod";
import { MINUTE_MS } from "../../../../lib/base/time.ts";
import type { Lab, LabWorker, LabWorkerOptions } from "../../../../lib/demo/lab/lab.ts";
import { LOOPBACK, type Site } from "../../../../lib/demo/lab/site.ts";
import { pythonOf } from "../../../../lib/sleap/programs/trainer_python.ts";
import { installGeneratedPoses } from "./generated_poses.ts";
import { configFor } from "./models.ts";
import { installPacedSleapNn, pacedModel } from "./paced_sleap_nn.ts";
import { Stage } from "./stage.ts";

const ANIMALS = join(import.meta.dirname ?? ".", "animals.py");
const JOB_MS = 60 * MINUTE_MS;
/** Enough for the models to find the animals. */
const MODEL_LENGTH = { epochs: 4, steps: 50 };

/** How a lab differs from the default. */
export interface SleapNnLabOptions {
  /** Default: `SLEAP_NN`. */
  readonly sleapNn?: string | undefined;
  readonly bin?: string | undefined;
  /** A folder that keeps trained models for later runs. */
  readonly models?: string | undefined;
  /** Whether the worker `gpuN` runs on core N alone. */
  readonly isPinned?: boolean;
}

/** The models of each kind of prediction. */
export const PIPELINES = {
  "single-instance": ["single_instance"],
  "top-down": ["centroid", "centered_instance"],
  "bottom-up": ["bottomup"],
} as const;

/** Runs the worker `gpuN` on core N alone. */
const PINNED: Site = {
  ...LOOPBACK,
  within(place) {
    const [, core] = /^gpu(\d+)$/.exec(place) ?? [];
    return core === undefined ? [] : ["env", "OMP_NUM_THREADS=1", "taskset", "--cpu-list", core];
  },
};

const countsSchema = z.object({ frames: z.int(), instances: z.int(), identities: z.int() });
const predictionsSchema = z.array(z.object({
  frame: z.int(),
  instances: z.array(z.object({
    track: z.string().nullable(),
    score: z.string(),
    points: z.string(),
  })),
}));
/** The frames of one file. Numbers are text, so that missing points compare as equal. */
export type PredictedFrames = z.infer<typeof predictionsSchema>;

/** A room without workers, and a folder with `one.pkg.slp` and `two.pkg.slp`. */
export class SleapNnLab implements AsyncDisposable {
  readonly lab: Lab;
  readonly python: string;
  sleapNn: string;
  readonly #stage: Stage;
  readonly #models: string;

  private constructor(stage: Stage, parts: { sleapNn: string; python: string; models: string }) {
    this.#stage = stage;
    this.lab = stage.lab;
    this.sleapNn = parts.sleapNn;
    this.python = parts.python;
    this.#models = parts.models;
  }

  /** @throws {Error} If no sleap-nn from uv, pip or conda is given. */
  static async open(
    { sleapNn = Deno.env.get("SLEAP_NN"), bin, models, isPinned }: SleapNnLabOptions = {},
  ): Promise<SleapNnLab> {
    const python = sleapNn === undefined ? undefined : await pythonOf(resolve(sleapNn));
    if (sleapNn === undefined || python === undefined) {
      throw new Error("Set SLEAP_NN to a sleap-nn installed with uv, pip or conda");
    }
    await using opening = new AsyncDisposableStack();
    const stage = opening.use(await Stage.open({ bin, site: isPinned ? PINNED : LOOPBACK }));
    await output(python, [ANIMALS, "draw", stage.folder], stage.folder);
    opening.move();
    return new SleapNnLab(stage, {
      sleapNn: resolve(sleapNn),
      python,
      models: resolve(models ?? join(stage.folder, "models")),
    });
  }

  /** Returns a path within the lab's folder. */
  path(...parts: string[]): string {
    return join(this.lab.folder, ...parts);
  }

  /** Replaces sleap-nn with a stand-in, and returns a model that predicts at that rate. */
  async usePacedTrainer(framesPerSecond: number): Promise<string> {
    this.sleapNn = await installPacedSleapNn(this.lab.folder, this.python);
    return await pacedModel(this.lab.folder, framesPerSecond);
  }

  /** Replaces the network of sleap-nn with generated poses. */
  async useGeneratedPoses(): Promise<void> {
    this.sleapNn = await installGeneratedPoses(this.lab.folder, this.python);
  }

  /** Returns how many shards a file of predictions was merged from. */
  async shardsIn(file: string): Promise<number> {
    const program = "import sleap_io, sys; labels = sleap_io.load_slp(sys.argv[1], lazy=True); " +
      "print(len(labels.provenance.get('shards', [])))";
    return Number(await output(this.python, ["-c", program, file], this.lab.folder));
  }

  /** Starts workers with the default sandbox, and without the self-test. Waits for their mesh. */
  addWorkers(...names: string[]): Promise<readonly LabWorker[]> {
    return this.#add(names.map((name) => ({ name })));
  }

  /** Starts one such worker that keeps a standby, as workers outside a lab do. */
  async addWorkerWithStandby(): Promise<LabWorker> {
    const [worker] = await this.#add([{ name: "gpu", keepsStandby: true }]);
    if (worker === undefined) throw new Error("The worker did not start");
    return worker;
  }

  async #add(
    options: readonly Pick<LabWorkerOptions, "name" | "keepsStandby">[],
  ): Promise<readonly LabWorker[]> {
    const trainer = ["--runner", "sleap-nn", "--sleap-nn", this.sleapNn, "--untried"];
    const workers = await this.lab.addWorkers(
      options.map((worker) => ({ ...worker, gpuMemoryMb: 0, trainer })),
    );
    await this.lab.meshed(workers, MINUTE_MS);
    await this.lab.listed(workers, MINUTE_MS, new AbortController().signal);
    return workers;
  }

  /** Runs a program in sleap-nn's Python, and returns what it printed. */
  runPython(...args: string[]): Promise<string> {
    return output(this.python, args, this.lab.folder);
  }

  /** Writes different videos of 96 by 96 pixels to the folder `videos`, and returns their paths. */
  async videos(count: number, frames: number): Promise<string[]> {
    const folder = this.path("videos");
    await Deno.mkdir(folder, { recursive: true });
    await output(this.python, [ANIMALS, "clips", folder, `${count}`, `${frames}`], folder);
    return Array.from({ length: count }, (_, index) => join(folder, `clip${index + 1}.mp4`));
  }

  /** Writes a configuration for `head`. Returns it with the labels that suit it. */
  async training(head: string, length = MODEL_LENGTH): Promise<{ config: string; labels: string }> {
    const config = this.path(`${head}.yaml`);
    await Deno.writeTextFile(config, configFor(head, length));
    return { config, labels: this.path(`${head === "single_instance" ? "one" : "two"}.pkg.slp`) };
  }

  /** Runs `sleap-nn train` into `folder/head`, and returns its duration in ms. */
  async trainDirectly(head: string, folder: string, length = MODEL_LENGTH): Promise<number> {
    return await this.direct(...await this.trainingArguments(head, folder, length));
  }

  /** Returns sleap-nn's arguments for a training into `folder/head`. */
  async trainingArguments(head: string, folder: string, length = MODEL_LENGTH): Promise<string[]> {
    const { labels } = await this.training(head, length);
    return [
      ...["train", "--config-name", `${head}.yaml`, "--config-dir", this.lab.folder],
      `++data_config.train_labels_path=['${labels}']`,
      "++trainer_config.save_ckpt=true",
      `++trainer_config.ckpt_dir='${folder}'`,
      `++trainer_config.run_name=${head}`,
    ];
  }

  /** Returns the folder of a model for `head`, which is trained unless it was kept. */
  async model(head: string): Promise<string> {
    const folder = join(this.#models, head);
    if (!existsSync(join(folder, "best.ckpt"))) await this.trainDirectly(head, this.#models);
    return folder;
  }

  /** Runs sleap-nn, and returns its duration in ms. @throws {Error} If it fails. */
  async direct(...args: string[]): Promise<number> {
    const since = performance.now();
    await output(this.sleapNn, args, this.lab.folder);
    return performance.now() - since;
  }

  /** Does the same on one core, like a pinned worker. PyTorch rounds differently with more threads. */
  async directOnOneCore(core: number, ...args: string[]): Promise<number> {
    const since = performance.now();
    const [program = "", ...leading] = PINNED.within(`gpu${core}`);
    await output(program, [...leading, this.sleapNn, ...args], this.lab.folder);
    return performance.now() - since;
  }

  /** Runs sleap-rtc in the room, and returns its duration in ms. @throws {Error} If it fails. */
  async remote(...args: string[]): Promise<number> {
    const since = performance.now();
    const program = this.lab.start([...args, "--json"]);
    const { success } = await program.exited(JOB_MS);
    if (success) return performance.now() - since;
    const { stdout, stderr } = program.text;
    throw new Error(`sleap-rtc ${args[0]} failed:\n${(stdout + stderr).slice(-2_000)}`);
  }

  /** Reads files of predictions with Python's sleap-io. */
  async predictions(...files: string[]): Promise<PredictedFrames[]> {
    const text = await output(this.python, [ANIMALS, "dump", ...files], this.lab.folder);
    return z.array(predictionsSchema).parse(JSON.parse(text));
  }

  /** Counts the frames, instances and identities in a file of predictions. */
  async counts(file: string): Promise<z.infer<typeof countsSchema>> {
    const text = await output(this.python, [ANIMALS, "tell", file], this.lab.folder);
    return countsSchema.parse(JSON.parse(text));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stage[Symbol.asyncDispose]();
  }
}

async function output(program: string, args: string[], cwd: string): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(program, { args, cwd }).output();
  if (success) return new TextDecoder().decode(stdout);
  throw new Error(`${program} failed:\n${new TextDecoder().decode(stderr).slice(-2_000)}`);
}
