/** Tests that a task which has ended does not run again, however long a laptop or keeper was away. */

import assert from "node:assert/strict";
import type { PeerId } from "../../../lib/base/id.ts";
import { DAY_MS } from "../../../lib/base/time.ts";
import { claimedChange, type OwnRunClaim } from "../../../lib/keeper/core/claim_reading.ts";
import { STALL_DAYS } from "../../../lib/keeper/core/stalled_job.ts";
import { ENDING_DAYS, taskExpiryMs } from "../../../lib/keeper/core/task_expiry.ts";
import {
  isClosedTask,
  type Task,
  taskState,
  TEMPORARY_RANK,
} from "../../../lib/keeper/core/task_record.ts";
import { taskIdIn, type TaskRecord } from "../../../lib/protocol/job/task.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const KEPT = task({ holders: held("inputs", A) });

function restarts(bench: SchedulerBench): boolean {
  bench.wait(2 * INFO.grace_ms);
  return bench.begun("start").length + bench.begun("replicate").length > 0;
}

Deno.test("endings: a laptop submits a task again only if its keeper cannot have forgotten it", () => {
  const after = (day: number, worker = A) =>
    new SchedulerBench(undefined, [KEPT], [worker], { day, wiped: [A.peer_id] });
  assert.equal(restarts(after(6)), true);
  for (const bench of [after(8), after(2, keeper("a", { keep_results_days: 1 }))]) {
    assert.equal(restarts(bench), false);
    assert.match(bench.task.record.failure ?? "", /downloaded or cancelled elsewhere/);
  }
});

Deno.test("endings: a laptop that has watched all along knows that a keeper has lost its folder", () => {
  const bench = new SchedulerBench(undefined, [KEPT], [A], { day: 20 });
  bench.step({ type: "record_update", id: INFO.id, record: KEPT.record, from: A.peer_id });
  bench.wiped = [A.peer_id];
  bench.step({ type: "relinked", worker: A.peer_id });
  assert.equal(restarts(bench), true);
});

Deno.test("endings: a run that its worker no longer knows is lost only within the first week", () => {
  const outcomes = [6, 8].map((day) => {
    const bench = new SchedulerBench(undefined, [task({ runs: [run(1)] })], [A], { day });
    bench.step({ type: "run_unknown", id: INFO.id, run: run(1), worker: A.peer_id });
    return [restarts(bench), taskState(bench.task)];
  });
  assert.deepEqual(outcomes, [[true, "queued"], [false, "failed"]]);
});

Deno.test("endings: learning late that a run was lost does not make a forgotten task look recent", () => {
  const lost = run(1, undefined, { end: { state: "lost", at_ms: 30 * DAY_MS } });
  const stale = task({ ...KEPT.record, runs: [lost] });
  const bench = new SchedulerBench(undefined, [stale], [A], { day: 30, wiped: [A.peer_id] });
  assert.equal(restarts(bench), false);
});

Deno.test("endings: neither does the claim of a further run that was lost long ago", () => {
  const lost = run(1, undefined, { end: { state: "lost", at_ms: 30 * DAY_MS } });
  const claim = { worker: B.peer_id, number: 2, isOnline: true };
  const change = claimedChange(task({ runs: [lost] }), { ...claim, state: "lost" }, 30 * DAY_MS);
  assert.equal(change?.runs?.[0]?.at_ms, lost.at_ms);
});

Deno.test("endings: a presumed loss is final once the run's worker says that it does not know the run", () => {
  const presumed = run(1, undefined, { end: { state: "lost", at_ms: 0, is_presumed: true } });
  const bench = new SchedulerBench(A.peer_id, [task({ runs: [presumed], request: "cancel" })]);
  assert.equal(bench.scheduler.operationsOf(INFO.id)[0]?.type, "end");
  bench.step({ type: "run_unknown", id: INFO.id, run: presumed, worker: A.peer_id });
  assert.deepEqual(bench.scheduler.operationsOf(INFO.id), []);
});

