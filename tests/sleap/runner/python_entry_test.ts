/** Tests that the Python entry programs and the worker agree on the environment variables. */

import { deepEqual, ok } from "node:assert/strict";
import { CHECKPOINTS_VARIABLE, RESUME_VARIABLE } from "../../../lib/protocol/job/checkpoint.ts";
import { LIVE_VARIABLE } from "../../../lib/protocol/job/live_folder.ts";
import { WORKER_FILES } from "../../../lib/sleap/python/worker_modules.ts";
import { FRAME_CACHE_VARIABLE } from "../../../lib/sleap/runner/frame_cache.ts";
import {
  GPUS_VARIABLE,
  SELF_TEST_VARIABLE,
  TRIAL_MODEL_VARIABLE,
} from "../../../lib/sleap/runner/job_device.ts";
import { ALONE_VARIABLE, GRANTS_VARIABLE } from "../../../lib/sleap/runner/memory_request.ts";
import { STOP_REQUEST_VARIABLE } from "../../../lib/sleap/runner/python_entry.ts";
import { SHORTCUTS_OFF_VARIABLE } from "../../../lib/sleap/runner/shortcut.ts";

/** Returns the source of a module and of those that it imports from the package. */
function withImports(name: string): string {
  const [, source = ""] =
    Object.entries(WORKER_FILES).find(([path]) => path.endsWith(`/${name}.py`)) ?? [];
  return [source, ...source.match(/(?<=^from (\.\.\w+)?\.)\w+/gm)?.map(withImports) ?? []].join("");
}

Deno.test("the entry programs read exactly the variables that the worker sets", () => {
  for (const program of ["sleap_nn_entry", "sleap_rtc_rank"].map(withImports)) {
    deepEqual(
      new Set(program.match(/SLEAP_RTC_\w+/g)),
      new Set([
        ALONE_VARIABLE,
        FRAME_CACHE_VARIABLE,
        CHECKPOINTS_VARIABLE,
        GPUS_VARIABLE,
        GRANTS_VARIABLE,
        LIVE_VARIABLE,
        RESUME_VARIABLE,
        SELF_TEST_VARIABLE,
        SHORTCUTS_OFF_VARIABLE,
        STOP_REQUEST_VARIABLE,
      ]),
    );
  }
  ok(withImports("prediction_entry").includes(`"${TRIAL_MODEL_VARIABLE}"`));
});
