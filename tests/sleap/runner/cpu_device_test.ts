/** Tests that a worker without a GPU tells sleap-nn to use the CPU, which a Mac needs. */

import { deepEqual } from "node:assert/strict";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { stagesOf } from "../../../lib/sleap/runner/stage_command.ts";
import { EXECUTABLES, PATHS, SLEAP_NN } from "./runner_scene.ts";

const TRACK = {
  kind: "track",
  run_name: "flies",
  runner: "sleap-nn",
  package: "fly.mp4",
  models: ["model"],
} as const;
const PROGRAM = { path: "/env/bin/sleap-nn", python: "/env/bin/python", version: "0.3.5" };

/** The device that each stage of a job names. */
function devices(spec: JobSpec, hidesGpus: boolean): string[] {
  const executables = { ...EXECUTABLES, programs: { "sleap-nn": PROGRAM }, hidesGpus };
  return stagesOf(runnerJobOf(spec), PATHS, executables).flatMap(({ command: { args } }) =>
    args.flatMap((arg, at) =>
      args[at - 1] === "--device" ? arg : /^\+\+.*_accelerator=(.*)/.exec(arg)?.[1] ?? []
    )
  );
}

Deno.test("a worker without a GPU trains, predicts and merges on the CPU", () => {
  const cases: [JobSpec, string[], string[]][] = [
    [{ ...SLEAP_NN, predict: true }, ["cpu", "cpu"], ["auto"]],
    [TRACK, ["cpu"], []],
    [{ ...TRACK, shards: 2, shard: 1 }, ["cpu"], []],
    [{ ...TRACK, shards: 2 }, ["cpu"], []],
  ];
  for (const [spec, hidden, usual] of cases) {
    deepEqual([devices(spec, true), devices(spec, false)], [hidden, usual]);
  }
});
