/** Tests which logs a pool removes. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { PoolFolder } from "../../../lib/pool/slurm/pool_folder.ts";
import { withFolder } from "../../support/condition.ts";
import { backdate } from "../../worker/jobs/stored_job.ts";

Deno.test("a pool removes the old logs of its own allocations only", () =>
  withFolder(async (path) => {
    const folder = new PoolFolder(path, join(path, "invite"));
    await folder.prepare("invite");
    for (const [id, days] of Object.entries({ 1: 31, 2: 29, 3: 31 })) {
      await Deno.writeTextFile(join(folder.logs, `${id}.log`), "started");
      backdate(join(folder.logs, `${id}.log`), days);
    }
    for (const id of ["1", "2"]) await folder.claimLog(id);
    await folder.sweepLogs(Date.now());
    deepEqual((await namesIn(folder.logs)).sort(), ["2.log", "3.log"]);
  }));
