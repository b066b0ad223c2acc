/** Tests the arguments and validation of commands that a worker's owner has configured. */

import { deepEqual, equal, match, throws } from "node:assert/strict";
import { runnerCalled, runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { commandOf, EXECUTABLES, PATHS } from "./runner_scene.ts";

const SPEC: JobSpec = {
  kind: "run",
  runner: "command",
  package: "a b.slp",
  run_name: "to-csv",
  command: "to-csv",
  others: ["$(reboot).slp"],
};
const OFFER = {
  ...EXECUTABLES,
  commands: { "to-csv": { program: "/opt/to_csv", args: ["{files}", "--out={output}", "{x}"] } },
};

Deno.test("a command gets the files and its folder, each as one word, without a shell", () => {
  const { executable, args } = commandOf(SPEC, PATHS, OFFER);
  deepEqual([executable, ...args], [
    "/opt/to_csv",
    "/jobs/1/inputs/a b.slp",
    "/jobs/1/inputs/$(reboot).slp",
    "--out=/jobs/1/output",
    "{x}",
  ]);
});

Deno.test("an unknown command is refused with a list of the worker's commands", () => {
  for (const command of ["rm", "constructor", "to_csv"]) {
    const job = runnerJobOf({ ...SPEC, command });
    match(job.refusal(OFFER) ?? "", new RegExp(`no command ${command} \\(available: to-csv\\)$`));
    throws(() => commandOf({ ...SPEC, command }, PATHS, OFFER), /is not configured on this worker/);
  }
  equal(runnerJobOf(SPEC).refusal(OFFER), undefined);
  match(runnerJobOf(SPEC).refusal(EXECUTABLES) ?? "", /\(available: none\)$/);
});

Deno.test("extra arguments from a client are refused", () => {
  const fault = runnerCalled("command")?.faultOf({ ...SPEC, args: ["--delete"] });
  match(fault ?? "", /args/);
});