Deno.test("endings: a laptop replaces an offline keeper until the deadline, and then fails the task", () => {
  assert.equal(restarts(new SchedulerBench(undefined, [KEPT], [B], { day: STALL_DAYS - 1 })), true);
  const late = new SchedulerBench(undefined, [KEPT], [B], { day: STALL_DAYS });
  assert.equal(restarts(late), false);
  assert.match(late.task.record.failure ?? "", /could not start for 60 days/);
  const kept = new SchedulerBench(undefined, [KEPT], [A], { day: STALL_DAYS });
  assert.deepEqual([restarts(kept), taskState(kept.task)], [false, "queued"]);
});

Deno.test("endings: a laptop whose inputs have changed waits for a temporary worker until the deadline", () => {
  const holders = held("inputs", A).map((holder) => ({ ...holder, rank: TEMPORARY_RANK }));
  const [early, late] = [STALL_DAYS - 1, STALL_DAYS].map((day) => {
    const bench = new SchedulerBench(undefined, [task({ holders, runs: [run(1)] })], [B], { day });
    bench.step({ type: "inputs_lost", id: INFO.id, reason: "labels.slp has changed" });
    bench.wait(2 * INFO.grace_ms);
    return bench.scheduler.nextStep(bench.task);
  });
  assert.deepEqual(early, {
    actor: "offline_workers",
    workers: [A.peer_id],
    have: "run",
    untilMs: STALL_DAYS * DAY_MS,
    waitsFor: [],
  });
  assert.deepEqual(late, { actor: "nobody" });
});

Deno.test("endings: the deadline counts from the news that a run was lost", () => {
  const end = { state: "lost", at_ms: 100 * DAY_MS } as const;
  const lost = task({ ...KEPT.record, runs: [run(1, undefined, { end })] });
  const states = [100 + STALL_DAYS - 1, 100 + STALL_DAYS].map((day) => {
    const bench = new SchedulerBench(undefined, [lost], [B], { day });
    bench.step({ type: "inputs_lost", id: INFO.id, reason: "labels.slp has changed" });
    bench.wait(2 * INFO.grace_ms);
    return taskState(bench.task);
  });
  assert.deepEqual(states, ["queued", "failed"]);
});

Deno.test("endings: a denied run renews the deadline only if its own worker denies it", () => {
  const running = task({ holders: held("inputs", B), runs: [run(1)] });
  for (const [{ peer_id: worker }, day] of [[A, 90], [B, 60]] as const) {
    const bench = new SchedulerBench(B.peer_id, [running], [B], { day: 30 });
    bench.step({ type: "run_unknown", id: INFO.id, run: run(1), worker });
    const step = bench.scheduler.nextStep(bench.task);
    assert.equal(step.actor === "keeper" && Math.floor(step.untilMs / DAY_MS), day);
  }
});

Deno.test("endings: after the deadline, a laptop waits for a result on offline workers without a limit", () => {
  const done = task({ holders: held("record", A), runs: [run(1, "succeeded")] });
  assert.equal(restarts(new SchedulerBench(undefined, [done], [B], { day: STALL_DAYS - 1 })), true);
  const late = new SchedulerBench(undefined, [done], [B], { day: STALL_DAYS });
  assert.equal(restarts(late), false);
  assert.deepEqual(late.scheduler.nextStep(late.task), {
    actor: "offline_workers",
    workers: [A.peer_id],
    have: "results",
    untilMs: Infinity,
    waitsFor: [],
  });
});

Deno.test("endings: workers remember one until the laptop and every keeper have confirmed it", () => {
  const daysOf = (record: Partial<TaskRecord>, keepDays?: number) =>
    taskExpiryMs(task({ request: "cancel", ...record }), keepDays) / DAY_MS;
  const confirmed = { holders: held("nothing", A), is_acknowledged: true } as const;
  const temporary = held("record", B).map((holder) => ({ ...holder, rank: TEMPORARY_RANK }));
  assert.ok(ENDING_DAYS > STALL_DAYS);
  assert.equal(daysOf(confirmed), 7);
  assert.equal(daysOf({ ...confirmed, holders: temporary }), 7);
  assert.equal(daysOf({ holders: confirmed.holders }), ENDING_DAYS);
  assert.equal(daysOf({ holders: confirmed.holders }, 1), ENDING_DAYS);
  assert.equal(daysOf({ ...confirmed, holders: held("inputs", B) }), ENDING_DAYS);
  assert.equal(daysOf({ ...confirmed, offered_to: [A.peer_id] }), 7);
  assert.equal(daysOf({ ...confirmed, offered_to: [B.peer_id] }), ENDING_DAYS);
  assert.equal(
    daysOf({ ...confirmed, runs: [run(1, "lost", { worker: B.peer_id })] }),
    ENDING_DAYS,
  );
});

