/** Tests what a laptop's files say about a task, which is the journal's state if there is a journal. */

import assert from "node:assert/strict";
import { localState, type TaskFiles } from "../../../lib/client/local/core/local_state.ts";
import type { RecordedStatus } from "../../../lib/protocol/job/saved_progress.ts";
import { INFO, run, task } from "../../keeper/core/tasks.ts";

const NOTHING: TaskFiles = {
  task: undefined,
  record: undefined,
  isStaged: false,
  predictions: "unread",
  isUnassessed: false,
};
const RUNNING = task({ runs: [run(1)] });
const DONE = task({ runs: [run(1, "succeeded")] });
const FETCHED = task({ runs: [run(1, "succeeded", { is_fetched: true })] });
const REPEATED = task({ runs: [run(1, "lost"), run(2, "succeeded")] });
const EMPTY_HOLDER = { worker: run(1).worker, version: 2, rank: 0, has: "nothing" } as const;

const seen = (standing: RecordedStatus) => ({ job_id: INFO.id, standing });
const saved = (standing: RecordedStatus) => ({ ...seen(standing), home: { files: [] } });

const CASES: [name: string, files: Partial<TaskFiles>, expected: string][] = [
  ["no file at all", {}, "unknown none"],
  ["a queued task", { task: task() }, "queued none owed"],
  ["results on a worker", { task: DONE }, "succeeded due owed"],
  ["a download", { task: FETCHED, record: saved("done") }, "succeeded here"],
  ["a download by another computer", { task: FETCHED }, "succeeded elsewhere"],
  [
    "a cancellation that came too late",
    { task: task({ ...DONE.record, request: "cancel" }), record: seen("cancelled") },
    "succeeded due owed",
  ],
  [
    "a cancellation from elsewhere",
    { task: task({ ...RUNNING.record, request: "cancel" }), record: seen("running") },
    "cancelled none",
  ],
  [
    "a run's end that the journal lacks",
    { task: RUNNING, record: seen("failed") },
    "running none owed",
  ],
  ["a lost run that is repeated", { task: RUNNING, record: seen("lost") }, "running none owed"],
  ["the files of a replaced run", { task: REPEATED, record: saved("lost") }, "succeeded due owed"],
  [
    "results that the workers have forgotten",
    { task: task({ ...DONE.record, holders: [EMPTY_HOLDER], is_acknowledged: true }) },
    "succeeded missing",
  ],
  ["a killed download", { task: DONE, isStaged: true }, "succeeded partial owed"],
  [
    "a download that 0.2.0 recorded before it was killed",
    { task: FETCHED, record: saved("done"), isStaged: true },
    "succeeded partial owed",
  ],
  ["a pruned journal", { record: saved("done") }, "succeeded here"],
  ["a pruned journal and run record", { predictions: "own" }, "succeeded here"],
  ["a job without a journal that was left running", { record: seen("running") }, "unknown none"],
  ["a saved video", { task: FETCHED, predictions: "own" }, "succeeded here"],
  [
    "a saved video that lacks its quality row",
    { task: FETCHED, predictions: "own", isUnassessed: true },
    "succeeded here owed",
  ],
  [
    "predictions that were moved away",
    { task: FETCHED, predictions: "absent", isUnassessed: true },
    "succeeded elsewhere",
  ],
  ["another job's predictions", { task: DONE, predictions: "foreign" }, "succeeded due"],
];

for (const [name, files, expected] of CASES) {
  Deno.test(`local state: ${name}`, () => {
    const { state, download, isOwed } = localState({ ...NOTHING, ...files });
    assert.equal([state, download, ...isOwed ? ["owed"] : []].join(" "), expected);
  });
}
