/** Tests how the events of a job's tasks become the progress of each model. */

import assert from "node:assert/strict";
import { ModelTracker } from "../../../lib/client/view/model_tracker.ts";
import type { JobId } from "../../../lib/base/id.ts";
import type { ModelProgress, SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { retryNotice } from "../../../lib/sleap/runner/out_of_memory.ts";
import { trainingTitle } from "../../../lib/sleap/runner/stage_title.ts";
import { INFO } from "../../keeper/core/tasks.ts";
import { idOf } from "../../pool/core/members.ts";

const ONE = taskIdIn(INFO.id, 1);
const TWO = taskIdIn(INFO.id, 2);
const NAMES = ["centroid", "centered_instance"];

const started = (epochs?: number): SubmissionEvent => ({
  type: "started",
  jobId: INFO.id,
  epochsMax: undefined,
  ...(epochs !== undefined && { resumed: { run: 2, epochs, epochs_lost: 0, is_exact: true } }),
});
const title = (index: number): SubmissionEvent => ({
  type: "output",
  stream: "stdout",
  text: trainingTitle(index, 2, NAMES[index] ?? ""),
});
const epoch = (epoch: number): SubmissionEvent => ({
  type: "epoch",
  epoch: { epoch, train_loss: 0.5, val_loss: 0.25 },
});
const RETRY: SubmissionEvent = { type: "output", stream: "stderr", text: retryNotice(4, 2) };
const TRAINED: SubmissionEvent = { type: "trained", durationMs: 1 };

function tracked(taskIds: readonly JobId[]) {
  const latest: ModelProgress[] = [];
  const models = taskIds.map((taskId, at) => ({
    name: NAMES[at] ?? "",
    taskId,
    epochsMax: 2 + at,
  }));
  const tracker = new ModelTracker(models, (model) => latest[model.index] = model);
  const text = () => latest.map((one) => `${one.state} ${one.epochs}/${one.epochsMax}`).join(", ");
  return { tracker, latest, text };
}

const IN_ORDER: Readonly<Record<string, [SubmissionEvent[], string]>> = {
  "before the start": [[], "queued 0/2, queued 0/3"],
  "in the first model": [[started(), title(0), epoch(0)], "running 1/2, queued 0/3"],
  "in the second": [
    [started(), title(0), epoch(0), epoch(1), title(1), epoch(0), epoch(1), epoch(2)],
    "succeeded 2/2, running 3/3",
  ],
  "with an epoch that follows the next title": [
    [started(), title(0), epoch(0), title(1), epoch(1), epoch(0)],
    "succeeded 2/2, running 1/3",
  ],
  "after a first model without epochs": [
    [started(), title(0), title(1), epoch(0)],
    "succeeded 0/2, running 1/3",
  ],
  "after the first has started again with a smaller batch": [
    [started(), title(0), epoch(0), epoch(1), RETRY, epoch(0)],
    "running 1/2, queued 0/3",
  ],
  "stopped in the first": [
    [started(), title(0), epoch(0), TRAINED],
    "succeeded 1/2, cancelled 0/3",
  ],
  "resumed in the second": [
    [started(3), title(1), epoch(0), epoch(1), epoch(0), epoch(1)],
    "succeeded 2/2, running 2/3",
  ],
};

for (const [name, [events, expected]] of Object.entries(IN_ORDER)) {
  Deno.test(`a pair on one worker, ${name}`, () => {
    const { tracker, text } = tracked([INFO.id, INFO.id]);
    for (const event of events) tracker.watch(INFO.id, event, idOf("a"));
    assert.equal(text(), expected);
  });
}

Deno.test("a pair on two workers has a worker and a total for each model", () => {
  const { tracker, latest, text } = tracked([ONE, TWO]);
  for (const event of [started(), epoch(0), epoch(1), epoch(2)]) {
    tracker.watch(TWO, event, idOf("b"));
  }
  for (const event of [started(), epoch(0)]) tracker.watch(ONE, event, idOf("a"));
  assert.equal(text(), "running 1/2, running 3/3");
  assert.deepEqual(latest.map(({ worker }) => worker), [idOf("a"), idOf("b")]);
  tracker.watch(ONE, { type: "moving", from: idOf("a"), keeper: undefined }, undefined);
  tracker.finish(TWO, "failed");
  assert.equal(text(), "queued 1/2, failed 3/3");
});
