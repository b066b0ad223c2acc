/** Tests how a command that follows one task ends, for each state of its record and its room. */

import assert from "node:assert/strict";
import { blockedTask } from "../../../lib/client/follow/core/blocked_task.ts";
import {
  type FollowerEffect,
  type FollowerInput,
  type FollowRules,
  TaskFollower,
} from "../../../lib/client/follow/core/task_follower.ts";
import {
  Failure,
  type FailureKind,
  TrainerFailure,
  UnknownRun,
} from "../../../lib/base/failure.ts";
import type { Sha256 } from "../../../lib/base/id.ts";
import { DAY_MS, FAR_PAST, instant, MINUTE_MS, SECOND_MS } from "../../../lib/base/time.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import { LAPTOP_ROLE } from "../../../lib/keeper/core/keeper_role.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import { resultRuns, runKey, type Task } from "../../../lib/keeper/core/task_record.ts";
import { taskIdIn, type TaskRecord } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema, sha256Schema } from "../../../lib/protocol/name/name.ts";
import { SchedulerBench } from "../../keeper/core/scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "../../keeper/core/tasks.ts";
import { idOf, poolEntry } from "../../pool/core/members.ts";
import { includesModel } from "../../../lib/sleap/runner/registry.ts";

type Input = FollowerInput<{ folder: string }>;

const A = keeper("a");
const B = keeper("b");
/** The view of a laptop with a steady network. `follower_network_test.ts` has the real one. */
const CONFIRMING_VIEW = { reachOf: () => "unreachable" as const, returnedAt: FAR_PAST } as const;
const DONE = { runs: [run(1, "succeeded")] };
const SAVED: Input[] = [
  { type: "saved", success: { digest: sha256Schema.parse("1".repeat(64)), isStoppedEarly: false } },
  { type: "finished", result: { folder: "results" }, hasModel: false },
];

function refusal(error: Failure): Input[] {
  return [{ type: "failed", error, isRefused: true, last: undefined, hasModel: false }];
}
const UNKNOWN = refusal(new UnknownRun("The worker does not know the job"));
const UNREACHABLE = refusal(new Failure("worker_lost", "Cannot connect"));

interface Scene {
  readonly record: Partial<TaskRecord>;
  /** A task whose results it reads. */
  readonly dependency?: Task;
  readonly online?: readonly SeenWorker[];
  /** How the first attempt ends, if it differs from the others. */
  readonly firstAnswer?: readonly Input[];
  /** How every attempt ends. */
  readonly answer?: readonly Input[];
  readonly rules?: Partial<FollowRules>;
  /** Whether another worker could run the task. */
  readonly canRun?: boolean;
  readonly mayBeWithheld?: boolean;
  readonly day?: number;
}

function schedulerWith(tasks: readonly Task[], workers: readonly SeenWorker[]): TaskScheduler {
  const scheduler = new TaskScheduler(LAPTOP_ROLE);
  scheduler.step({ type: "room", workers }, instant(0), 0);
  for (const one of tasks) {
    scheduler.step({ type: "task", task: one, hasInputs: false }, instant(0), 0);
  }
  return scheduler;
}

/** Follows a task for five minutes. Returns its exit, and the record that it leaves. */
function follow(scene: Scene) {
  const { record, dependency, online = [A], answer = SAVED, rules, canRun = false, day = 1 } =
    scene;
  const answers = [scene.firstAnswer ?? answer];
  const dependencies = dependency ? [dependency] : [];
  const followed = task(record, { after: dependencies.map(({ info }) => info.id) });
  const scheduler = schedulerWith([...dependencies, followed], online);
  const follower = new TaskFollower<{ folder: string }>(
    INFO.id,
    {
      scheduler,
      view: CONFIRMING_VIEW,
      mayRestart: () => true,
      canRun: () => canRun,
      mayBeWithheld: () => scene.mayBeWithheld ?? false,
    },
    { isFetchOnly: false, reattachMs: 0, waitsForWorkers: false, ...rules },
  );
  for (let ms = 0; ms < 5 * MINUTE_MS; ms += SECOND_MS / 2) {
    const step = (input: Input): void =>
      follower.step(input, { at: instant(ms), wallMs: day * DAY_MS + ms }).forEach(perform);
    const perform = (effect: FollowerEffect) => {
      if (effect.type === "attach") (answers.shift() ?? answer).forEach(step);
      if (effect.type !== "record") return;
      scheduler.step({ type: "record_update", id: INFO.id, record: effect.change }, instant(0), 0);
    };
    step({ type: "due" });
  }
  const { state } = follower;
  const error = state.name === "ended" ? state.outcome.error : undefined;
  const exit = error instanceof Failure ? `${error.kind}: ${error.message}` : "downloaded";
  return { exit: state.name === "ended" ? exit : "waiting", task: scheduler.get(INFO.id) };
}

