/** Tests the module that SLEAP's GUI loads, against the real drop-in and a worker. */

import { doesNotMatch, equal, match } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Program } from "../../../lib/demo/lab/program.ts";
import { lacks } from "../../requirements.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { programCommand } from "./harness/tested_program.ts";

const pathOf = (path: string) => fileURLToPath(new URL(path, import.meta.url));

Deno.test(
  "e2e: jobs of SLEAP's GUI",
  { ignore: lacks("python") },
  (test) =>
    onStage("auto", async (stage) => {
      const { folder, lab } = stage;
      const { executable, leading } = programCommand();
      await stage.worker("gpu", await slowTrainer(stage));
      await slowTraining(stage, 1);
      await stage.package();
      await Deno.mkdir(join(folder, "bin"));
      const local = '#!/bin/sh\necho "local $SLEAP_RTC_LOCAL"\n';
      await Deno.writeTextFile(join(folder, "bin/sleap"), local, { mode: 0o755 });
      const release = await holdTrainings(stage);
      const play = async (action: string, run: string, options = "") => {
        const gui = new Program({
          bin: "python3",
          args: [
            ...["-B", pathOf("../../python/gui_jobs.py"), JSON.stringify([executable, ...leading])],
            ...[action, "sleap", "train", "config.yaml"],
            "data_config.train_labels_path=[animal.pkg.slp]",
            ...[`run_name=${run}`, "max_epochs=2"].map((word) => `trainer_config.${word}`),
          ],
          env: {
            ...lab.environment,
            PATH: `${folder}/bin:${Deno.env.get("PATH")}`,
            PYTHONPATH: pathOf("../../../lib/sleap/python"),
            SLEAP_RTC_OPTIONS: options,
          },
          cwd: folder,
        });
        const { stdout } = await endsWith(gui, 0, HANG_MS);
        const { job, code } = gui.lines.find((line) => "job" in line) ?? {};
        return { stdout, job: String(job), code };
      };

      await test.step("Cancel cancels the job", async () => {
        const { job, stdout } = await play("cancel", "cancelled");
        doesNotMatch(stdout, /^(error|warning):/m);
        const why = await endsWith(lab.start(["why", job, "--json"]), 0, HANG_MS);
        match(why.stdout, /"state": ?"cancelled"/);
      });

      await test.step("the model arrives after SLEAP has quit", async () => {
        await play("quit", "kept");
        await release();
        const record = join(folder, "kept/provenance.json");
        await eventually("the model", () => existsSync(record) || undefined, HANG_MS);
      });

      await test.step("a failed job shows its reason, and is not repeated locally", async () => {
        const { stdout, code } = await play("wait", "fail");
        equal(code, 3);
        match(stdout, /^error: .*out of (GPU )?memory/ms);
        doesNotMatch(stdout, /offered/);
      });

      await test.step("a job that the room cannot take may run locally", async () => {
        const { stdout, code } = await play("wait", "local", "--worker absent --no-wait");
        equal(code, 0);
        match(stdout, /^error: .*absent.*^offered to run locally\nlocal 1$/ms);
      });
    }),
);
