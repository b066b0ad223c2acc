/** Tests the program when it is invoked through symlinks named `sleap-nn` and `sleap`. */

import { equal, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { Program } from "../../../lib/demo/lab/program.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { programCommand } from "./harness/tested_program.ts";

Deno.test("e2e: a link called sleap-nn stands in for the trainer", (test) =>
  onStage("auto", async (stage) => {
    const { folder, lab } = stage;
    const { executable, leading } = programCommand();
    await stage.worker("gpu", await slowTrainer(stage));
    await slowTraining(stage, 1);
    await stage.package();
    await Deno.writeTextFile(
      join(folder, "sleap-rtc.toml"),
      '[worker.io]\nworking_dir = "/of/the/original"',
    );
    const bins = ["links", "wrappers", "real"].map((name) => join(folder, name));
    for (const bin of bins) await Deno.mkdir(bin);
    for (const name of ["sleap", "sleap-nn"]) {
      await Deno.symlink(executable, join(folder, "links", name));
    }
    const call = (name: string, args: string[], env = {}) =>
      new Program({
        bin: join(folder, "links", name),
        args: [...leading, ...args],
        env: { ...lab.environment, PATH: bins.join(":"), ...env },
        cwd: folder,
      });
    const train = (run: string, epochs: number) =>
      call("sleap-nn", [
        ...["train", "--config-name", "config", "data_config.train_labels_path=[animal.pkg.slp]"],
        ...["ckpt_dir=models", `run_name="${run}"`, `max_epochs=${epochs}`].map((word) =>
          `trainer_config.${word}`
        ),
      ]);
    const model = join(folder, "models/flies.n=4");

    await test.step("prints the trainer's output, and saves into an existing folder", async () => {
      await Deno.mkdir(model, { recursive: true });
      await Deno.writeTextFile(join(model, "training_log.csv"), "stale");
      const { stdout } = await endsWith(train("flies.n=4", 2), 0, HANG_MS);
      equal(stdout, "Epoch 0\nEpoch 1\n");
      match(await Deno.readTextFile(join(model, "training_log.csv")), /^epoch,/);
    });

    await test.step("Ctrl-C stops the training, and the model is saved beside the older one", async () => {
      const training = train("flies.n=4", 800);
      await eventually(
        "an epoch",
        () => training.text.stdout.includes("Epoch 1") || undefined,
        HANG_MS,
      );
      Deno.kill(training.pid, "SIGINT");
      equal((await training.exited(HANG_MS)).signal, "SIGINT");
      ok(existsSync(`${model}-1/best.ckpt`), training.text.stderr);
    });

    await test.step("its exit code is the trainer's", async () => {
      match((await endsWith(train("fail", 1), 3, 60_000)).stderr, /^CUDA out of memory$/m);
    });

    await test.step("other commands, and any command inside a job, reach the real program past a wrapper", async () => {
      const script = (path: string, text: string) =>
        Deno.writeTextFile(join(folder, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
      await script("wrappers/sleap", `exec '${[executable, ...leading].join("' '")}' sleap "$@"`);
      await script("real/sleap", 'echo "real $*"; exit 42');
      equal((await endsWith(call("sleap", ["label", "x.slp"]), 42)).stdout, "real label x.slp\n");
      await endsWith(call("sleap", ["train"], { SLEAP_RTC_LOCAL: "1" }), 42);
    });
  }));
