/** Tests `demo --sample`. The demo itself is tested in `tests/suites/system/demo_slow_test.ts`. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { enter } from "../../lib/cli/dispatch.ts";
import { EXIT } from "../../lib/cli/terminal/exit_code.ts";
import { inspectPackage } from "../../lib/sleap/labels/training_package.ts";
import { needsRoot } from "../requirements.ts";
import { mount, unmount } from "../support/small_disk.ts";
import { fakeIo } from "./fake_io.ts";

async function inFolder(check: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    await check(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("demo --sample writes a package to train on, and the command that trains on it", () =>
  inFolder(async (folder) => {
    const io = fakeIo();
    const file = join(folder, "animal.pkg.slp");
    equal(await enter(["demo", "--sample", file], io), EXIT.ok);
    deepEqual(io.outLines, [
      `Wrote ${file}. Next: sleap-rtc train ${file} --runner demo`,
    ]);
    const { labelledFrames, nodes } = await inspectPackage(file);
    deepEqual([labelledFrames, nodes.length], [60, 3]);
  }));

Deno.test("demo --sample never overwrites a file, and explains invalid arguments", () =>
  inFolder(async (folder) => {
    const labels = join(folder, "labels.pkg.slp");
    await Deno.writeTextFile(labels, "a year of work");
    for (
      const [args, complaint] of [
        [["--sample", labels], /labels\.pkg\.slp already exists\. Choose another/],
        [["--sample", join(folder, "labels.slp")], /a name that ends in \.pkg\.slp/],
        [
          ["--sample", join(folder, "no", "a.pkg.slp")],
          /Check that the folder exists and is writable/,
        ],
        [["--sample", "a.pkg.slp", labels], /FILE and --sample cannot be used together/],
      ] as const
    ) {
      const io = fakeIo();
      equal(await enter(["demo", ...args], io), EXIT.usage);
      match(io.errLines.join("\n"), complaint);
    }
    equal(await Deno.readTextFile(labels), "a year of work");
  }));

Deno.test(
  needsRoot("demo --sample leaves nothing on a disk that is too small, and says that it is full"),
  () =>
    inFolder(async (folder) => {
      mount(folder, "16k");
      try {
        const io = fakeIo();
        equal(await enter(["demo", "--sample", join(folder, "animal.pkg.slp")], io), EXIT.usage);
        match(
          io.errLines.join("\n"),
          /Cannot write the sample to .*: the disk is full\. Free some space/,
        );
        deepEqual([...Deno.readDirSync(folder)], []);
      } finally {
        await unmount(folder);
      }
    }),
);
