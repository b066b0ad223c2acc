/** Tests how a kind of job from another release is treated. */

import { deepEqual } from "node:assert/strict";
import { kindTraits } from "../../../lib/protocol/job/job_kind.ts";
import { jobSpecSchema } from "../../../lib/protocol/job/job_spec.ts";

Deno.test("an unknown kind is decoded as it is, and has no traits", () => {
  for (const kind of ["segment", "constructor"]) {
    const spec = { kind, runner: "later", package: "a.slp", run_name: "a" };
    deepEqual(jobSpecSchema.parse(spec), spec);
    deepEqual(kindTraits(kind), {
      activity: "Job",
      trains: false,
      predicts: false,
      isCustom: false,
    });
  }
});
