/** Tests that a disk's error is not taken for a missing file. */

import { equal, rejects, throws } from "node:assert/strict";
import { join } from "node:path";
import { readClock } from "../../../lib/files/jobs/clock_file.ts";
import {
  isVisible,
  isVisibleSync,
  mayExistSync,
  pathExists,
  pathExistsSync,
} from "../../../lib/os/disk/existence.ts";
import { migrate } from "../../../lib/settings/migration.ts";
import { SavedRooms } from "../../../lib/settings/saved_rooms.ts";
import { withFolder } from "../../support/condition.ts";
import { failCalls, HICCUP } from "../../support/failing_calls.ts";

Deno.test("existence: all functions agree if the disk answers", () =>
  withFolder(async (folder) => {
    const file = join(folder, "file");
    await Deno.writeTextFile(file, "");
    for (const exists of [pathExists, pathExistsSync, mayExistSync, isVisible, isVisibleSync]) {
      equal(await exists(file), true);
      equal(await exists(join(folder, "other")), false);
      equal(await exists(join(file, "below")), false);
    }
  }));

Deno.test("existence: each function has its own answer to an error", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const loop = join(folder, "loop");
    await Deno.symlink(loop, loop);
    await rejects(pathExists(loop));
    throws(() => pathExistsSync(loop));
    equal(mayExistSync(loop), true);
    equal(await isVisible(loop), false);
    equal(isVisibleSync(loop), false);
  }));

Deno.test("existence: a failing home is not one without rooms, keys or a clock record", () =>
  withFolder(async (home) => {
    using _failing = failCalls(home, "statSync", "readDirSync");
    throws(() => new SavedRooms(home).ids(), /Cannot read/);
    await rejects(
      migrate({ legacy: join(home, "old"), config: home, data: home }, () => {}),
      HICCUP,
    );
    await rejects(readClock(home), HICCUP);
  }));
