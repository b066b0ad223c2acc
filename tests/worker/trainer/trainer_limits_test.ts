/** Tests the startup warning about what a version of sleap-nn cannot do. */

import { equal, match } from "node:assert/strict";
import { trainerLimitWarning } from "../../../lib/worker/trainer/trainer_limits.ts";

Deno.test("a worker warns about the limits of an old sleap-nn", () => {
  for (const version of [undefined, "0.3.3", "0.3.5", "0.4.0"]) {
    equal(trainerLimitWarning(version), undefined);
  }
  match(trainerLimitWarning("0.0.2") ?? "", /older than 0.0.5.*, and cannot split a video/);
  match(trainerLimitWarning("0.3.0") ?? "", /^sleap-nn 0.3.0 cannot split .*trainer install/);
  match(trainerLimitWarning("0.3.2") ?? "", /no top-down predictions, and .*multi_class_topdown/);
});
