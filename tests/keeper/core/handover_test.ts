/** Tests what a leaving worker copies, what it waits for, and what it reports. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import type { Departure } from "../../../lib/keeper/core/handover.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import { copiesText, groupCopies, taskCopy } from "../../../lib/keeper/core/single_copy.ts";
import { SuccessorWait } from "../../../lib/keeper/core/successor_wait.ts";
import type { Task } from "../../../lib/keeper/core/task_record.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema, sha256Schema } from "../../../lib/protocol/name/name.ts";
import { LEAVING_PROPERTIES } from "../../../lib/protocol/worker/leaving.ts";
import { lossWarning } from "../../../lib/worker/handover_report.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const C = keeper("c");

/** Returns the scheduler of `a`, which has begun to leave. */
function leaving(departure: Departure, kept: Task, workers: SeenWorker[]): SchedulerBench {
  const bench = new SchedulerBench(A.peer_id, [kept], workers);
  bench.step({ type: "leaving", departure });
  return bench;
}

/** Returns the workers that are offered the task, and its state. */
function progress({ scheduler }: SchedulerBench): unknown[] {
  const [state] = scheduler.handovers;
  return [
    ...scheduler.operationsOf(INFO.id).flatMap((one) => one.type === "replicate" ? one.to : []),
    ...state?.isLastCopy ? ["last"] : [],
    ...state?.isPending ? ["pending"] : [],
  ];
}

Deno.test("handover: a restart copies only last copies, and a retirement replaces this worker", () => {
  const both = task({ holders: held("inputs", B, A) });
  deepEqual(progress(leaving("restart", both, [A, B, C])), []);
  deepEqual(progress(leaving("restart", both, [A, C])), [C.peer_id, "last", "pending"]);
  deepEqual(progress(leaving("retirement", both, [A, B])), []);
  const bench = leaving("retirement", both, [A, B, C]);
  deepEqual(progress(bench), [C.peer_id, "pending"]);
  bench.step({ type: "leaving", departure: undefined });
  deepEqual(progress(bench), []);
});

Deno.test("handover: it reports a task at once if no worker that stays may have it", () => {
  const own = task({ holders: held("inputs", A) });
  const unfit = [
    keeper("b", LEAVING_PROPERTIES),
    keeper("b", {}, { status: "draining" }),
    keeper("b", { time_left_ms: 1e9 }),
    keeper("b", {}, { invite: "stranger" }),
  ];
  for (const other of unfit) deepEqual(progress(leaving("retirement", own, [A, other])), ["last"]);
  deepEqual(progress(leaving("retirement", task(own.record, { runs_max: 1 }), [A, B])), ["last"]);
});

Deno.test("handover: an only copy waits 20 s for a silent worker, and goes to it if it answers", () => {
  const bench = leaving("restart", task({ holders: held("inputs", A) }), [A]);
  const wait = new SuccessorWait(instant(0));
  const isPendingAt = (ms: number) =>
    wait.handovers(bench.scheduler, [[B.peer_id, "alive"]], instant(ms))[0]?.isPending;
  bench.silent = B.peer_id;
  bench.workers = [A, B];
  bench.wait(0);
  ok(isPendingAt(1_000));
  bench.wait(7_000);
  deepEqual([progress(bench), isPendingAt(20_900), isPendingAt(21_100)], [["last"], true, false]);
  const query = bench.effects.findLast((one) => one.type === "query");
  ok(query);
  bench.step({ ...query, type: "synced", unknown: [] });
  deepEqual(progress(bench), [B.peer_id, "last", "pending"]);
});

Deno.test("handover: it waits for a start that is under way, because that run may have ended", () => {
  const bench = leaving("restart", task({ holders: held("inputs", A, B) }), [A, B]);
  bench.wait(15_000);
  deepEqual(progress(bench), []);
  const [start] = bench.begun("start");
  ok(start);
  bench.step({ type: "starting", id: start.id, run: run(1) });
  deepEqual(progress(bench), ["pending"]);
});

