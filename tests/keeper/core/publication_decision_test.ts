/** Tests where the scheduler copies a published model, and the tasks that depend on it. */

import { deepEqual, equal, match } from "node:assert/strict";
import type { PeerId } from "../../../lib/base/id.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import { failureReason, type Task, taskState } from "../../../lib/keeper/core/task_record.ts";
import { type Publication, publicationId } from "../../../lib/protocol/job/publication.ts";
import type { Holder, TaskRecord } from "../../../lib/protocol/job/task.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { INFO, keeper, task } from "./tasks.ts";

const MODEL: Publication = {
  name: "flies",
  digest: sha256OfBytes(new Uint8Array()),
  runner: "demo",
  types: ["demo"],
  trained_at_ms: 0,
  published_at_ms: 0,
};
const ID = publicationId("key", MODEL);
const A = keeper("a");
const B = keeper("b");
const C = keeper("c");
const TEMPORARY = keeper("e", { time_left_ms: 1e9 });

/** Returns the publication, held as given. */
function published(held: [SeenWorker, Holder["has"]][], record: Partial<TaskRecord> = {}): Task {
  const holders = held.map(([{ peer_id: worker }, has], rank) => ({
    worker,
    has,
    rank,
    version: 1,
  }));
  return task({ holders, ...record }, { id: ID, kind: "model", run_name: "flies", model: MODEL });
}

/** Returns what the scheduler wants to send for a task, and to whom. */
function offers({ scheduler }: SchedulerBench, id = ID): [string, PeerId][] {
  return scheduler.operationsOf(id).flatMap((one): [string, PeerId][] =>
    one.type !== "replicate"
      ? []
      : [[one.task !== ID ? "task" : one.isRecordOnly ? "record" : "model", one.to]]
  );
}

Deno.test("publication: only a lasting worker gets the second copy, whatever its invite", () => {
  const bench = new SchedulerBench(A.peer_id, [published([[A, "inputs"]])], [A, TEMPORARY]);
  deepEqual(offers(bench), []);
  bench.workers = [...bench.workers, { ...B, invite: "bob" }];
  bench.wait(0);
  deepEqual([offers(bench), bench.begun("start"), bench.releases], [
    [["model", B.peer_id]],
    [],
    [],
  ]);
});

Deno.test("publication: other workers get the record, and the files once a keeper is lost", () => {
  const both = published([[A, "inputs"], [B, "inputs"]]);
  const bench = new SchedulerBench(A.peer_id, [both], [A, B, C]);
  deepEqual(offers(bench), [["record", C.peer_id]]);
  bench.workers = [A, C];
  bench.wait(INFO.grace_ms / 2);
  deepEqual(offers(bench), [["record", C.peer_id]]);
  bench.wait(INFO.grace_ms);
  deepEqual(offers(bench), [["model", C.peer_id]]);
});

Deno.test("publication: a failure in its record is ignored", () => {
  const failed = published([[A, "inputs"]], { failure: "Unknown kind of job" });
  const bench = new SchedulerBench(A.peer_id, [failed], [A, B]);
  deepEqual([offers(bench), bench.releases], [[["model", B.peer_id]], []]);
});

Deno.test("publication: a withdrawal deletes the files, fails waiting tasks, and still spreads", () => {
  const bench = new SchedulerBench(A.peer_id, [
    published([[A, "inputs"]]),
    task({}, { after: [ID] }),
  ], [A]);
  equal(bench.begun("start").length, 1);
  bench.step({ type: "record_update", id: ID, record: { request: "cancel" } });
  equal(bench.scheduler.get(ID)?.hasInputs, false);
  equal(taskState(bench.task), "failed");
  match(failureReason(bench.task), /the model flies, which was withdrawn/);
  equal(bench.task.record.lacks_dependency, true);
  bench.workers = [A, B];
  bench.wait(0);
  deepEqual(offers(bench), [["record", B.peer_id]]);
});

