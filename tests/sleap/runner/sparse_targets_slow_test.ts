/** Compares the confidence maps and affinity fields of sparse targets with the real sleap-nn's. */

import { deepEqual } from "node:assert/strict";
import { lacks } from "../../requirements.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import COMPARED_TARGETS from "./compared_targets.py" with { type: "text" };

Deno.test("sleap-nn: sparse targets change no bit, and a fault turns them off", {
  ignore: lacks("sleap-nn"),
}, async () => {
  const same = { differing: [], is_used: true, log: "" };
  // A fault is found before the first sample, however small the pictures are.
  const caught = (name: string) => ({
    ...same,
    is_used: false,
    log: `[shortcut_off] sparse_targets: ${name} differs from sleap-nn\n`,
  });
  deepEqual(JSON.parse(await sleapPython(COMPARED_TARGETS)), {
    groups: Array.from({ length: 10 }, () => same),
    off: { ...same, is_used: false },
    faulty_maps: caught("sparse_maps"),
    faulty_fields: caught("sparse_fields"),
  });
});
