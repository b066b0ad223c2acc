/** Tests the lock on a worker's folder, its incarnation counter and its replacement. */

import { equal, fail, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { CLAIM_FILE } from "../../lib/os/folder_claim.ts";
import { startGroup } from "../../lib/os/platform/process_group.ts";
import { FolderGuard } from "../../lib/worker/folder_guard.ts";
import { holdWorkerFolder, lastIncarnation } from "../../lib/worker/worker_folder.ts";
import { withFolder } from "../support/condition.ts";

Deno.test("worker folder: one process holds it at a time", () =>
  withFolder(async (folder) => {
    const path = join(folder, "new", "worker");
    const held = await holdWorkerFolder(path, 1_000);
    const taken = {
      kind: "no_place",
      message: /name is already running on this computer .* a different --name/,
    };
    await rejects(holdWorkerFolder(path, 2_000), taken);
    held[Symbol.dispose]();
    using again = await holdWorkerFolder(path, 3_000);
    equal(again.path, path);
  }));

Deno.test("worker folder: each incarnation is higher than the last, even if the clock went back", () =>
  withFolder(async (folder) => {
    let last = 0;
    for (const nowMs of [5_000.5, 9_000, 9_000, 4_000, 0]) {
      using life = await holdWorkerFolder(folder, nowMs);
      ok(Number.isSafeInteger(life.incarnation) && life.incarnation > last);
      last = life.incarnation;
    }
    equal(last, 9_003);
  }));

Deno.test("worker folder: a removal or a replacement ends its worker", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (root) => {
    const path = join(root, "worker");
    using folder = await holdWorkerFolder(path, 1_000);
    const trainer = startGroup("sleep", { args: ["600"], stdin: "null", stdout: "null" });
    await trainer.stderr.cancel();
    const guard = new FolderGuard({
      folder,
      pids: () => [trainer.pid],
      abandon: (failure) => {
        throw failure;
      },
    });
    // A scratch disk's cleanup may remove old files.
    await Deno.remove(join(path, "lock"));
    await guard.check();
    await Deno.rename(path, `${path}.old`);
    await rejects(guard.check(), /was removed or replaced/);
    equal((await trainer.status).signal, "SIGKILL");
    await Deno.mkdir(path);
    ok(await folder.isReplaced());
  }));

Deno.test("worker folder: another node's claim ends the worker, and keeps the next one out", () =>
  withFolder(async (path) => {
    const claim = join(path, CLAIM_FILE);
    const refusal = { kind: "no_place", message: /on gpu2 is using .* its own --folder/ };
    {
      using folder = await holdWorkerFolder(path, 1_000);
      const rival = { host: "gpu2", boot_id: "other", machine_id: null, is_on_share: true };
      await Deno.writeTextFile(claim, JSON.stringify(rival));
      const guard = new FolderGuard({
        folder,
        pids: () => [],
        abandon: (failure) => fail(failure),
      });
      await rejects(guard.check(), /on gpu2 took over/);
      await rejects(holdWorkerFolder(path, 2_000), refusal);
    }
    const whileRenewed = { log: SILENT_LOG, delay: () => Deno.utime(claim, 1, 1) };
    await rejects(holdWorkerFolder(path, 3_000, whileRenewed), refusal);
    equal(await lastIncarnation(path), 1_000);
  }));

for (const text of ["", "nonsense", "-5", "1e400"]) {
  Deno.test(`worker folder: recovers from a power loss that left ${JSON.stringify(text)}`, () =>
    withFolder(async (folder) => {
      await Deno.writeTextFile(join(folder, "incarnation"), text);
      using life = await holdWorkerFolder(folder, 7_000);
      equal(life.incarnation, 7_000);
    }));
}
