/** Tests which inputs a worker evicts under a quota, and that an eviction only delays their tasks. */

import { deepEqual, equal } from "node:assert/strict";
import {
  awaitsResend,
  chooseEvictions,
  evictableTasks,
} from "../../../lib/keeper/core/eviction_choice.ts";
import { type Task, taskState } from "../../../lib/keeper/core/task_record.ts";
import { RESEND_MS } from "../../../lib/keeper/core/worker_policy.ts";
import { taskIdIn, taskNumber } from "../../../lib/protocol/job/task.ts";
import { LEAVING_PROPERTIES } from "../../../lib/protocol/worker/leaving.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const OFFLINE = keeper("c");
const LEAVING = keeper("d", LEAVING_PROPERTIES);
const RESENDABLE = { can_resend: true } as const;
const id = (number: number) => taskIdIn(INFO.id, number);

function evictableOnA(...tasks: Task[]): number[] {
  const finished = task({ runs: [run(1, "succeeded")] }, { id: id(20) });
  const { scheduler } = new SchedulerBench(A.peer_id, [finished], [A, B, LEAVING]);
  return evictableTasks(tasks, A.peer_id, scheduler).map(taskNumber);
}

const DEPENDENT = { ...RESENDABLE, after: [id(20)] };
const cases: [string, Task, isEvictable: boolean][] = [
  ["that its submitter has", task({}, RESENDABLE), true],
  ["that nobody else has", task(), false],
  ["that its submitter has given up", task({ is_acknowledged: true }, RESENDABLE), false],
  ["of a backup", task({ holders: held("inputs", B, A) }), true],
  ["on which a backup may rely", task({ holders: held("inputs", A, B) }), false],
  ["that an offline keeper has", task({ holders: held("inputs", OFFLINE, A) }), false],
  ["that a leaving keeper has", task({ holders: held("inputs", LEAVING, A) }), false],
  ["of its own run", task({ holders: held("inputs", B, A), runs: [run(1)] }, RESENDABLE), false],
  [
    "of an interrupted training",
    task({ runs: [run(1, "lost")] }, { ...RESENDABLE, kind: "train" }),
    false,
  ],
  ["of a task whose dependencies have finished", task({}, DEPENDENT), true],
  ["of such a task a second time", task({ was_evicted: true }, DEPENDENT), false],
  [
    "a second time, while a dependency is missing",
    task({ was_evicted: true }, { ...RESENDABLE, after: [id(21)] }),
    true,
  ],
];
for (const [which, one, isEvictable] of cases) {
  Deno.test(`a worker ${isEvictable ? "may evict" : "never evicts"} inputs ${which}`, () =>
    equal(evictableOnA(one).length, Number(isEvictable)));
}

Deno.test("inputs that another keeper has are evicted first, and then the newest", () => {
  const order = evictableOnA(
    task({ holders: held("inputs", A, B) }, { ...RESENDABLE, id: id(1) }),
    task({}, { ...RESENDABLE, id: id(2), submitted_at_ms: 5 }),
    task({}, { ...RESENDABLE, id: id(9) }),
    task({}, { ...RESENDABLE, id: id(10) }),
  );
  deepEqual(order, [1, 2, 10, 9]);
});

Deno.test("of a batch with a dependency that another worker has evicted, only the next task stays", () => {
  const tasks = [1, 2, 3].map((one) => task({ was_evicted: true }, { ...DEPENDENT, id: id(one) }));
  deepEqual(evictableOnA(...tasks), [3, 2]);
});

Deno.test("tasks that share a file are evicted together, or not at all", () => {
  const files = [{ video: 50 }, { video: 50 }, { model: 5, a: 10 }, { model: 5, b: 10 }, {}];
  const stored = new Map(files.map((one, at) => [id(at + 1), new Map(Object.entries(one))]));
  const choose = (numbers: number[], wantedBytes: number) => {
    const { ids, bytes } = chooseEvictions(numbers.map(id), stored, wantedBytes);
    return [ids.map(taskNumber), bytes];
  };
  deepEqual(choose([2, 1, 4], 1), [[2, 1], 50]);
  deepEqual(choose([5, 2, 4, 3], 10), [[4], 10]);
  deepEqual(choose([5, 2, 4, 3], 99), [[4, 3], 25]);
});

Deno.test("an evicted task waits for its submitter, which offers it again", () => {
  const worker = new SchedulerBench(A.peer_id, [task({}, RESENDABLE)]);
  worker.step({ type: "inputs_evicted", id: INFO.id });
  worker.step({ type: "inputs_lost", id: INFO.id, reason: "A late reader misses the video" });
  worker.wait(10 * RESEND_MS);
  const status = () => [
    taskState(worker.task),
    worker.scheduler.nextStep(worker.task).actor,
    awaitsResend(worker.task),
  ];
  deepEqual([status(), worker.releases], [["queued", "submitter", true], []]);
  equal(new SchedulerBench(undefined, [worker.task]).begun("replicate").length, 1);
  worker.step({ type: "task", task: worker.task, hasInputs: true });
  deepEqual(status(), ["queued", "keeper", false]);
});

Deno.test("the checkpoints of an evicted task are deleted when it is cancelled", () => {
  const worker = new SchedulerBench(A.peer_id, [task({}, RESENDABLE)]);
  worker.step({ type: "inputs_evicted", id: INFO.id });
  worker.step({ type: "record_update", id: INFO.id, record: { request: "cancel" } });
  deepEqual(worker.releases, [false]);
});
