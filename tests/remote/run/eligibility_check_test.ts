/** Tests that a job that no worker will ever accept fails instead of staying queued. */

import { deepEqual, equal, match } from "node:assert/strict";
import { Failure } from "../../../lib/base/failure.ts";
import { instant } from "../../../lib/base/time.ts";
import type { JobRefusedAnswer } from "../../../lib/remote/core/job_requests.ts";
import {
  ASK_AGAIN_MS,
  EligibilityCheck,
  RefusedTurns,
  requestFault,
} from "../../../lib/remote/run/eligibility_check.ts";
import { refusalFailure, RefusedByWorkers } from "../../../lib/remote/run/refusal.ts";
import { sha256Of } from "../../../lib/files/transfer/file_digest.ts";
import { peerIdSchema } from "../../../lib/protocol/name/name.ts";
import type { WorkerView } from "../../../lib/protocol/worker/worker.ts";
import { worker } from "../../pool/core/members.ts";

Deno.test("a request that no worker could read is refused with the reason", () => {
  const spec = { kind: "train", runner: "demo", package: "a.slp", run_name: "a" };
  const fault = (paths: readonly string[]) =>
    requestFault(spec, {
      files: paths.map((path) => ({ path, bytes: 1, sha256: sha256Of("a".repeat(64)) })),
    });
  equal(fault(["a.slp", "v.mp4"]), undefined);
  match(String(fault(["v.mp4", "V.mp4"])), /files cannot be sent/);
  const many = Array.from({ length: 3_000 }, (_, index) => `${"x".repeat(200)}/`.repeat(2) + index);
  match(String(fault(many)), /too many files/);
});

Deno.test("a worker that never answers at the job's turn is given up, and a busy one is not", () => {
  const worker = peerIdSchema.parse("gpu-aaaaaaaaaaaaaaaaaaaa");
  const silent = { failure: new Failure("worker_lost", "The connection closed"), mayPass: true };
  const busy = { failure: new RefusedByWorkers("Busy", [], []), mayPass: true };
  const turns = new RefusedTurns();
  const verdicts = [silent, silent, busy, busy, busy, silent, silent, silent]
    .map((rejection, minute) => turns.isLasting(worker, rejection, instant(minute * 60_000)));
  deepEqual(verdicts, [false, false, false, false, false, false, false, true]);
  equal(turns.isLasting(worker, { ...busy, mayPass: false }, instant(0)), true);
});

function refusalOf({ peer_id }: WorkerView, answer: Partial<JobRefusedAnswer>): Failure {
  return refusalFailure(
    peer_id,
    { code: "too_large", reason: "No", ...answer } as JobRefusedAnswer,
  );
}

function member(name: string, alive = true): WorkerView {
  return { ...worker(name), alive, is_admin: false, last_heard_ms: null };
}

const NEEDS = { runner: "demo", min_gpu_memory_mb: 0, worker: null };

Deno.test("a refusal by all workers is lasting only if each one's is", async () => {
  const a = member("a");
  const b = member("b");
  const isLasting = async (answer: Partial<JobRefusedAnswer>) => {
    const check = new EligibilityCheck(() => Promise.resolve(refusalOf(b, answer)), NEEDS);
    check.refused(a, refusalOf(a, {}));
    const error = await check.needs([a, b]).catch((error) => error);
    return error.isLasting;
  };
  equal(await isLasting({}), true);
  equal(await isLasting({ is_temporary: true }), false);
});

Deno.test("a worker is asked again after a temporary refusal, and an absent one is named", async () => {
  const a = member("a");
  const b = member("b");
  const off = member("off", false);
  let now = 0;
  const check = new EligibilityCheck(() => Promise.resolve(undefined), NEEDS, {
    now: () => instant(now),
  });
  check.refused(a, refusalOf(a, { is_temporary: true }));
  deepEqual((await check.needs([a, b, off])).workers, [b.peer_id]);
  equal(check.isWorthAsking([a, b, off]), false);
  now += ASK_AGAIN_MS;
  equal(check.isWorthAsking([a, b, off]), true);
  deepEqual(await check.needs([a, b, off]), NEEDS);
  deepEqual(check.absentees([a, b, off]), [off]);
});

Deno.test("a pool is ruled out only for as long as its worker's refusal counts", async () => {
  const pool = member("pool");
  const busy = member("busy");
  const started = { ...member("started"), ...worker("started", { started_by: pool.peer_id }) };
  for (const isTemporary of [true, false]) {
    let now = 0;
    const check = new EligibilityCheck(() => Promise.resolve(undefined), NEEDS, {
      now: () => instant(now),
    });
    check.refused(started, refusalOf(started, isTemporary ? { is_temporary: true } : {}));
    deepEqual((await check.needs([pool, busy, started])).workers, [busy.peer_id]);
    // The worker that refused has left, so nobody is asked again.
    now += ASK_AGAIN_MS;
    equal(check.isWorthAsking([pool, busy]), isTemporary);
    equal((await check.needs([pool, busy])).workers?.includes(pool.peer_id), isTemporary);
    equal(check.isWorthAsking([pool, busy]), false);
  }
});
