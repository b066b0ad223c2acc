/** Tests how a worker answers the memory requests of its runs. */

import { deepEqual, equal } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { GRANTS_VARIABLE } from "../../../lib/sleap/runner/memory_request.ts";
import { pythonCommand } from "../../../lib/sleap/runner/runner_command.ts";
import { type AskingRun, MemoryAdmission } from "../../../lib/worker/jobs/memory_admission.ts";
import { runPlanOf } from "../../../lib/worker/trainer/job_process.ts";
import { withFolder } from "../../support/condition.ts";
import { jobOf } from "./job_service_lab.ts";

const GB = 1024 ** 3;
const machine = () => ({ availableBytes: 8 * GB, runs: 2 });
const request = (grant: string) => ({ grant, bytes: 4 * GB, isAlone: false });

function runIn(folder: string, letter: string, remarks: string[] = []): AskingRun {
  const plan = runPlanOf(pythonCommand("python", []), folder, 0);
  return {
    jobId: jobOf(`job-${letter.repeat(12)}`),
    folder: {
      plan: async () => ({ ...await plan, environment: { [GRANTS_VARIABLE]: folder } }),
    },
    remark: (text) => remarks.push(`${letter}: ${text}`),
  };
}

Deno.test("memory admission: a run that has to wait is told once, and starts after the other", () =>
  withFolder(async (folder) => {
    const admission = new MemoryAdmission(machine);
    const remarks = new Array<string>();
    const first = runIn(folder, "a", remarks);
    const second = runIn(folder, "b", remarks);
    await admission.ask(first, request("first"));
    await admission.ask(second, request("second"));
    await admission.ask(second, request("second"));
    deepEqual([await namesIn(folder), admission.unclaimedBytes], [["first"], 0]);
    deepEqual(remarks, [
      "b: The next step waits for memory that the worker's other jobs are using",
    ]);
    await admission.release(first.jobId);
    deepEqual((await namesIn(folder)).toSorted(), ["first", "second"]);
    equal(admission.unclaimedBytes, 4 * GB);
  }));

Deno.test("memory admission: a grant is not written through a link", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    await Deno.symlink(join(folder, "target"), join(folder, "grant"));
    await new MemoryAdmission(machine).ask(runIn(folder, "a"), request("grant"));
    equal(existsSync(join(folder, "target")), false);
  }));