Deno.test("handover: a result stays pending until the other worker has its files", () => {
  const done = (...copies: SeenWorker[]) => [
    run(1, "succeeded", { copies: copies.map(({ peer_id }) => peer_id) }),
  ];
  // The model that made it was withdrawn, which must not hold the result back.
  const after = [jobIdSchema.parse("job-bbbbbbbbbbbb")];
  const result = task({ holders: held("record", A), runs: done(A) }, { after });
  const bench = leaving("restart", result, [A, B]);
  bench.step({ type: "inputs_lost", id: INFO.id, reason: "" });
  deepEqual(progress(bench), [B.peer_id, "last", "pending"]);
  bench.step({ type: "record_update", id: INFO.id, record: { holders: held("record", A, B) } });
  deepEqual(progress(bench), ["last", "pending"]);
  bench.step({ type: "record_update", id: INFO.id, record: { runs: done(B) } });
  deepEqual(progress(bench), []);
});

Deno.test("handover: a worker keeps its own result unless it knows that this is outdated", () => {
  const [downloaded, other] = ["1", "2"].map((digit) => sha256Schema.parse(digit.repeat(64)));
  ok(downloaded && other);
  const end = { state: "succeeded", at_ms: 0, digest: downloaded } as const;
  const training = task({ runs: [run(1, undefined, { end, is_fetched: true })] }, {
    id: jobIdSchema.parse("job-bbbbbbbbbbbb"),
  });
  const states = [{}, { origins: [downloaded] }, { origins: [other] }].map((read) => {
    const bench = new SchedulerBench(A.peer_id, [], [A, B]);
    const result = task({ runs: [run(1, "succeeded", read)] }, { after: [training.info.id] });
    for (const one of [training, result]) bench.step({ type: "task", task: one, hasInputs: false });
    bench.step({ type: "leaving", departure: "retirement" });
    return bench.scheduler.handovers.some((one) => one.task.info.id === INFO.id && one.isLastCopy);
  });
  deepEqual(states, [true, true, false]);
});

Deno.test("handover: a drained keeper may fetch a result, which is still reported", () => {
  const drained = keeper("b", LEAVING_PROPERTIES);
  const runs = [run(1, "succeeded", { copies: [A.peer_id] })];
  const bench = leaving("retirement", task({ holders: held("record", B, A), runs }), [A, drained]);
  deepEqual(progress(bench), ["last", "pending"]);
  const record = { runs: [run(1, "succeeded", { copies: [B.peer_id] })] };
  bench.step({ type: "record_update", id: INFO.id, record });
  deepEqual(progress(bench), ["last"]);
});

Deno.test("handover: a keeper that does not answer is waited for briefly, and then replaced", () => {
  const bench = new SchedulerBench(A.peer_id, [task({ holders: held("inputs", A, B) })], [A, B, C]);
  bench.silent = B.peer_id;
  bench.step({ type: "leaving", departure: "restart" });
  deepEqual(progress(bench), ["last", "pending"]);
  bench.wait(5_000);
  deepEqual(progress(bench), [C.peer_id, "last", "pending"]);
});

Deno.test("handover: of a cancelled job, only finished tasks are reported, and the warning says why", () => {
  const warning = (record: Partial<Task["record"]>) => {
    const bench = leaving("retirement", task({ holders: held("inputs", A), ...record }), [A]);
    const last = bench.scheduler.handovers.filter(({ isLastCopy }) => isLastCopy);
    return lossWarning({ is_copying: false, only_here: last.map((one) => taskCopy(one.task)) });
  };
  equal(warning({ request: "cancel" }), undefined);
  equal(warning({ request: "cancel", runs: [run(1, "cancelled")] }), undefined);
  const finished = run(1, "succeeded", { copies: [A.peer_id] });
  match(
    warning({ request: "cancel", runs: [finished] }) ?? "",
    /the results of job-a+\. .*`sleap-rtc results JOB`.*of a cancelled job\. Do not delete/,
  );
  match(warning({}) ?? "", /the unfinished job-a+\. Do not delete/);
});

Deno.test("single copies are grouped by job and kind", () => {
  const tasks = [task({ runs: [run(1, "succeeded")] }), task(), task()]
    .map((one, at) => task(one.record, { id: taskIdIn(INFO.id, at + 1) }));
  deepEqual(
    copiesText(groupCopies(tasks.map(taskCopy))),
    `the unfinished ${INFO.id} (2 tasks), the results of ${INFO.id}`,
  );
});