Deno.test("endings: a task is remembered for as long as a worker has something to download", () => {
  const removed = { corrections: [{ worker: A.peer_id, version: 1, state: "removed" } as const] };
  const rows: [Partial<TaskRecord>, kind: string, days: number][] = [
    [{ runs: [run(1, "succeeded")] }, "track", Infinity],
    [{ runs: [run(1, "succeeded")], request: "cancel" }, "track", Infinity],
    [{ runs: [run(1, "succeeded", removed)] }, "track", ENDING_DAYS],
    [{ runs: [run(1, "succeeded", { is_fetched: true })] }, "track", ENDING_DAYS],
    [{ runs: [run(1, "failed")] }, "train", Infinity],
    [{ runs: [run(1, "lost")], failure: "stalled" }, "train", Infinity],
    [{ runs: [run(1, "failed")] }, "track", ENDING_DAYS],
    [{ failure: "stalled" }, "train", ENDING_DAYS],
  ];
  for (const [record, kind, days] of rows) {
    const expiryMs = taskExpiryMs(task(record, { kind }));
    assert.equal(Math.floor(expiryMs / DAY_MS), days, JSON.stringify(record));
  }
});

Deno.test("endings: an offer is saved before it is sent, and counts until it is answered", () => {
  const bench = new SchedulerBench(undefined, [task()], [B]);
  const saved = bench.effects.findIndex((effect) =>
    effect.type === "save" && effect.task.record.offered_to?.includes(B.peer_id)
  );
  assert.ok(saved >= 0 && saved < bench.effects.findIndex(({ type }) => type === "begin"));
  const record = { holders: held("inputs", B) };
  bench.step({ type: "record_update", id: INFO.id, record, from: B.peer_id });
  assert.equal(bench.task.record.offered_to, undefined);
});

Deno.test("endings: a denial that an accepted offer has overtaken counts only if it is repeated", () => {
  const holdingAfter = (known: Task, from: PeerId, wiped: PeerId[] = []) => {
    const bench = new SchedulerBench(undefined, [known], [], { wiped });
    bench.silent = A.peer_id;
    bench.workers = [A];
    bench.wait(0);
    const query = bench.effects.findLast((effect) => effect.type === "query");
    assert.ok(query);
    bench.step({ type: "record_update", id: INFO.id, record: KEPT.record, from });
    bench.silent = undefined;
    bench.step({ ...query, type: "synced", unknown: [INFO.id] });
    return bench.task.record.holders[0]?.has;
  };
  assert.equal(holdingAfter(task(), A.peer_id), "inputs");
  assert.equal(holdingAfter(task(), B.peer_id), "inputs", "another worker passes the news on");
  assert.equal(holdingAfter(KEPT, B.peer_id), "nothing", "the entry is older than the query");
  assert.equal(holdingAfter(task(), B.peer_id, [A.peer_id]), "nothing", "the news is outdated");
});

Deno.test("endings: a temporary worker that has left does not keep a forgotten task open", () => {
  const seat = held("inputs", B).map((holder) => ({ ...holder, rank: TEMPORARY_RANK }));
  const kept = task({ holders: [...KEPT.record.holders, ...seat] });
  const bench = new SchedulerBench(undefined, [kept], [A], { day: 8, wiped: [A.peer_id] });
  assert.equal(bench.scheduler.nextStep(bench.task).actor, "nobody");
  assert.match(bench.task.record.failure ?? "", /downloaded or cancelled elsewhere/);
});

Deno.test("endings: after the deadline, a laptop waits for an offline result and repeats nothing", () => {
  const actorOn = (day: number) => {
    const bench = new SchedulerBench(undefined, [task({ runs: [run(1, "succeeded")] })], [B], {
      day,
    });
    return [restarts(bench), bench.scheduler.nextStep(bench.task).actor];
  };
  assert.deepEqual(actorOn(STALL_DAYS - 1), [true, "submitter"]);
  assert.deepEqual(actorOn(STALL_DAYS), [false, "offline_workers"]);
});

