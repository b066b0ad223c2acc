/** What the tests of `.ci/full deployment` and `.ci/full newcomer` are given. */

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

export const REPOSITORY = fileURLToPath(new URL("../../../", import.meta.url));

/** Returns the path in one of the variables that `.ci/full` sets. */
export function given(
  name: `TEST_${"RELEASE" | "DEBIAN_ROOT" | "KUBERNETES_BIN" | "HOME" | "NODE"}`,
): string {
  return resolve(
    Deno.env.get(name) ?? assert.fail(`${name} is not set. Run this test with .ci/full.`),
  );
}
