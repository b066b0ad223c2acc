/** Tests when a command gives a worker up, and when it announces a restart. */

import { deepEqual } from "node:assert/strict";
import { Failure, UnknownRun } from "../../../lib/base/failure.ts";
import { instant } from "../../../lib/base/time.ts";
import { type FollowerInput, TaskFollower } from "../../../lib/client/follow/core/task_follower.ts";
import { LAPTOP_ROLE } from "../../../lib/keeper/core/keeper_role.ts";
import { LaptopView } from "../../../lib/keeper/core/laptop_view.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import { INFO, run, task } from "../../keeper/core/tasks.ts";
import { worker } from "../../pool/core/members.ts";

const A = { ...worker("pool-1"), is_admin: true, last_heard_ms: 0 };
const B = { ...worker("b"), is_admin: false, last_heard_ms: 0 };
const POOL = {
  ...B,
  ...worker("pool", {
    pool: "Slurm",
    pool_status: "idle",
    pool_start_at_ms: null,
    pool_reason: null,
    pool_gpus: 1,
    pool_gpu_memory_mb: null,
  }),
};
const LOST = new Failure("worker_lost", "Cannot connect");

/** What is true in each second. The link to `A` closes at second 11. */
interface Network {
  isInView?(second: number): boolean;
  isListed(second: number): boolean;
  isReachable(second: number): boolean;
  readonly hasOtherWorker?: boolean;
  /** Whether the pool of `A` is listed. It knows no run before it ends. */
  readonly isPooled?: boolean;
  /** How a new attempt fails. */
  readonly error?: Failure;
}

/** Follows a running task for 15 minutes. Returns what the user sees after second 11, and when. */
function follow(network: Network): string[] {
  const { isInView = () => true, isListed, isReachable, hasOtherWorker = false } = network;
  const scheduler = new TaskScheduler(LAPTOP_ROLE);
  const view = new LaptopView();
  const follower = new TaskFollower(
    INFO.id,
    { scheduler, view, mayRestart: () => true, canRun: () => hasOtherWorker },
    { isFetchOnly: false, reattachMs: 10_000, waitsForWorkers: false },
  );
  const seen: string[] = [];
  const running = task({ runs: [run(1, undefined, { worker: A.peer_id })] });
  scheduler.step({ type: "task", task: running, hasInputs: false }, instant(0), 0);
  for (let second = 0; second < 900; second++) {
    const at = instant(second * 1_000);
    const fail = (error: Failure) =>
      step({ type: "failed", error, isRefused: error === LOST, last: undefined, hasModel: false });
    const step = (input: FollowerInput<{ folder: string }>): void => {
      for (const effect of follower.step(input, { at, wallMs: 0 })) {
        if (effect.type === "missed") view.miss(effect.worker, effect.startedAt, at);
        else if (effect.type === "leave") fail(effect.reason);
        else if (effect.type !== "attach") seen.push(`${second} ${effect.type}`);
        else if (effect.source.worker === POOL.peer_id) fail(new UnknownRun("No such job"));
        else if (second > 0 && !isReachable(second)) fail(network.error ?? LOST);
        else {
          if (second > 0) seen.push(`${second} follows`);
          step({ type: "link_up" });
          step({ type: "run_started" });
        }
      }
    };
    const listed = [
      ...second === 0 || isListed(second) ? [A] : [],
      ...hasOtherWorker ? [B] : [],
      ...network.isPooled ? [POOL] : [],
    ];
    const look = { workers: listed, isServerCopy: false, startedAt: at, heard: new Set([]) };
    const workers = isInView(second) ? view.see(look, at) : void view.lose();
    scheduler.step({ type: "room", workers }, at, 0);
    if (second === 11) step({ type: "link_down" });
    step({ type: "tick" });
    if (second === 22) fail(LOST);
    step({ type: "due" });
    if (follower.state.name === "ended") return [...seen, `${second} exits`];
  }
  return seen;
}

const never = () => false;
const always = () => true;
const from = (first: number) => (second: number) => second >= first;

for (const gap of [30, 45, 75, 600]) {
  Deno.test(`follower: it follows again as soon as its own gap of ${gap} s is over`, () => {
    const isInView = (second: number) => second < 15 || second >= gap;
    deepEqual(follow({ isInView, isListed: always, isReachable: from(gap) }), [`${gap} follows`]);
  });
}

Deno.test("follower: after an outage, a worker gets the time that it needs to register", () => {
  const isInView = (second: number) => second < 15 || second >= 120;
  deepEqual(follow({ isInView, isListed: from(140), isReachable: from(140) }), ["140 follows"]);
  deepEqual(follow({ isInView, isListed: never, isReachable: never }), ["146 exits"]);
});

