/** Tests how one worker meters its jobs, grants holds and pulls records. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { DAY_MS, HOUR_MS, instant } from "../../../lib/base/time.ts";
import { Accounting } from "../../../lib/mesh/ledger/accounting.ts";
import type { AccountingInput } from "../../../lib/mesh/ledger/accounting_step.ts";
import { limitsIn, sharesOf } from "../../../lib/mesh/ledger/allowance.ts";
import type { AskedHold } from "../../../lib/mesh/ledger/hold_rule.ts";
import { usageByPerson } from "../../../lib/mesh/ledger/usage.ts";
import { runIdFrom } from "../../../lib/protocol/job/run.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { createStandInSigner } from "../../suites/sim/base/stand_in_signer.ts";
import { link, peer, room } from "../peers.ts";
import { jobOf, row } from "../queued.ts";
import {
  ANY_REQUEST,
  askedHold,
  emptyLedger,
  genuine,
  member,
  MONDAY,
  OWNER,
  runRecord,
  unmarkedRecord,
} from "./records.ts";

/** Starts one incarnation of w1. */
function life(ledger = emptyLedger()) {
  const self = peer("w1");
  const accounting = new Accounting({
    roomId: room(),
    self,
    signer: createStandInSigner(self),
    ledger,
  });
  const step = (input: AccountingInput, hour: number, wallHour = hour) =>
    accounting.step(input, { now: instant(hour * HOUR_MS), wallMs: MONDAY + wallHour * HOUR_MS });
  const sent = (input: AccountingInput, hour = 0) =>
    step(input, hour).filter((effect) => effect.type === "send");
  const hold = (asked: AskedHold, hour: number) => {
    const answer = sent({ type: "hold_asked", linkId: link("c"), asked }, hour)[0]?.message;
    return answer?.type === "hold_answer" ? answer.refusal ?? "granted" : "no answer";
  };
  const hours = () =>
    ledger.records.flatMap((one) => one.kind === "limits" ? [] : one.duration_ms / HOUR_MS);
  return { ledger, step, sent, hold, hours };
}

Deno.test("a job has one record across restarts, whatever the wall clock does", () => {
  const started = { type: "job_started", run: runRecord(0, 0) } as const;
  const first = life();
  first.step(started, 0);
  first.step({ type: "woke" }, 2, -5);
  deepEqual(first.hours(), [2]);
  const second = life(first.ledger);
  second.step(started, 10);
  second.step({ type: "job_ended", jobId: jobOf("1"), state: "failed" }, 11);
  deepEqual(second.hours(), [3]);
});

Deno.test("time in a CPU slot is not GPU time, also after a restart", () => {
  const started = { type: "job_started", run: runRecord(0, 0) } as const;
  const first = life();
  first.step(started, 0);
  first.step({ type: "job_left_gpu", jobId: jobOf("1") }, 2);
  first.step({ type: "woke" }, 5);
  const second = life(first.ledger);
  second.step(started, 10);
  second.step({ type: "job_ended", jobId: jobOf("1"), state: "done" }, 11);
  deepEqual(second.hours(), [2]);
  ok(second.ledger.records.every((record) => !("is_on_cpu" in record)));
});

Deno.test("the log gives a job's time in both kinds of slot, and claims no GPU", () => {
  const { step, hours } = life();
  step({ type: "job_started", run: runRecord(0, 0) }, 0);
  step({ type: "job_left_gpu", jobId: jobOf("1") }, 2);
  step({ type: "woke" }, 4);
  const effects = step({ type: "job_ended", jobId: jobOf("1"), state: "done" }, 5);
  const logged = effects.flatMap((effect) => effect.type === "log" ? effect.message : []);
  match(logged.join(), / ended after 5h: done$/);
  deepEqual(hours(), [2]);
});

