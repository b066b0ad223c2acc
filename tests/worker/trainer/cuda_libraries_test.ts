/** Tests that a trainer's own CUDA libraries come before those of the worker's shell. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { pythonCommand } from "../../../lib/sleap/runner/runner_command.ts";
import { stagesCommand, withWorkerVariables } from "../../../lib/sleap/runner/stage_command.ts";
import { withOwnCuda } from "../../../lib/worker/trainer/cuda_libraries.ts";
import { runPlanOf } from "../../../lib/worker/trainer/job_process.ts";
import { withFolder } from "../../support/condition.ts";

const MODULE = "/apps/cuda/12.4/lib64";

for (const versions of [["3.13"], ["3.12", "3.13"]]) {
  Deno.test(`a trainer's CUDA comes first under a prefix with Python ${versions}`, () =>
    withFolder(async (prefix) => {
      const libraries = (name: string, version = "3.13") =>
        join(prefix, "lib", `python${version}`, "site-packages", "nvidia", name, "lib");
      for (const name of ["cublas", "nccl", "nvjitlink"]) {
        for (const version of versions) {
          await Deno.mkdir(libraries(name, version), { recursive: true });
        }
      }
      const path = join(prefix, "bin", "sleap-nn");
      const python = join(prefix, "bin", "python3.13");
      await Deno.mkdir(join(prefix, "bin"));
      await Deno.writeTextFile(python, "");
      const self = { executable: "sleap-rtc", leading: [] };
      const executables = { programs: { "sleap-nn": { path, python } }, self };
      const environment = { inherit: [], set: { LD_LIBRARY_PATH: MODULE } };
      const searched = async (...programs: string[]) => {
        const stages = programs.map((program) => ({
          title: program,
          command: withWorkerVariables(executables, { ...pythonCommand(program, []), environment }),
        }));
        const plan = await runPlanOf(stagesCommand(stages, "", executables), prefix, 0);
        return plan.environment["LD_LIBRARY_PATH"];
      };
      const wanted = [libraries("cublas"), libraries("nvjitlink"), MODULE].join(":");
      for (const stages of [[python], [path], ["other", python]]) {
        equal(await searched(...stages), wanted);
      }
      equal(await searched("other"), MODULE);
      deepEqual(await withOwnCuda({}, python), {});
    }));
}