Deno.test("publication: a backup leaves the failure to the first keeper, which may have started a run", () => {
  const { holders } = published([[A, "inputs"], [B, "inputs"]]).record;
  const bench = new SchedulerBench(B.peer_id, [
    published([[A, "record"], [B, "record"]], { request: "cancel" }),
    task({ holders }, { after: [ID] }),
  ], [A, B]);
  bench.wait(INFO.grace_ms);
  equal(taskState(bench.task), "queued");
  bench.workers = [B];
  bench.wait(2 * INFO.grace_ms);
  deepEqual([taskState(bench.task), bench.begun("start")], ["failed", []]);
});

Deno.test("publication: a leaving worker waits until one that stays knows of a withdrawal", () => {
  const withdrawn = published([[A, "record"]], { request: "cancel" });
  const bench = new SchedulerBench(A.peer_id, [withdrawn], [A]);
  const states = () => bench.scheduler.handovers.map((one) => [one.isLastCopy, one.isPending]);
  bench.step({ type: "leaving", departure: "retirement" });
  deepEqual(states(), [[true, false]]);
  bench.workers = [A, B];
  bench.wait(0);
  deepEqual([offers(bench), states()], [[["record", B.peer_id]], [[true, true]]]);
  const { record } = published([[A, "record"], [B, "record"]]);
  bench.step({ type: "record_update", id: ID, record, from: B.peer_id });
  deepEqual(states(), []);
});

Deno.test("publication: a client hands a prediction only to a worker with the model's files", () => {
  const model = published([[A, "record"], [B, "inputs"], [C, "record"]]);
  const bench = new SchedulerBench(undefined, [], [A, B, C]);
  bench.step({ type: "task", task: model, hasInputs: false });
  bench.step({ type: "task", task: task({}, { after: [ID] }), hasInputs: true, isNew: true });
  deepEqual([offers(bench, INFO.id), offers(bench)], [[["task", B.peer_id]], []]);
});

Deno.test("publication: a prediction's backup gets the model first", () => {
  const tasks = [published([[A, "inputs"]]), task({}, { after: [ID] })];
  const bench = new SchedulerBench(A.peer_id, tasks, [A, B]);
  deepEqual(offers(bench, INFO.id), [["model", B.peer_id]]);
  bench.step({
    type: "record_update",
    id: ID,
    record: published([[A, "inputs"], [B, "inputs"]]).record,
  });
  deepEqual(offers(bench, INFO.id), [["task", B.peer_id]]);
});

/** A laptop with a new prediction that needs the model on `A`. */
function laptopBench(wiped: readonly PeerId[] = []): SchedulerBench {
  const bench = new SchedulerBench(undefined, [], [A], { wiped });
  bench.step({ type: "task", task: published([[A, "inputs"]]), hasInputs: false });
  bench.step({ type: "task", task: task({}, { after: [ID] }), hasInputs: true, isNew: true });
  return bench;
}

Deno.test("publication: a laptop keeps a model's holder that does not mention the model", () => {
  const bench = laptopBench([A.peer_id]);
  deepEqual(bench.scheduler.get(ID)?.record, published([[A, "inputs"]]).record);
  deepEqual(offers(bench, INFO.id), [["task", A.peer_id]]);
});

Deno.test("publication: a laptop asks each new worker about a model for as long as a task needs it", () => {
  const bench = laptopBench();
  const askedAfter = (workers: SeenWorker[]) => {
    bench.effects.length = 0;
    bench.workers = workers;
    bench.wait(0);
    return bench.effects.flatMap((one) =>
      one.type === "query" && one.ids.includes(ID) ? one.worker : []
    );
  };
  deepEqual(askedAfter([B, TEMPORARY]), [B.peer_id]);
  const { record } = published([[A, "inputs"], [B, "inputs"]]);
  bench.step({ type: "record_update", id: ID, record, from: B.peer_id });
  deepEqual(offers(bench, INFO.id), [["task", B.peer_id]]);
  bench.step({ type: "record_update", id: INFO.id, record: { request: "cancel" } });
  deepEqual(askedAfter([C]), []);
});