const BROKEN_GPU = run(1, undefined, {
  end: { state: "lost", at_ms: 0, reason: "ECC error", suspect: "GPU-0" },
});
const FETCH = { isFetchOnly: true };
const REATTACH = { reattachMs: 10 * SECOND_MS };

const CRASHED: Input[] = [{
  type: "failed",
  error: new TrainerFailure("The trainer was killed by SIGSEGV", 139, { hasFrames: true }),
  isRefused: false,
  last: undefined,
  hasModel: false,
}];

const CASES: [string, Scene, RegExp][] = [
  [
    "a prediction that has failed with frames",
    {
      record: { runs: [run(1, "failed")] },
      firstAnswer: CRASHED,
      answer: [{ type: "finished", result: { folder: "a" }, hasModel: false, unfinished: "a/b" }],
    },
    /^job_failed: .*SIGSEGV\. The frames so far are in a\/b\. .* --resume\.$/,
  ],
  [
    "a prediction whose frames cannot be downloaded",
    { record: { runs: [run(1, "failed")] }, firstAnswer: CRASHED, answer: UNREACHABLE },
    /^job_failed: .*SIGSEGV\. The frames so far are still on the worker\. .* --resume\.$/,
  ],
  ["a finished task", { record: DONE }, /^downloaded/],
  ["a queued task", { record: { holders: held("inputs", A) } }, /^waiting/],
  ["a cancelled task", { record: { request: "cancel" } }, /^job_cancelled/],
  ["a task that cannot start", { record: { failure: "No model" } }, /^job_failed.*No model/],
  ["a task without runs left", { record: { runs: [run(3, "lost")] }, online: [] }, /^job_failed/],
  [
    "a run that is presumed lost, and may have read other results than the downloaded ones",
    {
      record: {
        runs: [run(1, undefined, { end: { state: "lost", at_ms: 0, is_presumed: true } })],
        failure: "Its workers no longer have it",
      },
      dependency: task({
        runs: [run(1, undefined, {
          end: { state: "succeeded", at_ms: 0, digest: sha256Schema.parse("2".repeat(64)) },
          is_fetched: true,
        })],
      }, { id: jobIdSchema.parse("job-bbbbbbbbbbbb") }),
    },
    /^job_failed/,
  ],
  ["a broken GPU, and no other", { record: { runs: [BROKEN_GPU] } }, /^job_failed.*No other/],
  ["a broken GPU, and another", { record: { runs: [BROKEN_GPU] }, canRun: true }, /^waiting/],
  ["a lost worker, and no other", { record: { runs: [run(1)] }, online: [] }, /^worker_lost/],
  [
    "a lost worker in a batch",
    { record: { runs: [run(1)] }, online: [], rules: { waitsForWorkers: true } },
    /^waiting/,
  ],
  ["an offline keeper", { record: { holders: held("inputs", B) }, day: 59 }, /^waiting/],
  [
    "an offline keeper, at the deadline",
    { record: { holders: held("inputs", B) }, day: 60 },
    /^job_failed.*inputs are on b, which has left/,
  ],
  [
    "a result on a worker that has left",
    { record: DONE, online: [] },
    /^worker_lost.*results are on a, which has left the room. Start that worker/,
  ],
  [
    "the same, after another computer has downloaded it",
    { record: { runs: [run(1, "succeeded", { is_fetched: true })] }, online: [] },
    /^worker_lost.*which has left the room.*you can also copy them from that computer/,
  ],
  [
    "the same, if another worker can make it again",
    { record: DONE, online: [B], canRun: true },
    /^waiting/,
  ],
  [
    "the same, if a cancellation forbids another run",
    { record: { ...DONE, request: "cancel" }, online: [B], canRun: true },
    /^worker_lost.*results are on a, which has left the room/,
  ],
  [
    "the same, if that was the last run allowed",
    { record: { runs: [run(3, "succeeded")] }, online: [B], rules: { waitsForWorkers: true } },
    /^worker_lost.*results are on a, which has left the room/,
  ],
  [
    "the download of a run whose worker has left",
    { record: { runs: [run(1)] }, online: [B], answer: UNREACHABLE, rules: FETCH },
    /^worker_lost.*are on a, which has left the room. Start that worker/,
  ],
  [
    "a worker that only this computer cannot reach",
    { record: DONE, answer: UNREACHABLE, rules: FETCH },
    /^worker_lost: Cannot connect/,
  ],
  [
    "a listed worker that misses one connection",
    { record: DONE, firstAnswer: UNREACHABLE, rules: REATTACH },
    /^downloaded/,
  ],
  [
    "the same, without retries",
    { record: DONE, firstAnswer: UNREACHABLE },
    /^worker_lost: Cannot connect/,
  ],
  [
    "a listed worker that misses every connection",
    { record: DONE, answer: UNREACHABLE, rules: REATTACH },
    /^worker_lost: Cannot connect/,
  ],
  ["the download of a queued task", { record: {}, rules: FETCH }, /^no_worker.*still queued/],
  [
    "results that were deleted after their download",
    { record: { runs: [run(1, "succeeded", { is_fetched: true })] }, answer: UNKNOWN },
    /^job_refused.*downloaded earlier/,
  ],
  [
    "downloaded results that workers keep for another invite",
    {
      record: { runs: [run(1, "succeeded", { is_fetched: true })] },
      answer: UNKNOWN,
      mayBeWithheld: true,
    },
    /^job_refused.*not available to this computer/,
  ],
  [
    "results that the workers have forgotten",
    { record: { ...DONE, holders: held("nothing", A), is_acknowledged: true }, answer: UNKNOWN },
    /^job_refused.*downloaded elsewhere, or discarded/,
  ],
  [
    "the same, if the record never listed that worker as a holder",
    { record: DONE, answer: UNKNOWN },
    /^job_refused.*downloaded elsewhere, or discarded/,
  ],
  [
    "results that a worker has denied before it went offline",
    { record: { ...DONE, holders: held("nothing", A) }, online: [B], canRun: true },
    /^worker_lost.*No worker has its results/,
  ],
  [
    "the download of results that were lost, and can be made again",
    {
      record: {
        runs: [
          run(1, "succeeded", { corrections: [{ worker: A.peer_id, version: 1, state: "lost" }] }),
        ],
      },
      answer: refusal(new Failure("job_refused", "The job's results are not on this worker")),
      rules: FETCH,
    },
    /^job_refused.*were lost. To make them again/,
  ],
];

