/** Tests that the self-test recognizes the lines of patches that no longer fit. */

import { deepEqual } from "node:assert/strict";
import { WORKER_FILES } from "../../../lib/sleap/python/worker_modules.ts";
import { patchNoticeIn } from "../../../lib/sleap/runner/patch_notice.ts";

Deno.test("the programs mark each skipped patch, and no other line", () => {
  const strings = Object.values(WORKER_FILES).join("").matchAll(/"([^"\n]*)"/g);
  const notices = [...strings].flatMap(([, text = ""]) => patchNoticeIn(text) ?? []);
  deepEqual(
    notices.map((notice) => notice.split(/[:.]/)[0]).sort(),
    [
      "Cannot save the frames so far",
      "Not caching the frames, because their size is unknown",
      "{describe_lack(feature, name)}",
    ],
  );
});
