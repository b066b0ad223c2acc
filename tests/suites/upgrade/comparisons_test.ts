/** Tests what the upgrade task concludes from changed sources and failed comparisons. */

import { deepEqual, equal, match } from "node:assert/strict";
import { COMPARISONS, forcedInventory, upgradeAdvice } from "./comparisons.ts";
import { sourceChanges } from "./upstream_sources.ts";

const versions = { "sleap-nn": "9.0.0", "sleap-io": "0.9.5" };

Deno.test("upgrade: each shortcut is forced on for the release of its own package", () => {
  const forced = JSON.parse(forcedInventory(versions, []));
  equal(forced.kept_model.versions.at(-1), "9.0.0");
  equal(forced.frame_cache.versions, "any");
});

Deno.test("upgrade: a failed shortcut is off when the kept model is compared", () => {
  const failed = ["tests/sleap/runner/prediction_shortcuts_slow_test.ts"];
  const forced = JSON.parse(forcedInventory(versions, failed));
  equal(COMPARISONS.at(-1), forced.kept_model.test);
  equal(forced.fast_grouping.versions.includes("9.0.0"), false);
  equal(forced.kept_model.versions.includes("9.0.0"), true);
});

Deno.test("upgrade: only a shortcut with all its names and a passed test is to be recorded", () => {
  const changes = sourceChanges(
    { versions, features: { kept_model: { load: "1", read: "1" }, hdf5_axes: { open: "1" } } },
    { versions, features: { kept_model: { load: null, read: "1" }, hdf5_axes: { open: "2" } } },
  );
  deepEqual(changes, [
    { name: "load", state: "missing", features: ["kept_model"] },
    { name: "open", state: "changed", features: ["hdf5_axes"] },
  ]);
  const failed = ["tests/sleap/runner/frame_scores_slow_test.ts"];
  const advice = upgradeAdvice(versions, changes, failed).join("\n");
  match(advice, /kept_model: leave out "9.0.0", because load is missing/);
  match(advice, /fast_scoring: leave out "9.0.0", because .* has failed/);
  match(advice, /sparse_targets: add "9.0.0"/);
  match(advice, /concern hdf5_axes.*\n.*sleap_nn_keys.py 9.0.0/);
});