for (const [name, scene, expected] of CASES) {
  Deno.test(`follower: ${name}`, () => assert.match(follow(scene).exit, expected));
}

Deno.test("follower: a pool that does not know an unfinished run does not end the wait", () => {
  const slurm = poolEntry();
  const runs = [run(1, undefined, { worker: idOf("slurm-1") })];
  const scene = { record: { runs }, online: [{ ...slurm, invite: null }], canRun: true };
  assert.ok(schedulerWith([], scene.online).presence.poolOf(idOf("slurm-1")));
  assert.equal(follow({ ...scene, answer: UNKNOWN }).exit, "waiting");
});

Deno.test("follower: a pool that has denied an unfinished run is asked again when the run ends", () => {
  const onSlurm = { worker: idOf("slurm-1") };
  const pool = { ...poolEntry(), invite: null };
  const scheduler = schedulerWith([task({ runs: [run(1, undefined, onSlurm)] })], [pool]);
  const follower = new TaskFollower<{ folder: string }>(
    INFO.id,
    { scheduler, view: CONFIRMING_VIEW, mayRestart: () => true, canRun: () => true },
    { isFetchOnly: false, waitsForWorkers: false, ...REATTACH },
  );
  const asked = (...inputs: Input[]) =>
    inputs.flatMap((input) => follower.step(input, { at: instant(0), wallMs: 0 }))
      .flatMap((effect) => effect.type === "attach" ? effect.source.worker : []);
  const due = { type: "due" } as const;
  assert.deepEqual(asked(due, ...UNKNOWN, due), [pool.peer_id]);
  const record = { runs: [run(1, "succeeded", onSlurm)] };
  scheduler.step({ type: "record_update", id: INFO.id, record }, instant(0), 0);
  assert.deepEqual(asked(due, ...UNKNOWN, due), [pool.peer_id]);
  assert.equal(follower.state.name, "ended");
});