Deno.test("endings: only the computer that had the inputs acknowledges one", () => {
  const acknowledged = [true, false].map((hasInputs) => {
    const bench = new SchedulerBench(undefined, []);
    bench.step({ type: "task", task: KEPT, hasInputs });
    bench.step({ type: "record_update", id: INFO.id, record: { request: "cancel" } });
    return bench.task.record.is_acknowledged;
  });
  assert.deepEqual(acknowledged, [true, undefined]);
});

Deno.test("endings: a restarted laptop asks a holder that has not heard of a cancellation", () => {
  const bench = new SchedulerBench(undefined, [task({ ...KEPT.record, request: "cancel" })]);
  assert.ok(bench.effects.some((effect) => effect.type === "query" && effect.worker === A.peer_id));
});

Deno.test("endings: a task that reopens after its laptop has deleted the inputs fails", () => {
  const closed = task({ runs: [run(1, undefined, { is_fetched: true })] });
  const bench = new SchedulerBench(undefined, [closed]);
  bench.step({ type: "record_update", id: INFO.id, record: { runs: [run(1, "lost")] } });
  assert.match(bench.task.record.failure ?? "", /inputs were deleted/);
});

Deno.test("endings: a restarted keeper waits for its view to settle before it starts a run", () => {
  const bench = new SchedulerBench(A.peer_id, [KEPT]);
  bench.wait(8_000);
  assert.equal(bench.begun("start").length, 0);
  bench.wait(2_000);
  assert.equal(bench.begun("start").length, 1);
});

Deno.test("endings: a keeper starts no run while a worker has yet to answer", () => {
  const bench = new SchedulerBench(A.peer_id, [], [A, B]);
  bench.silent = B.peer_id;
  bench.step({ type: "task", task: task(), hasInputs: true });
  bench.wait(25_000);
  assert.equal(bench.begun("start").length, 0);
  bench.wait(10_000);
  assert.equal(bench.begun("start").length, 1);
});

Deno.test("endings: a claim is a receipt only if the run is known to have succeeded", () => {
  const claim: OwnRunClaim = {
    worker: A.peer_id,
    number: 1,
    state: "closed",
    isOnline: true,
  };
  const closes = (before: Task, changes: Partial<OwnRunClaim> = {}) =>
    isClosedTask(task(claimedChange(before, { ...claim, ...changes }, 0)));
  const isFetched = (before: Task) =>
    claimedChange(before, claim, 0)?.runs?.[0]?.is_fetched === true;
  assert.equal(closes(task({ runs: [run(1)] })), false);
  assert.equal(closes(task({ runs: [run(1)] }), { isOnline: false }), true);
  assert.equal(isFetched(task({ runs: [run(1, "cancelled")] })), false);
  assert.equal(isFetched(task({ runs: [run(1, "succeeded")] })), true);
});

Deno.test("endings: a downloaded task is remembered for longer if it alone says that its job has ended", () => {
  const runs = [run(1, "succeeded", { is_fetched: true })];
  const done = { runs, holders: held("nothing", A), is_acknowledged: true } as const;
  const days = [task(done), task({ ...done, job_request: "cancel" })]
    .map((one) => taskExpiryMs(one) / DAY_MS);
  assert.deepEqual(days, [7, ENDING_DAYS]);
});

Deno.test("endings: a result that is out of reach is not made again in a cancelled batch", () => {
  const done = run(1, "succeeded", { copies: [A.peer_id] });
  const first = taskIdIn(INFO.id, 1);
  const second = taskIdIn(INFO.id, 2);
  const tasks = [
    task({ request: "cancel", job_request: "cancel" }, { id: first, count: 2 }),
    task({ runs: [done] }, { id: second, count: 2 }),
  ];
  const bench = new SchedulerBench(B.peer_id, tasks, [B]);
  bench.wait(2 * INFO.grace_ms);
  const kept = bench.scheduler.get(second);
  assert.deepEqual([kept && taskState(kept), bench.begun("start")], ["succeeded", []]);
});
