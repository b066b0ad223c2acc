/** Tasks, runs and workers for the tests of `lib/keeper/core`. */

import type { JobId, PeerId } from "../../../lib/base/id.ts";
import type { RoomFacts } from "../../../lib/keeper/core/next_step.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import { deadlineMs } from "../../../lib/keeper/core/stalled_job.ts";
import { lastEventMs } from "../../../lib/keeper/core/task_expiry.ts";
import { EMPTY_RECORD, mergeRecords, type Task } from "../../../lib/keeper/core/task_record.ts";
import {
  type Holder,
  parentJobId,
  type Run,
  type RunOutcome,
  type TaskInfo,
  type TaskRecord,
} from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import type { Properties } from "../../../lib/protocol/worker/worker.ts";
import { idOf, worker } from "../../pool/core/members.ts";

/** A task that may run three times. */
export const INFO: TaskInfo = {
  id: jobIdSchema.parse("job-aaaaaaaaaaaa"),
  name: "flies.mp4",
  count: 1,
  submitted_at_ms: 0,
  runs_max: 3,
  needs: { runner: "demo", min_gpu_memory_mb: 0, worker: null },
  owner: { client_id: idOf("laptop", "b") },
  kind: "track",
  run_name: "flies",
  grace_ms: 30_000,
  after: [],
};

/** Returns a task with that history. */
export function task(record: Partial<TaskRecord> = {}, info: Partial<TaskInfo> = {}): Task {
  return { info: { ...INFO, ...info }, record: mergeRecords(EMPTY_RECORD, record) };
}

/** Returns a run on the worker `a`. */
export function run(number: number, state?: RunOutcome["state"], rest: Partial<Run> = {}): Run {
  const end = state && { end: { state, at_ms: 0 } };
  return { number, worker: idOf("a"), at_ms: 0, copies: [], ...end, ...rest };
}

/** Returns a worker that keeps tasks, on a machine of its own and with the room's key. */
export function keeper(
  name: string,
  properties: Properties = {},
  rest: Partial<SeenWorker> = {},
): SeenWorker {
  const all = { machine: name, ...properties };
  return { ...worker(name, all), invite: null, ...rest };
}

/** Returns a room with these workers online, as a computer without inputs sees it. */
export function roomFacts(online: readonly PeerId[], tasks: readonly Task[]): RoomFacts {
  const taskOf = (id: JobId) => tasks.find(({ info }) => info.id === id);
  const activeAtMs = ({ info }: Task) =>
    Math.max(
      ...tasks.filter((one) => parentJobId(one.info.id) === parentJobId(info.id)).map(lastEventMs),
    );
  return {
    isOnline: (worker) => online.includes(worker),
    poolOf: () => undefined,
    taskOf,
    deadlineMs: (one) => deadlineMs(one, one.info.after.map(taskOf), activeAtMs(one)),
    canResubmit: () => false,
  };
}

/** Returns the entries of workers that have the same of a task, in the order of their rank. */
export function held(has: Holder["has"], ...workers: SeenWorker[]): Holder[] {
  return workers.map(({ peer_id: worker }, rank) => ({ worker, has, rank, version: 1 }));
}
