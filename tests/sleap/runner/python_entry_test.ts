/** Tests that the Python entry programs and the worker agree on the environment variables. */

import { deepEqual } from "node:assert/strict";
import { CHECKPOINTS_VARIABLE, RESUME_VARIABLE } from "../../../lib/protocol/job/checkpoint.ts";
import { LIVE_VARIABLE } from "../../../lib/protocol/job/live_folder.ts";
import { FRAME_CACHE_VARIABLE } from "../../../lib/sleap/runner/frame_cache.ts";
import { GPUS_VARIABLE } from "../../../lib/sleap/runner/job_device.ts";
import {
  RANK_ENTRY,
  SLEAP_NN_ENTRY,
  STOP_REQUEST_VARIABLE,
} from "../../../lib/sleap/runner/python_entry.ts";

Deno.test("the entry programs read exactly the variables that the worker sets", () => {
  for (const program of [SLEAP_NN_ENTRY, RANK_ENTRY.text]) {
    deepEqual(
      new Set(program.match(/SLEAP_RTC_\w+/g)),
      new Set([
        FRAME_CACHE_VARIABLE,
        CHECKPOINTS_VARIABLE,
        GPUS_VARIABLE,
        LIVE_VARIABLE,
        RESUME_VARIABLE,
        STOP_REQUEST_VARIABLE,
      ]),
    );
  }
});
