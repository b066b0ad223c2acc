/** Tests how `run` turns its arguments into a request. */

import { deepEqual, throws } from "node:assert/strict";
import { prepareCommand } from "../../lib/planning/command_request.ts";
import { isUsageError } from "./request_scene.ts";

const FLAGS = { command: "to-csv", files: ["/a/day1.slp"], runName: undefined, maps: [] };

Deno.test("a command gets files under their own names, in subfolders if two names collide", async () => {
  const files = ["/a/day1.slp", "/b/day1.slp", "/b/day2.slp"];
  await using job = await prepareCommand({ ...FLAGS, files });
  deepEqual(job.spec, {
    kind: "run",
    runner: "command",
    package: "1/day1.slp",
    run_name: "to-csv",
    command: "to-csv",
    others: ["2/day1.slp", "day2.slp"],
  });
  deepEqual([job.packagePath, ...job.others.map(({ local }) => local)], files);
});

Deno.test("an invalid command name is a usage error", () => {
  throws(() => prepareCommand({ ...FLAGS, command: "to csv" }), isUsageError(2, /run name/));
  throws(() => prepareCommand({ ...FLAGS, files: [] }), isUsageError(2, /Name at least one file/));
});
