/**
 * Runs the command lines of labs' scripts with SLEAP's own programs and with the drop-in, and compares
 * the results. The worker has its default sandbox. SLEAP_GUI_PYTHON must be a Python that has
 * `sleap[nn]` 1.6.6.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { cpSync, existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { STAND_IN_NAMES } from "../../../lib/cli/dispatch.ts";
import { Program } from "../../../lib/demo/lab/program.ts";
import { shellWords } from "../../../lib/sleap/runner/exported_prediction.ts";
import { IS_FULL, sampled, sized } from "../../support/test_size.ts";
import { LONG_HANG_MS } from "../system/harness/condition.ts";
import { configFor } from "../system/harness/models.ts";
import { endsWith, onStage, type Stage } from "../system/harness/stage.ts";
import { programCommand } from "../system/harness/tested_program.ts";

const PROJECT = join(import.meta.dirname ?? ".", "colour_project.py");
const PYTHON = Deno.env.get("SLEAP_GUI_PYTHON") ?? "";
ok(existsSync(PYTHON), "Set SLEAP_GUI_PYTHON to a Python that has sleap[nn] 1.6.6.");
// PyTorch rounds differently with more threads.
Deno.env.set("OMP_NUM_THREADS", "1");

/** `sleap-track` and the `sleap-nn predict` of workers can round the last digit differently. */
const POINT_ERROR_MAX = 1e-4;
const HEADS = ["centroid", "centered_instance"];
const PAIR = "-m models/centroid -m models/centered_instance";
const VIDEO_OUTPUT = "videos/tank.mp4.predictions.slp";

/** A profile as SLEAP 1.4 exports it, without the sections that have their defaults. */
const PROFILE = `{
  "data": {
    "labels": { "training_labels": "C:/Users/ann/labels.v001.slp", "validation_fraction": 0.1 },
    "preprocessing": { "input_scaling": 1.0 }
  },
  "model": {
    "backbone": {
      "unet": {
        "stem_stride": null, "max_stride": 8, "output_stride": 4, "filters": 8, "filters_rate": 2.0,
        "middle_block": true, "up_interpolate": true, "stacks": 1
      }
    },
    "heads": { "single_instance": { "sigma": 2.5, "output_stride": 4 }, "centroid": null }
  },
  "optimization": { "epochs": 2, "batches_per_epoch": 60, "initial_learning_rate": 3e-03 },
  "outputs": { "run_name": "231013_164017", "run_name_prefix": "", "runs_folder": "models" }
}`;

/** Command lines, and the file that each writes. Later ones may read it. */
const PREDICTIONS = [
  [`sleap-track ${PAIR} --peak_threshold .3 videos/tank.mp4`, VIDEO_OUTPUT],
  [
    `sleap-track ${VIDEO_OUTPUT} --tracking.tracker simple --tracking.similarity centroids ` +
    "--tracking.max_tracking 1 --tracking.max_tracks 2 --tracking.track_window 3",
    `${VIDEO_OUTPUT}.predictions.slp`,
  ],
  [
    `sleap-track videos/tank.mp4 ${PAIR} --tracking.tracker flow --tracking.similarity iou ` +
    "--tracking.match greedy --tracking.clean_instance_count 2 --tracking.target_instance_count 2 " +
    "-o 'round 4.predictions.slp'",
    "round 4.predictions.slp",
  ],
  [
    "sleap-track videos/tank.mp4 -m models/centroid/training_config.yaml " +
    "-m models/centered_instance/training_config.yaml --gpu auto --frames 2,-25 " +
    "--tracking.tracker none --max_instances 2 --batch_size 1 -o none.slp --no-empty-frames",
    "none.slp",
  ],
  [`sleap-track two.slp ${PAIR} --only-suggested-frames`, "two.slp.predictions.slp"],
  [
    `sleap-nn-track -i videos/tank.mp4 ${PAIR} -t -n 2 --no_empty_frames`,
    "videos/tank.predictions.slp",
  ],
] as const;

