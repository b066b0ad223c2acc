/** Tests the inventory against the real sleap-nn and sleap-io. */

import { deepEqual } from "node:assert/strict";
import FEATURES from "../../../lib/sleap/python/sleap_rtc_worker/upstream/inventory.json" with {
  type: "json",
};
import { readUpstreamSources, sourceChanges } from "../../suites/upgrade/upstream_sources.ts";
import { lacks } from "../../requirements.ts";

Deno.test("inventory: the installed packages have every name", {
  ignore: lacks("sleap-nn", "sleap-io"),
}, async () => {
  const sources = await readUpstreamSources(Deno.env.get("SLEAP_PYTHON") ?? "");
  deepEqual(sourceChanges(sources, sources), []);
  const unchecked = Object.keys(FEATURES).filter((name) => !(name in sources.features));
  // These names are those of a later sleap-io than the tested one.
  deepEqual(unchecked, ["general_reads"]);
});
