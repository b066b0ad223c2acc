/** Tests which workers filter existing predictions, and with which program. */

import { deepEqual, match } from "node:assert/strict";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { EXECUTABLES, PATHS } from "./runner_scene.ts";

const FILTERED = { filter_min_instance_score: "0.5" };
const jobWith = (options: object, models: string[] = []) =>
  runnerJobOf({
    kind: "track",
    runner: "sleap-nn",
    package: "a.slp",
    run_name: "a",
    models,
    options: { tracking: true, ...options },
  });
const worker = (program: { version: string; python?: string }) => ({
  ...EXECUTABLES,
  programs: { "sleap-nn": { path: "sleap-nn", ...program } },
});

Deno.test("a job filters by itself only where sleap-nn would not", () => {
  const filters = (job: ReturnType<typeof jobWith>) =>
    job.stages(PATHS, worker({ version: "0.3.5", python: "python" }))[0]?.command.args
      .join().includes(".prediction_filters import main");
  deepEqual([
    filters(jobWith(FILTERED)),
    filters(jobWith(FILTERED, ["model"])),
    filters(jobWith({ filter_min_instance_score: "0" })),
  ], [true, false, false]);
});

Deno.test("a plain trainer refuses filters that it would ignore", () => {
  match(jobWith(FILTERED).refusal(worker({ version: "0.3.5" })) ?? "", /cannot filter existing/);
});