const posesSchema = z.array(z.array(z.object({
  frame: z.int(),
  tracks: z.array(z.string().nullable()),
  points: z.array(z.number()),
})));

/** Two copies of a project: `real` for SLEAP's programs, and `room` for the drop-in. */
class Scripts {
  readonly #stage: Stage;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Returns the path of `file` in both copies. */
  paths(file: string): [real: string, room: string] {
    return [join(this.#stage.folder, "real", file), join(this.#stage.folder, "room", file)];
  }

  async prepare(): Promise<void> {
    const links = join(this.#stage.folder, "links");
    await Deno.mkdir(links);
    for (const name of STAND_IN_NAMES) {
      await Deno.symlink(programCommand().executable, join(links, name));
    }
    for (const folder of this.paths("")) {
      await Deno.mkdir(folder);
      await this.python("draw", folder);
      await Deno.writeTextFile(join(folder, "profile.json"), PROFILE);
      for (const head of HEADS) {
        const config =
          `data_config: { preprocessing: { ensure_rgb: true, ensure_grayscale: false } }
${configFor(head, { epochs: 3, steps: 50 })}  save_ckpt: true
  ckpt_dir: models
  run_name: ${head}
  seed: 7
  enable_progress_bar: false
  zmq: { publish_port: null, controller_port: null }
`;
        await Deno.writeTextFile(join(folder, `${head}.yaml`), config);
      }
    }
    const trainer = ["--runner", "sleap-nn", "--sleap-nn", join(dirname(PYTHON), "sleap-nn")];
    await this.#stage.workers([{
      name: "gpu",
      trainer: [...trainer, "--untried"],
      gpuMemoryMb: 0,
    }]);
  }

