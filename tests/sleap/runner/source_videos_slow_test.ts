/**
 * Tests that results on packed frames refer to the original videos, whichever videos a split has.
 */

import { deepEqual } from "node:assert/strict";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import PACKED_SPLITS from "./packed_splits.py" with { type: "text" };

Deno.test({
  name: "each frame keeps its video in complete, sparse and shuffled splits",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      deepEqual((await sleapPython(PACKED_SPLITS, folder)).split("\n"), [
        "v0:0 v1:1 v2:2",
        "v1:1",
        "v2:2 v0:0",
        "v1:1 v0:0",
        "v2:2 v1:1 v0:0",
        "embedded:0",
      ]);
    }),
});
