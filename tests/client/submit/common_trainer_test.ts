/**
 * Tests where jobs and their parts may run if workers differ in their sleap-nn.
 */

import { deepEqual, equal } from "node:assert/strict";
import {
  bindParts,
  trainerForModels,
  trainerForShards,
} from "../../../lib/client/submit/common_trainer.ts";
import { keepTrainer, preferredFirst } from "../../../lib/remote/run/trainer_preference.ts";
import { addedModelRefusal } from "../../../lib/remote/run/trainer_refusal.ts";
import { needsOf } from "../../../lib/remote/run/worker_choice.ts";
import { type WorkerView, workerViewSchema } from "../../../lib/protocol/worker/worker.ts";
import { trainerProperties } from "../../../lib/sleap/runner/trainer_info.ts";

const JOB = { kind: "track", runner: "sleap-nn", run_name: "run", package: "clip.mp4" };
const SINGLE = { ...JOB, models: ["a"] };
const NEED = { version: "0.4.0", reason: "a model is new" };
const NEW_MODEL = { ...SINGLE, trainer_need: NEED };

/** Each worker is its versions, followed by `busy` or `plain`. */
function room(...workers: string[]): WorkerView[] {
  return workers.map((text, index) => {
    const [versions = "", trait] = text.split(" ");
    const installed = trait === "plain" ? {} : { python: "python" };
    const properties = trainerProperties(
      versions.split("+").map((version) => ({ path: "sleap-nn", version, ...installed })),
    );
    return workerViewSchema.parse({
      peer_id: `w${index}`,
      incarnation: 1,
      current_job: null,
      metadata: { properties },
      is_admin: false,
      alive: true,
      last_heard_ms: 0,
      status: trait === "busy" ? "busy" : "available",
    });
  });
}

const freePlaces = ({ status }: WorkerView) => Number(status === "available");

const choices: [workers: string[], spec: typeof SINGLE, version: string | undefined][] = [
  [["0.3.6", "0.3.5", "0.3.5"], SINGLE, "0.3.5"],
  [["0.3.5", "0.3.6"], SINGLE, "0.3.6"],
  [["0.3.6", "0.3.10"], SINGLE, "0.3.10"],
  [["0.3.6 busy", "0.3.6 busy", "0.3.5"], SINGLE, "0.3.5"],
  [["0.3.2", "0.3.2", "0.3.6"], SINGLE, "0.3.6"],
  [["0.3.6 plain", "0.3.6 plain", "0.3.0"], SINGLE, undefined],
  [["0.3.6+0.3.5", "0.3.5"], SINGLE, "0.3.5"],
  [["0.3.6+0.3.5"], SINGLE, "0.3.6"],
  [["0.3.5", "0.3.5", "0.4.0a7 busy"], NEW_MODEL, "0.4.0a7"],
  [["0.3.5", "0.3.6"], NEW_MODEL, undefined],
];
for (const [workers, spec, version] of choices) {
  Deno.test(`shards of ${spec.models.length} models run on ${version} of ${workers}`, () => {
    equal(trainerForShards({ spec }, room(...workers), freePlaces)?.version, version);
  });
}

Deno.test("a keeper does not offer the model of a training to a worker that is too old for it", () => {
  const refusals = room("0.3.5", "0.4.0+0.3.5")
    .map((worker) => addedModelRefusal(NEED, worker)?.slice(0, 28));
  deepEqual(refusals, ["The job needs sleap-nn 0.4.0", undefined]);
});

Deno.test("parts name their version", () => {
  const part = { role: "shard", name: "shard", spec: SINGLE } as const;
  const trainer = trainerForShards({ spec: SINGLE }, room("0.3.6", "0.3.5"), freePlaces);
  deepEqual(bindParts([part], trainer), [{
    ...part,
    spec: { ...SINGLE, trainer_version: "0.3.6" },
  }]);
});

Deno.test("models are bound to a version only if the workers differ", () => {
  const version = (...workers: string[]) =>
    trainerForModels({ spec: SINGLE }, room(...workers), freePlaces)?.version;
  equal(version("0.3.6", "0.3.6 plain"), undefined);
  equal(version("0.3.6+0.3.5", "0.3.6+0.3.5"), undefined);
  equal(version("0.3.5", "0.3.6 plain"), "0.3.6");
  equal(version("0.3.5", "0.3.6+0.3.5"), "0.3.5");
});

Deno.test("parts get the version that wrote their inputs, unless another has more free GPUs", () => {
  const job = { spec: SINGLE, preferredTrainer: "0.3.5" };
  equal(trainerForShards(job, room("0.3.6+0.3.5"), freePlaces)?.version, "0.3.5");
  equal(trainerForShards(job, room("0.3.6+0.3.5", "0.3.6"), freePlaces)?.version, "0.3.6");
});

Deno.test("workers with the preferred version come first", () => {
  const ranked = preferredFirst(room("0.3.6", "0.3.5", "0.3.6+0.3.5"), "0.3.5");
  deepEqual(ranked.map(({ peer_id }) => peer_id), ["w1", "w2", "w0"]);
});

Deno.test("a resumed run waits for its version only while a worker has it", () => {
  const kept = (workers: WorkerView[]) =>
    keepTrainer(needsOf({ runner: "sleap-nn" }), "0.3.5", workers).workers;
  const mixed = room("0.3.6", "0.3.6+0.3.5 busy");
  deepEqual(kept(mixed), ["w1"]);
  equal(kept(mixed.map((worker, at) => ({ ...worker, alive: at === 0 }))), undefined);
  equal(kept(room("0.3.5", "0.3.5")), undefined);
});
