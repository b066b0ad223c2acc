/** Tests that only a definite absence counts as one. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { probe, probeSync, unknownAfter } from "../../../lib/os/disk/probe.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test(
  "a path behind a dangling or looping link is unknown, and a missing one is absent",
  { ignore: Deno.build.os === "windows" },
  () =>
    withFolder(async (folder) => {
      Deno.writeTextFileSync(join(folder, "file"), "");
      Deno.symlinkSync("file", join(folder, "link"));
      Deno.symlinkSync("unmounted/data", join(folder, "share"));
      Deno.symlinkSync("loop", join(folder, "loop"));
      const expected = {
        "file": "present",
        "link": "present",
        "missing": "absent",
        "missing/deeper/file": "absent",
        "file/below": "absent",
        "share": "unknown",
        "share/day1/video.mp4": "unknown",
        "loop": "unknown",
      };
      for (const [name, state] of Object.entries(expected)) {
        equal((await probe(join(folder, name))).state, state, name);
        equal(probeSync(join(folder, name)).state, state, name);
      }
    }),
);

Deno.test("the reason for an unknown leaves out the call and its path", () => {
  const messages = [
    "Stale file handle (os error 116): stat '/share/a'",
    "EACCES: permission denied, open '/share/a'",
  ];
  deepEqual(
    messages.map((message) => unknownAfter(new Error(message)).reason),
    ["stale file handle", "permission denied"],
  );
});
