/** Tests that this code opens the folders that each release has written, and loses nothing in them. */

import { equal, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import pLimit from "p-limit";
import { fixture } from "../../fixtures/fixture.ts";
import { lacks } from "../../requirements.ts";

const OPENER = fileURLToPath(new URL("../../../scripts/compat/open_frozen.py", import.meta.url));
/** A lab waits for much of its time, so this many fill two cores. */
const LABS_AT_ONCE = 3;

async function open(release: string): Promise<void> {
  const { code, stdout, stderr } = await new Deno.Command("python3", {
    args: ["-B", OPENER, release],
    env: { DENO: Deno.execPath() },
  }).output();
  equal(code, 0, [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("\n"));
}

Deno.test("stored data: the folders of every release open whole", {
  ignore: lacks("python", "bwrap", "user namespaces"),
}, async (test) => {
  const releases = readdirSync(fixture("stored")).filter((name) => name.endsWith(".json"))
    .map((name) => basename(name, ".json"));
  ok(releases.length > 0);
  await pLimit(LABS_AT_ONCE).map(releases, (name) =>
    test.step({
      name,
      fn: () => open(name),
      // Deno runs steps at the same time only without these.
      sanitizeOps: false,
      sanitizeResources: false,
      sanitizeExit: false,
    }));
});
