/** Tests the next step that `why` suggests for a job that has ended. */

import { equal, ok } from "node:assert/strict";
import { isJobId, isPeerId } from "../../lib/base/id.ts";
import { whyLines } from "../../lib/cli/why.ts";

Deno.test("why points to the output of a job that failed or whose outcome is unknown", () => {
  const [job, worker] = ["job-abcdefghijkl", "gpu-abcdefghijabcdefghij"];
  ok(isJobId(job) && isPeerId(worker));
  for (const [standing, hasHint] of Object.entries({ failed: true, ended: true, done: false })) {
    const text: string = whyLines(job, { type: "remembered", worker, standing }).join("\n");
    equal(text.includes(`sleap-rtc follow ${job} --from-start`), hasHint, text);
  }
});
