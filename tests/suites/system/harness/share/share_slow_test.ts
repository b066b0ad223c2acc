/** Checks that the imitated share has the faults that other tests rely on. */

import { equal, match } from "node:assert/strict";
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { join } from "node:path";
import { needsRoot } from "../../../../requirements.ts";
import { withFolder } from "../../../../support/condition.ts";
import { Share } from "./share.ts";

function run([program = "", ...args]: readonly string[]): SpawnSyncReturns<string> {
  return spawnSync(program, args, { encoding: "utf8" });
}

for (
  const [locks, outcome] of [
    ["shared", /failed to get lock/],
    ["node-local", /^two$/m],
    ["missing", /not implemented/],
  ] as const
) {
  Deno.test(
    needsRoot(`imitated share: two nodes lock one file, with ${locks} locks`, "cc", "fuse"),
    () =>
      withFolder(async (folder) => {
        await using share = await Share.open(folder, locks);
        const one = await share.boot("one");
        const two = await share.boot("two");
        const lock = ["flock", "--verbose", "--nonblock", join(share.mountPoint, "lock")];
        match(run([...one, ...lock, ...two, ...lock, "hostname"]).output.join(""), outcome);
      }),
  );
}

Deno.test(
  needsRoot("imitated share: fails and recovers", "cc", "fuse"),
  () =>
    withFolder(async (folder) => {
      await using share = await Share.open(folder, "shared");
      const read = [...await share.boot("one"), "cat", join(share.mountPoint, "note")];
      await Deno.writeTextFile(join(share.exported, "note"), "text");
      await share.fail("ESTALE");
      match(run(read).stderr, /Stale file handle/);
      await share.recover();
      equal(run(read).stdout, "text");
    }),
);

Deno.test(
  needsRoot("imitated share: a node can make a sandbox", "cc", "fuse", "bwrap", "user namespaces"),
  () =>
    withFolder(async (folder) => {
      await using share = await Share.open(folder, "shared");
      const sandbox = ["bwrap", "--unshare-all", "--ro-bind", "/", "/", "--proc", "/proc"];
      equal(run([...await share.boot("one"), ...sandbox, "hostname"]).output.join(""), "one\n");
    }),
);