Deno.test("handover: the record of a downloaded task goes along with the rest of its job", () => {
  const first = taskIdIn(INFO.id, 1);
  const second = taskIdIn(INFO.id, 2);
  const runs = [run(1, "succeeded", { is_fetched: true })];
  const downloaded = task({ holders: held("nothing", A), runs, is_acknowledged: true }, {
    id: first,
    count: 2,
  });
  const leavingWith = (record: Parameters<typeof task>[0]) => {
    const other = task(record, { id: second, count: 2 });
    const bench = new SchedulerBench(A.peer_id, [downloaded, other], [A, B]);
    bench.step({ type: "leaving", departure: "retirement" });
    return bench;
  };
  const offers = ({ scheduler }: SchedulerBench) =>
    scheduler.operationsOf(first).map(({ type }) => type);
  deepEqual(offers(leavingWith(downloaded.record)), []);
  const bench = leavingWith({ holders: held("inputs", A, B) });
  deepEqual(offers(bench), ["replicate"]);
  deepEqual(bench.scheduler.handovers.map(({ isLastCopy }) => isLastCopy), [false]);
  bench.step({ type: "record_update", id: first, record: { holders: held("nothing", A, B) } });
  deepEqual([offers(bench), bench.scheduler.handovers], [[], []]);
});

Deno.test("handover: an ending goes along unless everybody who could restart the task has confirmed it", () => {
  const cancelled = { holders: held("nothing", A), request: "cancel" } as const;
  const offered = (record: Parameters<typeof task>[0], runs_max = 3) =>
    progress(leaving("restart", task({ ...cancelled, ...record }, { runs_max }), [A, B]));
  deepEqual(offered({}), [B.peer_id, "pending"]);
  deepEqual(offered({}, 1), [B.peer_id, "pending"]);
  deepEqual(offered({ is_acknowledged: true }), []);
  const offline = [...held("nothing", A), ...held("inputs", C)];
  deepEqual(offered({ is_acknowledged: true, holders: offline }), [B.peer_id, "pending"]);
  deepEqual(offered({ holders: held("nothing", A, B) }), []);
});

Deno.test("handover: a task that must not move tells that it has failed, but keeps its files", () => {
  const offers = (record: Parameters<typeof task>[0]) => {
    const failed = task({ holders: held("record", A), ...record }, { runs_max: 1 });
    return leaving("retirement", failed, [A, B]).begun("replicate").length;
  };
  deepEqual(offers({ failure: "An input has changed" }), 1);
  deepEqual(offers({ runs: [run(1, "failed", { copies: [A.peer_id] })] }), 0);
});

Deno.test("handover: a task goes along even if its dependency can never run", () => {
  const first = taskIdIn(INFO.id, 1);
  const second = taskIdIn(INFO.id, 2);
  const bench = new SchedulerBench(A.peer_id, [], [A, B]);
  const stuck = task({ holders: held("inputs", C) }, { id: first, count: 2 });
  bench.step({ type: "task", task: stuck, hasInputs: false });
  const dependent = task({}, { id: second, count: 2, after: [first] });
  bench.step({ type: "task", task: dependent, hasInputs: true });
  bench.step({ type: "leaving", departure: "restart" });
  const offered = () => bench.scheduler.operationsOf(second).map((operation) => operation.task);
  deepEqual(offered(), [first]);
  bench.step({ type: "record_update", id: first, record: { holders: held("record", B) } });
  deepEqual(offered(), [second]);
});

Deno.test("handover: a worker does not rely on one that answers that it leaves too", () => {
  const bench = new SchedulerBench(A.peer_id, [task({ holders: held("inputs", A, B) })], [A, B, C]);
  bench.silent = B.peer_id;
  bench.step({ type: "leaving", departure: "restart" });
  const query = bench.effects.findLast((one) => one.type === "query" && one.worker === B.peer_id);
  ok(query?.type === "query");
  bench.step({ ...query, type: "synced", unknown: [], isLeaving: true });
  deepEqual(progress(bench), [C.peer_id, "last", "pending"]);
});
