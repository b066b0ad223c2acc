/** Tests the word for each state, and that all lists agree on it and on the person. */

import { deepEqual, match, ok } from "node:assert/strict";
import { jobJson, jobLines } from "../../../lib/cli/view/job_table.ts";
import type { JobView } from "../../../lib/client/view/task_view.ts";
import { pageModelOf } from "../../../lib/web/page_model.ts";
import { madeUpJobs, madeUpRoom, wholeJob } from "../../web/made_up_room.ts";

const SIZE = { workers: 1, jobs: 1, epoch: 1, nowMs: Date.UTC(2026, 0, 7) };
const MISSING = { names: ["centroid"], command: "sleap-rtc train" };

/** The word that people see, and the `standing` that scripts have always got. */
const STATES: readonly [word: string, standing: string, Partial<JobView>][] = [
  ["queued", "waiting", { state: "queued" }],
  ["away", "away", { state: "queued", detail: "away" }],
  ["reserved", "reserved", { state: "queued", detail: "reserved" }],
  ["running", "running", { state: "running", isPartial: true, downloadError: "No space" }],
  ["done", "done", { state: "succeeded" }],
  ["partial", "done", { state: "succeeded", isPartial: true }],
  ["incomplete", "done", { state: "succeeded", missing: MISSING }],
  ["download refused", "done", { state: "succeeded", downloadError: "No space" }],
  ["failed", "failed", { state: "failed", missing: MISSING }],
  ["lost", "lost", { state: "failed", detail: "lost" }],
  ["cancelled", "cancelled", { state: "cancelled" }],
  ["unknown", "ended", { state: "unknown" }],
];

for (const [word, standing, change] of STATES) {
  Deno.test(`ann's job is ${word} in the table and on the dashboard, and ${standing} in JSON`, () => {
    const [first] = madeUpJobs(SIZE);
    ok(first);
    const shown = wholeJob({ ...first.job, owner: "ann@laptop", person: "ann", ...change });
    const [, line = ""] = jobLines([shown.job], SIZE.nowMs, { columns: 200, isColored: false });
    match(line, new RegExp(`^job-\\w+  ${word}  .*  ann$`));
    const [row] = pageModelOf(madeUpRoom(SIZE), [shown], SIZE.nowMs).jobs;
    deepEqual([row?.state, row?.owner], [word, "ann"]);
    const json = jobJson(shown.job, SIZE.nowMs);
    deepEqual([json["standing"], json["owner"]], [standing, "ann@laptop"]);
  });
}
