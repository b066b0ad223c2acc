/** Tests what a study learns about a disk that hangs. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { unknown } from "../../../lib/base/read_result.ts";
import { DISK_ANSWER_MS, DiskAccess } from "../../../lib/client/study/disk_access.ts";
import { withFolder } from "../../support/condition.ts";
import { holdTimers } from "../../support/held_timers.ts";

Deno.test("everything on a hanging share is unknown, after one wait", () =>
  withFolder(async (folder) => {
    const share = join(folder, "share");
    const { stat } = Deno;
    using timers = holdTimers(DISK_ANSWER_MS);
    using stack = new DisposableStack();
    stack.defer(() => Deno.stat = stat);
    let hung = 0;
    Deno.stat = (path) => {
      if (!String(path).startsWith(share)) return stat(path);
      hung++;
      queueMicrotask(() => timers.fire());
      return new Promise(() => {});
    };
    const disk = new DiskAccess();
    for (const name of ["day1/a.mp4", "day2/a.mp4"]) {
      deepEqual(await disk.fileInfo(join(share, name)), unknown("its disk does not respond"));
    }
    equal(hung, 1);
    equal((await disk.fileInfo(join(folder, "a.mp4"))).state, "absent");
  }));
