/** Tests that the longest commands of a job fit into a command line on Windows. */

import { ok } from "node:assert/strict";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { DEPENDENCIES_MAX } from "../../../lib/protocol/job/run.ts";
import { EXPORT_FORMATS } from "../../../lib/sleap/runner/prediction_export.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { OPTION_KINDS, TRACKING_OPTIONS } from "../../../lib/sleap/runner/tracking_option.ts";
import { EXECUTABLES, SLEAP_NN } from "./runner_scene.ts";

/** Windows allows 32,767 characters. The rest is a margin for longer paths. */
const COMMAND_LINE_MAX = 16_000;
const HOME = "C:/Users/a.long.user.name/AppData/Local/sleap-rtc";
const JOB = `${HOME}/workers/a-long-worker-name-0123456789/jobs/job-0123456789abcdefghijklmn`;
const PATHS = {
  inputOf: (path: string) => `${JOB}/inputs/${path}`,
  output: `${JOB}/output`,
  texts: `${JOB}/texts`,
  names: `${JOB}/names.json`,
};
const PROGRAM = { path: "sleap-nn", python: `${HOME}/0.3.5/Scripts/python.exe`, version: "0.3.5" };
const NAME = "n".repeat(100);

const options = Object.entries(TRACKING_OPTIONS).map(([name, { kind }]) => {
  if (typeof kind !== "string") return [name, kind[0]];
  if (OPTION_KINDS.get(name) === "text") return [name, "1"];
  return [name, kind === "flag" || 1];
});
const PREDICTION = {
  // Each frame would be listed.
  frames: "100000-100999,500000-500999",
  options: Object.fromEntries(options),
};
const TRACK = {
  kind: "track",
  runner: "sleap-nn",
  run_name: "a",
  package: `${NAME}.mp4`,
  models: [`models/1/${NAME}`, `models/2/${NAME}`],
  export: [...EXPORT_FORMATS],
  ...PREDICTION,
};
const SHARDED = { ...TRACK, frames: "0-999999", shards: DEPENDENCIES_MAX };
const labels = Array.from({ length: 40 }, (_, index) => `${index}/${NAME}.slp`);

const jobs: Record<string, JobSpec> = {
  "tracking several ranges": TRACK,
  "filtering existing predictions": { ...TRACK, models: [] },
  "tracking existing predictions": { ...TRACK, models: [], options: { tracking: true } },
  "a prediction before the last": { ...TRACK, export: undefined, next_predictions: [PREDICTION] },
  "a shard": { ...SHARDED, shard: 0 },
  "a merge": SHARDED,
  "a training": { ...SLEAP_NN, more_packages: labels, predict: true, prediction: PREDICTION },
};
for (const [what, spec] of Object.entries(jobs)) {
  Deno.test(`a command line on Windows holds ${what}`, () => {
    const executables = { ...EXECUTABLES, programs: { "sleap-nn": PROGRAM }, hidesGpus: true };
    for (const { title, command } of runnerJobOf(spec).stages(PATHS, executables)) {
      // At worst, each word is quoted, and each quote and backslash in it is escaped.
      const { length } = [command.executable, ...command.args]
        .map((word) => `"${word.replaceAll(/["\\]/g, "\\$&")}"`).join(" ");
      ok(length < COMMAND_LINE_MAX, `${title} takes ${length} characters`);
    }
  });
}