Deno.test("follower: it waits for the run that replaces the result of a wiped worker", () => {
  const done = task({ ...DONE, holders: held("record", A) });
  const bench = new SchedulerBench(undefined, [done], [A]);
  const follower = new TaskFollower<{ folder: string }>(
    INFO.id,
    {
      scheduler: bench.scheduler,
      view: CONFIRMING_VIEW,
      mayRestart: () => true,
      canRun: () => true,
    },
    { isFetchOnly: false, waitsForWorkers: false, ...REATTACH },
  );
  const asked = (ms: number, ...inputs: Input[]) =>
    inputs.flatMap((input) => follower.step(input, { at: instant(ms), wallMs: ms }))
      .flatMap((effect) => effect.type === "attach" ? effect.source.run.number : []);
  const due = { type: "due" } as const;
  // The refusal can arrive before the worker has answered the keeper's query.
  assert.deepEqual(asked(0, due, ...UNKNOWN, due), [1]);
  bench.wiped = [A.peer_id];
  bench.step({ type: "relinked", worker: A.peer_id });
  assert.deepEqual(asked(MINUTE_MS, due), []);
  bench.step({ type: "record_update", id: INFO.id, record: { runs: [run(2)] } });
  assert.deepEqual(asked(MINUTE_MS, due), [2]);
});

Deno.test("follower: a download replaces a loss that was presumed meanwhile", () => {
  const presumed = run(3, undefined, { end: { state: "lost", at_ms: 0, is_presumed: true } });
  const { task: after } = follow({ record: { runs: [presumed] } });
  assert.ok(after);
  assert.equal(resultRuns(after.record)[0]?.is_fetched, true);
});

Deno.test("follower: after a second loss of one worker, the room again has time to notice it", () => {
  const scheduler = schedulerWith([task({ runs: [run(1)] })], [A]);
  const follower = new TaskFollower<{ folder: string }>(
    INFO.id,
    { scheduler, view: CONFIRMING_VIEW, mayRestart: () => true, canRun: () => true },
    { isFetchOnly: false, waitsForWorkers: false, ...REATTACH },
  );
  const stateAfter = (seconds: number, ...inputs: Input[]) => {
    const ms = seconds * SECOND_MS;
    for (const input of inputs) follower.step(input, { at: instant(ms), wallMs: ms });
    return follower.state.name;
  };
  const due = { type: "due" } as const;
  assert.deepEqual([
    stateAfter(0, due, ...UNREACHABLE),
    stateAfter(13, due, { type: "link_up" }),
    stateAfter(3_600, { type: "link_down" }),
    stateAfter(3_610, ...UNREACHABLE, due),
    stateAfter(3_614, due),
  ], ["waiting", "attached", "reconnecting", "waiting", "ended"]);
});

Deno.test("follower: a worker that reports a lost run gets time to be ready, however it is listed", () => {
  for (const online of [[], [{ ...A, status: "draining" } as const], [A]]) {
    const scheduler = schedulerWith([task({ runs: [run(1)] })], [A]);
    const follower = new TaskFollower(
      INFO.id,
      { scheduler, view: CONFIRMING_VIEW, mayRestart: () => true, canRun: () => false },
      { isFetchOnly: false, waitsForWorkers: false, ...REATTACH },
    );
    const step = (input: Input, ms: number) => {
      follower.step(input, { at: instant(ms), wallMs: ms });
      return follower.state.name;
    };
    const error = new Failure("job_failed", "The run was lost");
    const last = { key: runKey(run(1)), status: "lost" } as const;
    step({ type: "due" }, 0);
    const record = { runs: [run(1, "lost")] };
    scheduler.step({ type: "record_update", id: INFO.id, record }, instant(0), 0);
    scheduler.step({ type: "room", workers: online }, instant(0), 0);
    step({ type: "failed", error, isRefused: false, last, hasModel: false }, 0);
    const states = [SECOND_MS, MINUTE_MS].map((ms) => step({ type: "due" }, ms));
    assert.deepEqual(states, ["waiting", "ended"]);
  }
});

Deno.test("follower: a failed run's model is called saved only if its weights have arrived", () => {
  const error = new TrainerFailure("No checkpoint", 1);
  const exitWith = (...paths: string[]) =>
    follow({
      record: { runs: [run(1)] },
      firstAnswer: [{ type: "failed", error, isRefused: false, last: undefined, hasModel: true }],
      answer: [{ type: "finished", result: { folder: "out" }, hasModel: includesModel(paths) }],
    }).exit;
  assert.equal(exitWith("fly/training_config.yaml"), "job_failed: No checkpoint");
  assert.match(exitWith("fly/training_config.yaml", "fly/best.ckpt"), /model is saved in out\./);
  assert.match(exitWith("best_model.json"), /model is saved in out\./);
});