Deno.test("follower: a worker that is back before its job moves is tried again, and no restart is announced", () => {
  const back = { isListed: from(28), isReachable: from(28), hasOtherWorker: true };
  deepEqual(follow(back), ["28 follows"]);
});

Deno.test("follower: a worker that it has left for its pool is tried again before it is given up", () => {
  const isListed = (second: number) => second < 21 || second >= 28;
  const back = { isListed, isReachable: from(28), hasOtherWorker: true, isPooled: true };
  deepEqual(follow(back), ["28 follows"]);
});

Deno.test("follower: a restart is announced once the job has waited for its worker", () => {
  const gone = { isListed: never, isReachable: never, hasOtherWorker: true };
  deepEqual(follow(gone), ["31 lost", "31 moving"]);
});

Deno.test("follower: a worker that is gone or out of reach is given up as soon as the room has answered", () => {
  deepEqual(follow({ isListed: never, isReachable: never }), ["23 exits"]);
  deepEqual(follow({ isListed: always, isReachable: never }), ["25 exits"]);
});

Deno.test("follower: it tries a worker that the room has lost before it gives that up", () => {
  const isInView = (second: number) => second < 15 || second >= 60;
  deepEqual(follow({ isInView, isListed: never, isReachable: from(60) }), ["85 follows"]);
});

Deno.test("follower: an attempt that cannot even enter the room is repeated", () => {
  const isInView = (second: number) => second < 15 || second === 60 || second >= 90;
  const error = new Failure("server_unreachable", "Cannot connect to the signaling server");
  deepEqual(follow({ isInView, isListed: always, isReachable: from(90), error }), ["90 follows"]);
});

Deno.test("follower: a new worker is not given up because its run is known before it is listed", () => {
  const follow = (listedFrom: number): string => {
    const scheduler = new TaskScheduler(LAPTOP_ROLE);
    const follower = new TaskFollower(
      INFO.id,
      { scheduler, view: new LaptopView(), mayRestart: never, canRun: never },
      { isFetchOnly: false, reattachMs: 0, waitsForWorkers: false },
    );
    const running = task({ runs: [run(1, undefined, { worker: A.peer_id })] });
    scheduler.step({ type: "task", task: running, hasInputs: false }, instant(0), 0);
    for (let second = 0;; second++) {
      const at = instant(second * 1_000);
      scheduler.step({ type: "room", workers: second < listedFrom ? [B] : [A, B] }, at, 0);
      const effects = follower.step({ type: "due" }, { at, wallMs: 0 });
      if (effects.some(({ type }) => type === "attach")) return `${second} follows`;
      if (follower.state.name === "ended") return `${second} exits`;
    }
  };
  deepEqual([follow(2), follow(Infinity)], ["2 follows", "5 exits"]);
});

Deno.test("follower: it follows a newer run beyond a partition if the listed one is out of reach", () => {
  const scheduler = new TaskScheduler(LAPTOP_ROLE);
  const view = new LaptopView();
  const follower = new TaskFollower(
    INFO.id,
    { scheduler, view, mayRestart: always, canRun: always },
    { isFetchOnly: false, reattachMs: 10_000, waitsForWorkers: false },
  );
  const runs = [A, B].map(({ peer_id }, at) => run(at + 1, undefined, { worker: peer_id }));
  scheduler.step({ type: "task", task: task({ runs }), hasInputs: false }, instant(0), 0);
  const seen: string[] = [];
  for (let second = 0; second < 120; second++) {
    const at = instant(second * 1_000);
    const step = (input: FollowerInput<{ folder: string }>): void => {
      for (const effect of follower.step(input, { at, wallMs: 0 })) {
        if (effect.type === "missed") view.miss(effect.worker, effect.startedAt, at);
        else if (effect.type !== "attach") seen.push(effect.type);
        else if (effect.source.worker === B.peer_id) {
          seen.push(`follows run ${effect.source.run.number}`);
          step({ type: "link_up" });
        } else {
          step({ type: "failed", error: LOST, isRefused: true, last: undefined, hasModel: false });
        }
      }
    };
    const look = { workers: [A], isServerCopy: false, startedAt: at, heard: new Set([]) };
    scheduler.step({ type: "room", workers: view.see(look, at) }, at, 0);
    step({ type: "tick" });
    step({ type: "due" });
  }
  deepEqual([seen, follower.state.name], [["follows run 2"], "attached"]);
});