Deno.test("a worker withdraws the unmarked names of its earlier records, in every replica", () => {
  const own = Array.from({ length: 250 }, (_, at) => unmarkedRecord(-1 - at));
  const others = [runRecord(-0.5, 1), unmarkedRecord(-0.5, { worker: peer("w2") })];
  const replica = emptyLedger();
  const { ledger, step, hours } = life();
  for (const one of [ledger, replica]) one.merge([...own, ...others].map(genuine), MONDAY);
  for (const hour of [0, 0.001]) step({ type: "woke" }, hour);
  for (const [day] of ledger.digests) replica.merge(ledger.signedOn(day), MONDAY);
  const names = replica.records.flatMap((one) => one.kind === "run" ? one.run_name : []);
  deepEqual(names.filter((name) => name !== "unnamed").sort(), ["patient.mp4", "run"]);
  deepEqual(hours(), Array(252).fill(1));
});

Deno.test("a job that ran through an upgrade does not spread its earlier name", () => {
  const { ledger, sent } = life();
  ledger.merge([genuine(unmarkedRecord(0, { state: "running" }))], MONDAY);
  sent({ type: "link_opened", linkId: link("w2") });
  const news = sent({ type: "job_started", run: unmarkedRecord(0) }, 1);
  match(JSON.stringify(news), /unnamed/);
  equal(JSON.stringify(news).includes("patient"), false);
});

const BATCH = jobIdSchema.parse("job-aaaaaaaaaaaa");

function startOfTask(number: number, run = 1): Extract<AccountingInput, { type: "job_started" }> {
  const job_id = runIdFrom(taskIdIn(BATCH, number), "b".repeat(200), run);
  return { type: "job_started", run: runRecord(0, 0, { job_id }) };
}

Deno.test("a batch of 10,000 videos takes few records, and every total is right", () => {
  const { ledger, step } = life();
  const training = runRecord(-48, 5, { person: "ben" });
  ledger.merge([genuine(training)], MONDAY);
  // Two GPUs each alternate between a run of 56.25 seconds and an equal pause.
  for (let pair = 0; pair < 5_000; pair++) {
    const starts = [startOfTask(2 * pair + 1), startOfTask(2 * pair + 2)];
    for (const start of starts) step(start, pair / 32);
    for (const { run } of starts) {
      const state = pair === 4_000 ? "failed" : "done";
      step({ type: "job_ended", jobId: run.job_id, state }, pair / 32 + 1 / 64);
    }
  }
  ok(ledger.size < 300, `${ledger.size} records`);
  const endMs = MONDAY + 7 * DAY_MS;
  const hours = 10_000 / 64;
  deepEqual(usageByPerson(ledger.records, [0], endMs), [
    { person: "ann", gpuMs: [hours * HOUR_MS], heldMs: 0, jobs: 10_000 },
    { person: "ben", gpuMs: [5 * HOUR_MS], heldMs: 0, jobs: 1 },
  ]);
  const succeeded = ledger.records.map((one) =>
    one.kind === "run" ? one.batch?.succeeded ?? Number(one.state === "done") : 0
  );
  equal(succeeded.reduce((sum, count) => sum + count), 1 + 9_998);
  const lastStartMs = sharesOf(ledger.records, endMs).people[0]?.last_start_ms ?? 0;
  ok(Math.abs(lastStartMs - (MONDAY + 4_999 / 32 * HOUR_MS)) <= HOUR_MS);
});

Deno.test("a batch's record survives a restart, and counts a task that runs again once", () => {
  const first = life();
  const one = startOfTask(101);
  const two = startOfTask(102);
  const again = startOfTask(102, 2);
  first.step(one, 0);
  first.step({ type: "job_ended", jobId: one.run.job_id, state: "done" }, 1);
  first.step(two, 1);
  first.step({ type: "stopping" }, 2);
  const { ledger, step, hours } = life(first.ledger);
  step(two, 2);
  step({ type: "job_ended", jobId: two.run.job_id, state: "lost" }, 3);
  step(again, 3);
  step({ type: "job_ended", jobId: again.run.job_id, state: "done" }, 4);
  deepEqual(hours(), [4]);
  equal(usageByPerson(ledger.records, [0], MONDAY)[0]?.jobs, 2);
});

