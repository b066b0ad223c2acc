/** Tests that the self-test recognizes the lines of patches that no longer fit. */

import { deepEqual } from "node:assert/strict";
import { patchNoticeIn } from "../../../lib/sleap/runner/patch_notice.ts";
import { SLEAP_NN_ENTRY, TRACKING_PROGRAM } from "../../../lib/sleap/runner/python_entry.ts";

Deno.test("the programs of the self-test mark each skipped patch, and no other line", () => {
  const strings = (SLEAP_NN_ENTRY + TRACKING_PROGRAM.text).matchAll(/"([^"\n]*)"/g);
  const notices = [...strings].flatMap(([, text = ""]) => patchNoticeIn(text) ?? []);
  deepEqual(notices.map((notice) => notice.split(/[:.]/)[0]), [
    "Not caching the frames, because their size is unknown",
    "Leaving the frames to sleap-nn",
    "Dropped detections are not counted with this sleap-nn",
    "The job keeps its GPU while it tracks",
    "Tracking in blocks has failed",
    "The job keeps its GPU while it tracks",
  ]);
});
