/** Tests the command that opens predictions in SLEAP. */

import { deepEqual } from "node:assert/strict";
import { viewingHints } from "../../../lib/cli/job/sleap_label.ts";
import { sha256Schema } from "../../../lib/protocol/name/name.ts";

const files = [{
  path: "predictions.slp",
  bytes: 1,
  sha256: sha256Schema.parse("0".repeat(64)),
}];

Deno.test({
  name: "the command for SLEAP quotes a path that a POSIX shell would change",
  ignore: Deno.build.os === "windows",
  fn() {
    for (const folder of ["/day 1", "/day\\1", "~day"]) {
      deepEqual(viewingHints({ folder, files }), [
        `To view them in SLEAP: sleap label '${folder}/predictions.slp'`,
      ]);
    }
  },
});

Deno.test("the command for SLEAP opens the proofread file", () => {
  deepEqual(viewingHints({ folder: "results", files }, "corrected.slp"), [
    "To view them in SLEAP: sleap label corrected.slp",
  ]);
});
