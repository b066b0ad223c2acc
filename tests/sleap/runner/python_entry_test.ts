/** Tests that the Python entry programs and the worker agree on the environment variables. */

import { deepEqual } from "node:assert/strict";
import { CHECKPOINTS_VARIABLE, RESUME_VARIABLE } from "../../../lib/protocol/job/checkpoint.ts";
import { LIVE_VARIABLE } from "../../../lib/protocol/job/live_folder.ts";
import { WORKER_FILES } from "../../../lib/sleap/python/worker_modules.ts";
import { FRAME_CACHE_VARIABLE } from "../../../lib/sleap/runner/frame_cache.ts";
import {
  GPUS_VARIABLE,
  SELF_TEST_VARIABLE,
  TRIAL_MODEL_VARIABLE,
} from "../../../lib/sleap/runner/job_device.ts";
import { LOADERS_VARIABLE } from "../../../lib/sleap/runner/loader_processes.ts";
import { ALONE_VARIABLE, GRANTS_VARIABLE } from "../../../lib/sleap/runner/memory_request.ts";
import {
  KEEPS_FRAMES_VARIABLE,
  STOP_REQUEST_VARIABLE,
} from "../../../lib/sleap/runner/python_entry.ts";
import { SHORTCUTS_OFF_VARIABLE } from "../../../lib/sleap/runner/shortcut.ts";

/** Returns the variables that a module names, with those of the package's modules that it imports. */
function variablesOf(module: string): Set<string> {
  const names = new Set([module]);
  const variables = new Set<string>();
  for (const name of names) {
    const [, source = ""] = Object.entries(WORKER_FILES).find(([path]) =>
      path.endsWith(`/${name}.py`)
    ) ?? [];
    for (const [one] of source.matchAll(/(?<=^ *from (\.\.\w+)?\.)\w+/gm)) names.add(one);
    for (const [one] of source.matchAll(/SLEAP_RTC_\w+/g)) variables.add(one);
  }
  return variables;
}

const COMMON_VARIABLES = [
  CHECKPOINTS_VARIABLE,
  GPUS_VARIABLE,
  LIVE_VARIABLE,
  RESUME_VARIABLE,
  SELF_TEST_VARIABLE,
  SHORTCUTS_OFF_VARIABLE,
  STOP_REQUEST_VARIABLE,
];

Deno.test("the entry programs read exactly the variables that the worker sets", () => {
  for (const program of ["sleap_nn_entry", "sleap_rtc_rank"]) {
    const limits = [FRAME_CACHE_VARIABLE, LOADERS_VARIABLE];
    deepEqual(variablesOf(program), new Set([...COMMON_VARIABLES, ...limits]));
  }
  const own = [ALONE_VARIABLE, GRANTS_VARIABLE, KEEPS_FRAMES_VARIABLE, TRIAL_MODEL_VARIABLE];
  deepEqual(variablesOf("predict"), new Set([...COMMON_VARIABLES, ...own]));
});