  /** Runs a line with SLEAP's program. SLEAP 1.6.6 has `sleap-nn-track` only as `sleap-nn track`. */
  real(line: string, code = 0) {
    const [name = "", ...args] = shellWords(line.replace(/^sleap-nn-/, "sleap-nn "));
    const [cwd] = this.paths("");
    const env = { HOME: this.#stage.folder, OMP_NUM_THREADS: "1" };
    const program = new Program({ bin: join(dirname(PYTHON), name), args, env, cwd });
    return endsWith(program, code, LONG_HANG_MS);
  }

  /** Runs a line with the links first on PATH, and SLEAP's programs after them. */
  room(line: string, code = 0, variables: Record<string, string> = {}) {
    const [bin = "", ...words] = shellWords(line);
    const { folder, lab } = this.#stage;
    const env = { ...lab.environment, PATH: `${folder}/links:${dirname(PYTHON)}`, ...variables };
    const args = [...programCommand().leading, ...words];
    return endsWith(new Program({ bin, args, env, cwd: this.paths("")[1] }), code, LONG_HANG_MS);
  }

  async both(line: string, code = 0): Promise<void> {
    await this.real(line, code);
    await this.room(line, code);
  }

  async python(...args: string[]): Promise<string> {
    const cwd = this.#stage.folder;
    const program = new Program({ bin: PYTHON, args: [PROJECT, ...args], env: {}, cwd });
    return (await endsWith(program, 0, LONG_HANG_MS)).stdout;
  }

  /** Asserts that both copies have the model `name`, with equal weights. */
  async compareModels(name: string): Promise<void> {
    const digests = await this.python("weights", ...this.paths(`models/${name}/best.ckpt`));
    const [real, room] = z.array(z.string()).length(2).parse(JSON.parse(digests));
    equal(room, real);
    const [wanted = [], found = []] = this.paths(`models/${name}`).map((path) => readdirSync(path));
    deepEqual(wanted.filter((file) => !found.includes(file)), []);
  }

  async comparePredictions(file: string): Promise<void> {
    const [real = [], room = []] = posesSchema.parse(
      JSON.parse(await this.python("poses", ...this.paths(file))),
    );
    const withoutPoints = (frames: typeof real) =>
      frames.map(({ frame, tracks }) => ({ frame, tracks }));
    deepEqual(withoutPoints(room), withoutPoints(real));
    const [wanted, found] = [real, room].map((frames) => frames.flatMap(({ points }) => points));
    ok(wanted?.length, "The model finds no fish");
    const error = Math.max(...wanted.map((value, at) => Math.abs(value - Number(found?.[at]))));
    ok(error <= POINT_ERROR_MAX, `A point differs by ${error} px`);
  }
}

function trial(
  name: string,
  body: (scripts: Scripts, test: Deno.TestContext) => Promise<void>,
) {
  Deno.test(name, (test) =>
    onStage("auto", async (stage) => {
      const scripts = new Scripts(stage);
      await scripts.prepare();
      await body(scripts, test);
    }));
}

trial("scripts: sleap-train trains the same weights into the same folder", async (scripts) => {
  // The real program fails when it evaluates a centroid model.
  await scripts.both(
    "sleap-train centered_instance.yaml two.slp --prefix fish. --suffix .v1 --cpu",
  );
  await scripts.compareModels("fish.centered_instance.v1");
  if (!IS_FULL) return;
  await scripts.both(
    "sleap-train centered_instance.yaml moved.slp --video-paths elsewhere,videos --val val.slp " +
      "--base_checkpoint models/fish.centered_instance.v1/best.ckpt --run_name fish.centered_instance.v1",
  );
  await scripts.compareModels("fish.centered_instance.v1-1");
  await scripts.both(
    "sleap-nn-train --config-name centered_instance.yaml --config-dir . " +
      "'+data_config.train_labels_path=[two.slp]'",
  );
  await scripts.compareModels("centered_instance");
});

// The test of the sandbox's stages trains with such a profile too.
if (IS_FULL) {
  trial(
    "scripts: sleap-train names a model of SLEAP 1.4 as the real one does",
    async (scripts) => {
      await scripts.both("sleap-train profile.json one.slp");
      for (const folder of scripts.paths("models")) {
        const [name = "", ...others] = readdirSync(folder);
        deepEqual(others, []);
        // sleap-nn does not count the frame that the rounding of its split leaves out.
        match(name, /^\d{6}_\d{6}\.single_instance\.n=1[45]$/);
        await Deno.rename(join(folder, name), join(folder, "legacy"));
      }
      await scripts.compareModels("legacy");
    },
  );
}

trial("scripts: sleap-track writes the same poses and tracks", async (scripts, test) => {
  for (const head of HEADS) {
    await scripts.room(`sleap-train ${head}.yaml two.slp`);
  }
  const [real, room] = scripts.paths("models");
  cpSync(room, real, { recursive: true });
  for (const [line, output] of PREDICTIONS.slice(0, sized(2, PREDICTIONS.length))) {
    await test.step(line, async () => {
      await scripts.both(line);
      await scripts.comparePredictions(output);
    });
  }
  await test.step("--verbosity json reports the progress", async () => {
    const { stdout } = await scripts.room(`sleap-track videos/tank.mp4 ${PAIR} --verbosity json`);
    match(stdout, /"n_processed": 30, "n_total": 30/);
  });
  await test.step("mistakes end with the same exit codes", async () => {
    const mistakes = [
      [`sleap-track videos/missing.mp4 ${PAIR}`, 1],
      [`sleap-track videos/tank.mp4 ${PAIR} --tracking.kf_node_indices 0,1`, 2],
      [`sleap-track videos/tank.mp4 ${PAIR} --batch_size many`, 2],
      ["sleap-train centroid.yaml missing.slp", 1],
      ["sleap-train", 2],
    ] as const;
    for (const [line, code] of sampled(mistakes, 4)) await scripts.both(line, code);
  });
  await test.step("help and local runs go to the real program", async () => {
    match((await scripts.room("sleap-track --help")).stdout, /--tracking\.of_max_levels/);
    const line = `sleap-track videos/tank.mp4 ${PAIR} --frames 0-1 -o local.slp`;
    const { stderr } = await scripts.room(line, 0, { SLEAP_RTC_LOCAL: "1" });
    ok(!stderr.includes("sleap-rtc:") && existsSync(scripts.paths("local.slp")[1]), stderr);
  });
});