const ENDINGS: [FailureKind, Partial<TaskRecord>][] = [
  ["job_cancelled", { request: "cancel" }],
  ["job_failed", { failure: "The input has changed" }],
];

for (const [kind, record] of ENDINGS) {
  Deno.test(`follower: it ends with ${kind} instead of returning to a run that it saw lost`, () => {
    const scheduler = schedulerWith([task({ runs: [run(1)] })], [A]);
    const follower = new TaskFollower(
      INFO.id,
      { scheduler, view: CONFIRMING_VIEW, mayRestart: () => true, canRun: () => true },
      { isFetchOnly: false, reattachMs: 0, waitsForWorkers: false },
    );
    const update = (record: Partial<TaskRecord>) =>
      scheduler.step({ type: "record_update", id: INFO.id, record }, instant(0), 0);
    const step = (input: Input, ms: number) =>
      follower.step(input, { at: instant(ms), wallMs: ms }).map((effect) => {
        if (effect.type === "record") update(effect.change);
        return effect.type;
      });
    assert.deepEqual(step({ type: "due" }, 0), ["attach"]);
    const error = new Failure("job_failed", "The run was lost");
    const last = { key: runKey(run(1)), status: "lost" } as const;
    step({ type: "failed", error, isRefused: false, last, hasModel: false }, 0);
    update(record);
    assert.deepEqual(step({ type: "due" }, MINUTE_MS), []);
    const { state } = follower;
    assert.ok(state.name === "ended" && state.outcome.error instanceof Failure);
    assert.equal(state.outcome.error.kind, kind);
  });
}

const READ = sha256Schema.parse("1".repeat(64));
const DOWNLOADED = sha256Schema.parse("2".repeat(64));

/** Follows a prediction whose model was downloaded with the digest `DOWNLOADED`. */
function dependentFollower(record: Partial<TaskRecord>) {
  const training = taskIdIn(INFO.id, 1);
  const id = taskIdIn(INFO.id, 2);
  const end = { state: "succeeded", at_ms: 0, digest: DOWNLOADED } as const;
  const model = task({ runs: [run(1, undefined, { end, is_fetched: true })] }, { id: training });
  const prediction = task(record, { id, after: [training] });
  const scheduler = schedulerWith([model, prediction], [A]);
  const follower = new TaskFollower(
    id,
    { scheduler, view: CONFIRMING_VIEW, mayRestart: () => true, canRun: () => true },
    { isFetchOnly: false, reattachMs: 0, waitsForWorkers: true },
  );
  return {
    follower,
    actor: scheduler.nextStep(scheduler.get(id) ?? prediction).actor,
    step: (type: "due" | "tick") =>
      follower.step({ type }, { at: instant(0), wallMs: 0 }).map((effect) => effect.type),
    learn: (...origins: Sha256[]) => {
      const change = { runs: [run(1, undefined, { origins })] };
      scheduler.step({ type: "record_update", id, record: change }, instant(0), 0);
    },
  };
}

Deno.test("follower: it follows a run only while that is known to read the downloaded model", () => {
  const { step, learn } = dependentFollower({ runs: [run(1)] });
  assert.deepEqual(step("due"), []);
  learn(DOWNLOADED);
  assert.deepEqual([step("due"), step("tick")], [["attach"], []]);
  learn(READ);
  assert.deepEqual(step("tick"), ["leave"]);
});

for (const [kind, record] of ENDINGS) {
  Deno.test(`follower: a late success overrides ${kind} only while its result is not outdated`, () => {
    const [current, outdated] = [DOWNLOADED, READ].map((origin) => {
      const runs = [run(1, "succeeded", { origins: [origin] })];
      const { follower, step, actor } = dependentFollower({ ...record, runs });
      step("due");
      const error = follower.state.name === "ended" && follower.state.outcome.error;
      return [error instanceof Failure ? error.kind : follower.state.name, actor];
    });
    assert.deepEqual([current, outdated], [["attached", "owner"], [kind, "nobody"]]);
  });
}

Deno.test("follower: a wait is traced to the dependency that needs an offline worker", () => {
  const shard = taskIdIn(INFO.id, 1);
  const merge = taskIdIn(INFO.id, 2);
  const waiting = task({ holders: held("inputs", A) }, { id: merge, after: [shard] });
  const blockedWith = (record: Partial<TaskRecord>) =>
    blockedTask(waiting, schedulerWith([task(record, { id: shard }), waiting], [A]))?.id;
  assert.equal(blockedWith({ holders: held("inputs", A) }), undefined);
  assert.equal(blockedWith({ holders: held("inputs", B) }), shard);
});
