/** Tests when a command must keep its permissions to reach the user's files. */

import { equal } from "node:assert/strict";
import { needsAllPermissions } from "../../lib/os/permissions.ts";
import { PLATFORMS } from "../../lib/os/platform/platform.ts";

const realPath = (path: string) => path.replace("/home/fast", "/dev/shm");

for (
  const [os, path, needs] of [
    ["windows", "\\\\nas\\lab\\animal.slp", true],
    ["windows", "Z:\\animal.slp", true],
    ["linux", "/dev/shm/animal.slp", true],
    ["linux", "/home/fast/animal.slp", true],
    ["linux", "/dev/null", false],
    ["linux", "/development/animal.slp", false],
    ["darwin", "/Volumes/lab/animal.slp", false],
  ] as const
) {
  Deno.test(`rights: ${os} ${needs ? "keeps them" : "gives them up"} for ${path}`, () => {
    equal(needsAllPermissions(["/home", path], realPath, PLATFORMS[os]), needs);
  });
}
