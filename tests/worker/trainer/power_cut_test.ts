/** Tests a run whose unflushed files a power cut has damaged. */

import { equal } from "node:assert/strict";
import { join } from "node:path";
import { RunFolder } from "../../../lib/files/jobs/run_folder.ts";
import { settled } from "../../../lib/worker/trainer/job_process.ts";
import { withFolder } from "../../support/condition.ts";

for (const [state, text] of [["empty", ""], ["cut short", '{"pid":'], ["zeros", "\0\0"]] as const) {
  Deno.test(`a run whose files a power cut has left ${state} is lost, so that it is started again`, () =>
    withFolder(async (path) => {
      for (const name of ["plan.json", "supervisor.json", "trainer.json", "end.json"]) {
        await Deno.writeTextFile(join(path, name), text);
      }
      const folder = new RunFolder(path);
      equal(await folder.plan(), undefined);
      equal((await settled(folder)).type, "lost");
    }));
}
