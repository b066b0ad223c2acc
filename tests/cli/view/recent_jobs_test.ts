/** Tests which jobs a terminal shows by default. */

import { deepEqual, equal, match } from "node:assert/strict";
import { openAndRecent } from "../../../lib/cli/view/recent_jobs.ts";
import type { JobRow } from "../../../lib/client/view/job_row.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { peer } from "../../mesh/peers.ts";

function row(change: Partial<JobRow> = {}): JobRow {
  const jobId = jobIdSchema.parse("job-abcdefghijkl");
  return { jobId, state: "succeeded", isOurs: true, isDownloaded: true, tasks: [], ...change };
}

function rows(length: number, change?: Partial<JobRow>): JobRow[] {
  return Array.from({ length }, () => row(change));
}

Deno.test("every active job and ten finished ones are shown, and a note says how to see more", () => {
  const jobs = [...rows(12, { state: "running" }), ...rows(12, { state: "queued" }), ...rows(10)];
  deepEqual(openAndRecent(jobs), { shown: jobs, footer: [] });
  const { shown, footer } = openAndRecent([...jobs, row({ runName: "old" })]);
  deepEqual(shown, jobs);
  match(footer.join(), /--limit N/);
});

const COUNTS = { total: 3, queued: 0, running: 0, succeeded: 2, failed: 1, cancelled: 0 };
const KEPT = { isDownloaded: false, keepers: [peer("w1")] };
const OLD_JOBS: readonly [string, Partial<JobRow>, boolean][] = [
  ["was downloaded", {}, false],
  ["has results on a worker", KEPT, true],
  ["has someone else's results on a worker", { ...KEPT, isOurs: false }, false],
  ["has failed", { ...KEPT, state: "failed" }, false],
  ["has lost its results", { state: "failed", detail: "lost", isDownloaded: false }, false],
  ["has results of some videos", { ...KEPT, state: "failed", counts: COUNTS }, true],
  ["has discarded its shards", { ...KEPT, state: "cancelled", counts: COUNTS, keepers: [] }, false],
  ["may still run on a silent worker", { state: "unknown", isDownloaded: false }, true],
];

for (const [name, change, isShown] of OLD_JOBS) {
  Deno.test(`an old job that ${name} is ${isShown ? "shown" : "hidden"}`, () => {
    const old = row(change);
    equal(openAndRecent([...rows(30), old]).shown.includes(old), isShown);
  });
}
