/** Calls the program through links named `sleap-nn` and `sleap`, with a real sleap-nn on the worker. */

import { equal, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { Program } from "../../../../lib/demo/lab/program.ts";
import { countPredictions } from "../../../../lib/sleap/labels/prediction_count.ts";
import { lacks } from "../../../requirements.ts";
import { fullSizeTest, report } from "../../../support/test_size.ts";
import { LONG_HANG_MS } from "../harness/condition.ts";
import { endsWith, onStage, type Stage } from "../harness/stage.ts";
import { programCommand } from "../harness/tested_program.ts";

const FRAMES = 6;
const LABELS = "animal.pkg.slp";
const ORIGINAL_WORKER = join(import.meta.dirname ?? ".", "original_worker.py");
const CONFIG = `model_config:
  backbone_config: { unet: { filters: 4, max_stride: 8, output_stride: 4 } }
  head_configs: { single_instance: { confmaps: { sigma: 2.5, output_stride: 4 } } }
trainer_config: { ckpt_dir: models, min_train_steps_per_epoch: 2, train_steps_per_epoch: 2 }
`;

/** Writes the links and the inputs, and starts a worker that has the links first on its PATH. */
async function prepare(stage: Stage): Promise<void> {
  const links = join(stage.folder, "links");
  await Deno.mkdir(links);
  for (const name of ["sleap", "sleap-nn"]) {
    await Deno.symlink(programCommand().executable, join(links, name));
  }
  await Deno.writeTextFile(join(stage.folder, "tiny.yaml"), CONFIG);
  await stage.package(FRAMES);
  const PATH = `${links}:${dirname(Deno.env.get("SLEAP_NN") ?? "")}:/usr/bin:/bin`;
  const args = ["worker", "--json", "--gpu-memory=0", "--drain-timeout=0", "--untried"];
  const worker = stage.lab.start(args, { PATH, OMP_NUM_THREADS: "1" });
  await worker.line(({ event }) => event === "ready", "its ready line", LONG_HANG_MS);
}

/** Runs `bin` to its end with only the links on its PATH. */
async function call(
  { folder, lab }: Stage,
  bin: string,
  args: readonly string[],
  variables: Record<string, string> = {},
): Promise<Program> {
  const env = { ...lab.environment, PATH: join(folder, "links"), ...variables };
  const program = new Program({ bin, args, env, cwd: folder });
  await endsWith(program, 0, LONG_HANG_MS);
  return program;
}

Deno.test("drop-in: sleap-nn train and sleap predict run on a real sleap-nn", {
  ignore: lacks("sleap-nn"),
}, () =>
  onStage("auto", async (stage) => {
    await prepare(stage);
    const { leading } = programCommand();
    await call(stage, "sleap-nn", [
      ...[...leading, "train", "tiny.yaml"],
      `+data_config.train_labels_path=[${LABELS}]`,
      '+trainer_config.run_name="fly.n=6"',
      "+trainer_config.max_epochs=2",
    ]);
    ok(existsSync(join(stage.folder, "models/fly.n=6/best.ckpt")));

    const output = join(stage.folder, "out.slp");
    await Deno.writeTextFile(output, "older predictions");
    const line =
      `predict --gui -i ${LABELS} -m models/fly.n=6 -o out.slp --peak_threshold 0 -d mps`;
    const { lines } = await call(stage, "sleap", [...leading, ...line.split(" ")]);
    equal(lines.findLast((line) => "n_total" in line)?.["n_total"], FRAMES);
    equal((await countPredictions(output))?.frames, FRAMES);
  }));

// The original starts `sleap-nn` without Deno's arguments, so the link must lead to an installed program.
fullSizeTest({
  name: "drop-in: a worker of the Python original forwards a job and its stop",
  ignore: lacks("sleap-nn", "original", "installed program"),
}, () =>
  onStage("auto", async (stage) => {
    await prepare(stage);
    const python = Deno.env.get("ORIGINAL_PYTHON") ?? "";
    const { lines, text } = await call(stage, python, [ORIGINAL_WORKER, "tiny.yaml", LABELS], {
      HOME: stage.folder,
    });
    const heard = lines.at(-1) ?? {};
    report(heard);
    ok("JOB_COMPLETE" in heard && "train_end" in heard, text.stdout + text.stderr);
    match(text.stderr, /Asking the worker to stop/);
    ok(existsSync(join(stage.folder, "models/original/best.ckpt")));
  }));