Deno.test("only its holder changes a hold, within the allowance, and unused hours are refunded", () => {
  const { hold, hours } = life();
  equal(hold(askedHold("ann", 10), 0), "granted");
  match(hold(askedHold("ben", 1), 1), /^ann holds it for another 9h/);
  match(hold(askedHold("ben", 0), 1), /^ann holds it/);
  match(hold(askedHold("ann", 23), 2), /has only 22h left/);
  equal(hold(askedHold("ann", 22), 2), "granted");
  equal(hold(askedHold("ann", 0), 3), "granted");
  equal(hold(askedHold("ann", 21), 4), "granted");
  deepEqual(hours(), [3, 21]);
});

Deno.test("a hold can be ended after the clock was set back", () => {
  const { hold } = life();
  hold(askedHold("ann", 2), 5);
  hold(askedHold("ann", 0), 4);
  equal(hold(askedHold("ben", 1), 4), "granted");
});

Deno.test("only the owner forces a hold, and not forever", () => {
  const { hold, hours } = life();
  const forced = (length: number, client: AskedHold["client"]) => {
    const asked = askedHold("ben", length);
    return hold({ ...asked, client, request: { ...asked.request, is_forced: true } }, 1);
  };
  hold(askedHold("ann", 10), 0);
  match(forced(1, member("ben")), /only the room's owner/);
  match(forced(169, { client_id: peer("boss") }), /at most 7d/);
  equal(forced(100, { client_id: peer("boss") }), "granted");
  deepEqual(hours(), [1, 100]);
});

Deno.test("a hold is not extended while somebody else's job is overdue", () => {
  const { hold } = life();
  const waiting = [{
    ...row(member("ben")),
    job_id: jobOf("1"),
    is_present: true,
    is_overdue: true,
  }];
  hold(askedHold("ann", 2), 0);
  match(hold(askedHold("ann", 2, waiting), 1), /of ben has waited too long/);
  equal(hold(askedHold("ann", 0, waiting), 1), "granted");
});

Deno.test("a hold outlives a restart, and ends by itself", () => {
  const first = life();
  first.hold(askedHold("ann", 2), 0);
  const { step } = life(first.ledger);
  const told = (hour: number) =>
    step({ type: "woke" }, hour).flatMap((effect) =>
      effect.type === "hold" ? [effect.hold?.person] : []
    );
  deepEqual([told(1), told(1.5), told(2)], [["ann"], [], [undefined]]);
});

const ANN_PASS = {
  room_id: room(),
  name: "ann",
  key: OWNER.publicKey,
  made_at: 0,
  uses: null,
  expires_at: null,
  signature: "",
};

function removedFrom(key: string): AccountingInput {
  const removals = [{ room_id: room(), key, at: 1, staying: [], signature: "" }];
  return {
    type: "members_removed",
    members: { passes: [{ pass: ANN_PASS, machines: [] }], removals },
  };
}

Deno.test("a hold ends when its member is removed, also after a restart", () => {
  const first = life();
  equal(first.hold(askedHold("ann", 20), 0), "granted");
  const { step, hours } = life(first.ledger);
  step(removedFrom("another invite"), 1);
  deepEqual(hours(), [20]);
  step(removedFrom(ANN_PASS.key), 2);
  deepEqual(hours(), [2]);
});

Deno.test("an earlier release's hold, which names no computer, ends with its person", () => {
  const { step, hours, ledger } = life();
  const { worker, person, started_at_ms, written_at_ms } = runRecord(0, 1);
  const span = { worker, person, started_at_ms, written_at_ms, duration_ms: 20 * HOUR_MS };
  ledger.merge([genuine({ kind: "hold", ...span })], MONDAY + HOUR_MS);
  step(removedFrom("another invite"), 1);
  deepEqual(hours(), [20]);
  step(removedFrom(ANN_PASS.key), 2);
  deepEqual(hours(), [2]);
});

Deno.test("records are pulled from one worker at a time with a timeout, and limits are forwarded", () => {
  const { sent, ledger } = life();
  const to = (input: AccountingInput, hour = 0) => sent(input, hour).map(({ linkId }) => linkId);
  deepEqual(to({ type: "link_opened", linkId: link("a") }), ["a"]);
  deepEqual(to({ type: "link_opened", linkId: link("b") }), []);
  const unasked = { request_id: ANY_REQUEST, records: [genuine(runRecord(0, 1))] };
  to({ type: "heard", linkId: link("b"), message: { type: "ledger_page", ...unasked } });
  equal(ledger.size, 0);
  const message = { type: "ledger_news", record: genuine(limitsIn([])) } as const;
  deepEqual(to({ type: "heard", linkId: link("owner"), message }), ["a", "b"]);
  deepEqual(to({ type: "woke" }, 0.0625), ["b"]);
});

Deno.test("a run record is taken from a worker, and not from a client", () => {
  const { step, ledger } = life();
  const message = { type: "ledger_news", record: genuine(runRecord(0, 1)) } as const;
  step({ type: "heard", linkId: link("client"), message }, 1);
  equal(ledger.size, 0);
  step({ type: "link_opened", linkId: link("worker") }, 1);
  step({ type: "heard", linkId: link("worker"), message }, 1);
  equal(ledger.size, 1);
});

Deno.test("a run that a crash has left open gets its job's verdict, and no further time", () => {
  const first = life();
  first.step({ type: "job_started", run: runRecord(0, 0) }, 0);
  first.step({ type: "woke" }, 2);
  const open = first.ledger.signedOn(MONDAY / DAY_MS);
  for (const isOnOwnDisk of [true, false]) {
    const { ledger, step, sent, hours } = life();
    const states = () => ledger.records.map((one) => one.kind === "run" && one.state);
    if (isOnOwnDisk) ledger.restore(open, MONDAY);
    step({ type: "link_opened", linkId: link("w2") }, 10);
    step({ type: "job_ended", jobId: jobOf("2"), state: "done" }, 10);
    const told = [
      ...sent({ type: "job_ended", jobId: jobOf("1"), state: "lost" }, 10),
      ...open.flatMap((record) =>
        sent({ type: "heard", linkId: link("w2"), message: { type: "ledger_news", record } }, 11)
      ),
      ...sent({ type: "woke" }, 12),
    ];
    deepEqual([states(), hours()], [["lost"], [2]]);
    equal(told.filter(({ message }) => message.type === "ledger_news").length, 1);
  }
});

Deno.test("an open run without a verdict stays open, and so does another worker's", () => {
  const { ledger, step } = life();
  const unreadable = runRecord(0, 1, { state: "running", job_id: jobOf("2") });
  const foreign = runRecord(0, 1, { state: "running", worker: peer("w2") });
  ledger.merge([genuine(unreadable), genuine(foreign)], MONDAY);
  step({ type: "job_ended", jobId: foreign.job_id, state: "lost" }, 2);
  deepEqual(ledger.records, [unreadable, foreign]);
});

Deno.test("closing a batch's record from an outdated disk loses none of the runs that peers know", () => {
  const first = life();
  const one = startOfTask(101);
  const two = startOfTask(102);
  first.step(one, 0);
  const saved = first.ledger.signedOn(MONDAY / DAY_MS);
  first.step({ type: "job_ended", jobId: one.run.job_id, state: "done" }, 1);
  first.step(two, 1);
  first.step({ type: "job_ended", jobId: two.run.job_id, state: "done" }, 2);
  const { ledger, step } = life();
  const succeeded = () => ledger.records.map((run) => run.kind === "run" && run.batch?.succeeded);
  ledger.restore(saved, MONDAY);
  step({ type: "job_ended", jobId: one.run.job_id, state: "done" }, 3);
  deepEqual(succeeded(), [1]);
  ledger.merge(first.ledger.signedOn(MONDAY / DAY_MS), MONDAY);
  deepEqual(succeeded(), [2]);
});
