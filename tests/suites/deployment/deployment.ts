/** What the tests of `.ci/full deployment` are given. */

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

export const REPOSITORY = fileURLToPath(new URL("../../../", import.meta.url));

/** Returns the path in one of the variables that `.ci/full` sets. */
export function given(name: "TEST_RELEASE" | "TEST_DEBIAN_ROOT" | "TEST_KUBERNETES_BIN"): string {
  return resolve(Deno.env.get(name) ?? assert.fail(`${name} is not set. Run .ci/full deployment.`));
}
