/** Tests listing a job's models, resolving `--model`, and finding missing models. */

import assert from "node:assert/strict";
import { findModel, jobModels, missingModels } from "../../../lib/client/view/job_models.ts";
import type { PartRole } from "../../../lib/protocol/job/run.ts";
import { taskIdIn, type TaskRecord } from "../../../lib/protocol/job/task.ts";
import { INFO, run, task } from "../../keeper/core/tasks.ts";

const PAIR = ["centroid", "centered_instance"];

for (const [text, expected] of [["centroid", 0], [" Centered-Instance", 1], ["2", 1]] as const) {
  Deno.test(`--model ${text}`, () => assert.equal(findModel(text, PAIR, INFO.id), expected));
}

Deno.test("--model never guesses", () => {
  assert.throws(
    () => findModel("cent", PAIR, INFO.id),
    /no model named `cent`.*2 \(centered_instance\)/,
  );
  assert.throws(() => findModel("3", PAIR, INFO.id), /no model named `3`/);
  assert.throws(() => findModel("centroid", ["centroid", "centroid"], INFO.id), /several models/);
  assert.throws(() => findModel("centroid", [], INFO.id), /has no named models/);
});

function missingOfParts(role: PartRole, names: string[], records: Partial<TaskRecord>[]) {
  const tasks = records.map((record, at) =>
    task(record, {
      id: taskIdIn(INFO.id, at + 1),
      kind: "train",
      name: names[at] ?? "",
      part: { role, job_name: "flies" },
    })
  );
  return missingModels(INFO.id, tasks, jobModels(INFO.id, tasks, undefined), undefined)?.command;
}

Deno.test("a split pair lacks the models whose tasks have failed or were cancelled", () => {
  const done = { runs: [run(1, "succeeded")] };
  const cancelled = { request: "cancel" } as const;
  const rerun = `sleap-rtc rerun ${INFO.id} --model`;
  assert.equal(missingOfParts("model", PAIR, [done, cancelled]), `${rerun} centered_instance`);
  assert.equal(
    missingOfParts("model", PAIR, [{ runs: [run(1, "failed")] }, done]),
    `${rerun} centroid`,
  );
  assert.equal(missingOfParts("model", ["centroid", "centroid"], [done, cancelled]), `${rerun} 2`);
  assert.equal(missingOfParts("model", PAIR, [done, done]), undefined);
  assert.equal(missingOfParts("model", PAIR, [cancelled, cancelled]), undefined);
  assert.equal(missingOfParts("variant", ["lr=1", "lr=2"], [done, cancelled]), undefined);
});

Deno.test("a pair in one task lacks the models that have no checkpoint", () => {
  const models = PAIR.map((name) => ({ name, taskId: INFO.id, epochsMax: undefined }));
  const missing = (paths?: string[]) => missingModels(INFO.id, [task()], models, paths)?.names;
  const first = "flies.1.centroid/best.ckpt";
  assert.deepEqual(missing([first, "flies.2.centered_instance/training_config.yaml"]), [PAIR[1]]);
  assert.equal(missing([first, "flies.2.centered_instance/best.ckpt"]), undefined);
  assert.equal(missing(undefined), undefined);
});
