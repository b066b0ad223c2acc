/** Tests the names of models, and of other people's jobs. */

import { deepEqual, equal } from "node:assert/strict";
import { withProgress } from "../../../lib/client/view/active_runs.ts";
import { modelName } from "../../../lib/client/view/job_names.ts";
import type { TaskView } from "../../../lib/client/view/task_view.ts";
import type { RequestInfo } from "../../../lib/results/provenance.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { INFO } from "../../keeper/core/tasks.ts";

function factsOf(folders: readonly string[], rest: Partial<RequestInfo> = {}): RequestInfo {
  const file = { bytes: 1, modified: null, fingerprint: "", sha256: null };
  return {
    submitted_at: "",
    sleap_rtc_version: "",
    worker_videos: [],
    options: {},
    inputs: { files: [] },
    videos: { files: [] },
    models: { files: folders.map((folder) => ({ ...file, path: `/p/${folder}/best.ckpt` })) },
    ...rest,
  };
}

const MODELS: readonly [string, RequestInfo, string | undefined][] = [
  ["a publication", factsOf([], { model_name: "flies-v2", model_job: "job-x" }), "flies-v2"],
  ["a project's pair", factsOf(["a.centroid.n=47", "a.centered_instance.n=47"]), "a"],
  ["a pair in --output", factsOf(["out/a.1.centroid", "out/a.2.centered_instance"]), "a"],
  ["two trainings", factsOf(["old.centroid.n=4", "new.centered_instance.n=9"]), "old + new"],
  ["a downloaded publication", factsOf(["flies-v1.2/1", "flies-v1.2/2"]), "flies-v1.2"],
  ["a training that is awaited", factsOf([], { model_job: INFO.id }), INFO.run_name],
  ["an unknown training", factsOf([], { model_job: "job-zzzzzzzzzzzz" }), "job-zzzzzzzzzzzz"],
  ["tracking without a model", factsOf([]), undefined],
];

for (const [what, info, expected] of MODELS) {
  Deno.test(`the model's name for ${what}`, () => {
    equal(modelName(info, (id) => id === INFO.id ? INFO : undefined), expected);
  });
}

Deno.test("another person's training gets its name and epochs from its workers", () => {
  const task = (number: number): TaskView => ({
    jobId: taskIdIn(INFO.id, number),
    isOurs: false,
    owner: "ann@laptop",
    worker: undefined,
    position: undefined,
    runName: undefined,
    startedAtMs: undefined,
    epochs: undefined,
    queueStatus: undefined,
    state: "running",
  });
  const counts = { total: undefined, succeeded: 0, running: 2, queued: 0, failed: 0, cancelled: 0 };
  const shown = (names: readonly string[], isGiven = true) => {
    const tasks = names.map((_, at) => task(at + 1));
    const job = { ...task(1), tasks, ...names.length > 1 && { counts } };
    const { runName, tasks: known } = withProgress(job, (one) => ({
      sequence: 1,
      model: 1,
      epochs_max: 9,
      is_diverged: false,
      frames: null,
      run_name: names[tasks.indexOf(one)] ?? "",
      ...isGiven && { is_named: true },
      curve: [{ epoch: 3 + tasks.indexOf(one), train: 1, val: 1 }],
    }));
    return [runName, ...known.map(({ epochs }) => epochs)];
  };
  deepEqual(shown(["first.1.centroid", "first.2.centered_instance"]), ["first", 3, 4]);
  deepEqual(shown(["sweep.1", "sweep.2"]), ["sweep", 3, 4]);
  deepEqual(shown(["try.2"]), ["try.2", 3]);
  deepEqual(shown(["patient.mp4"], false), [undefined, 3]);
});
