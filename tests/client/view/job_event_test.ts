/** Tests how events change the view of one video of a batch. */

import assert from "node:assert/strict";
import { advanceVideo, type BatchVideoView } from "../../../lib/client/view/job_event.ts";
import { JOB } from "../../cli/view/job_story.ts";

Deno.test("a late report of a failed video's run leaves it failed", () => {
  const queued: BatchVideoView = { name: "a.mp4", bytes: 1, predictions: "a.slp", state: "queued" };
  const late = { type: "started", jobId: JOB, epochsMax: undefined } as const;
  assert.equal(advanceVideo(queued, late).state, "running");
  const failed = advanceVideo(queued, { type: "failed", error: new Error("Too large") });
  assert.deepEqual(advanceVideo(failed, late), failed);
});
