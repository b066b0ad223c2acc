/** Decides which comparisons a new release needs, and what their results allow. */

import { LISTED_VERSIONS } from "../../../lib/sleap/config/config_keys.ts";
import FEATURES from "../../../lib/sleap/python/sleap_rtc_worker/upstream/inventory.json" with {
  type: "json",
};
import type { SourceChange, UpstreamSources } from "./upstream_sources.ts";

export const INVENTORY = "lib/sleap/python/sleap_rtc_worker/upstream/inventory.json";

type Installed = UpstreamSources["versions"];

/** The shortcuts that are on only for listed releases. */
const COMPARED = Object.entries(FEATURES).filter(([, { versions }]) => Array.isArray(versions));

/** Their test files. System tests sort last, which matters because they use several shortcuts. */
export const COMPARISONS: readonly string[] = [...new Set(COMPARED.map(([, { test }]) => test))]
  .toSorted();

/**
 * Returns the text of an inventory in which the shortcuts are on for these releases. One whose test
 * has `failed` is not forced, or it would fail the comparisons of the others too.
 */
export function forcedInventory(installed: Installed, failed: readonly string[]): string {
  const forced = COMPARED.filter(([, { test }]) => !failed.includes(test)).map((
    [name, feature],
  ) => [
    name,
    { ...feature, versions: [...feature.versions, installed[feature.package]] },
  ]);
  return JSON.stringify({ ...FEATURES, ...Object.fromEntries(forced) });
}

/** Returns the lines that tell a maintainer what to record. `failed` are among {@linkcode COMPARISONS}. */
export function upgradeAdvice(
  installed: Installed,
  changes: readonly SourceChange[],
  failed: readonly string[],
): string[] {
  const changesOf = (name: string) => changes.filter(({ features }) => features.includes(name));
  const lines = [`In ${INVENTORY}:`];
  for (const [name, feature] of COMPARED) {
    const version = installed[feature.package] ?? "";
    const isListed = feature.versions.includes(version);
    const missing = changesOf(name).find(({ state }) => state === "missing");
    if (missing === undefined && !failed.includes(feature.test)) {
      lines.push(`  ${name}: ${isListed ? "keep" : "add"} "${version}"`);
    } else {
      const reason = missing ? `${missing.name} is missing` : `${feature.test} has failed`;
      lines.push(
        `  ${name}: ${isListed ? "repair it for" : "leave out"} "${version}", because ${reason}`,
      );
    }
  }
  for (const [name, { versions, test }] of Object.entries(FEATURES)) {
    if (Array.isArray(versions) || changesOf(name).length === 0) continue;
    lines.push(`Read the changes that concern ${name}. Its test is ${test}.`);
  }
  const trainer = installed["sleap-nn"] ?? "";
  if (!LISTED_VERSIONS.includes(trainer)) {
    lines.push(`Add its configuration keys: python3 scripts/sleap_nn_keys.py ${trainer}`);
  }
  return [...lines, "To make it the tested release, see docs/dev/sleap_nn.md."];
}
