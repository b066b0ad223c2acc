/** Tests that the scheduling cost per task does not grow with the batch's size. */

import assert from "node:assert/strict";
import type { PeerId } from "../../../lib/base/id.ts";
import { DAY_MS, instant } from "../../../lib/base/time.ts";
import type { TaskOperation } from "../../../lib/keeper/core/operation_queue.ts";
import { LAPTOP_ROLE } from "../../../lib/keeper/core/keeper_role.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import type { SchedulerEffect, SchedulerInput } from "../../../lib/keeper/core/scheduler_step.ts";
import type { KeptTask } from "../../../lib/keeper/core/task_decision.ts";
import { runChange, type Task } from "../../../lib/keeper/core/task_record.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { INFO, keeper, task } from "./tasks.ts";

/** Each decision looks up its task's dependencies once. */
class CountingScheduler extends TaskScheduler {
  decisions = 0;

  override dependenciesOf(task: Task): (KeptTask | undefined)[] {
    this.decisions++;
    return super.dependenciesOf(task);
  }
}

/** A laptop and two keepers without faults. Runs take no time. */
class CalmRoom {
  readonly workers = [keeper("a"), keeper("b")];
  readonly laptop = INFO.owner.client_id;
  readonly schedulers = new Map([
    [this.laptop, new CountingScheduler(LAPTOP_ROLE)],
    ...this.workers.map(({ peer_id }) =>
      [peer_id, new CountingScheduler({ name: "worker", self: peer_id })] as const
    ),
  ]);
  /** Saves, operations, and tasks named in messages. */
  effects = 0;
  readonly #messages: (() => void)[] = [];
  readonly #operations: (() => void)[] = [];
  #now = 0;

  step(at: PeerId, input: SchedulerInput): void {
    const now = instant(this.#now);
    const wallMs = DAY_MS + this.#now;
    for (const effect of this.schedulers.get(at)?.step(input, now, wallMs) ?? []) {
      this.effects += effect.type === "query" ? effect.ids.length : 1;
      this.#messages.push(() => this.#perform(at, effect));
    }
  }

  /** Runs until nothing is left to do, with a tick and a view after each operation. */
  settle(): void {
    do {
      this.#now += 100;
      for (const at of this.schedulers.keys()) {
        this.step(at, { type: "tick" });
        this.step(at, { type: "room", workers: this.workers });
      }
      this.#operations.shift()?.();
      while (this.#messages.length > 0) this.#messages.shift()?.();
    } while (this.#operations.length > 0);
  }

  #perform(from: PeerId, effect: SchedulerEffect): void {
    const tell = (from: PeerId, to: PeerId, { info: { id }, record }: Task) =>
      this.step(to, { type: "record_update", id, record, from });
    if (effect.type === "begin") {
      this.#operations.push(() => this.#operate(from, effect.id, effect.operation));
    }
    if (effect.type === "save" && from !== this.laptop) tell(from, this.laptop, effect.task);
    if (effect.type === "tell") tell(from, effect.worker, effect.task);
    if (effect.type !== "query") return;
    const { worker, query, ids } = effect;
    const other = this.schedulers.get(worker);
    for (const known of ids.flatMap((id) => other?.get(id) ?? [])) tell(worker, from, known);
    this.step(from, {
      type: "synced",
      worker,
      query,
      unknown: ids.filter((id) => !other?.get(id)),
    });
  }

  #operate(at: PeerId, id: number, operation: TaskOperation): void {
    const { task: taskId } = operation;
    const own = this.schedulers.get(at)?.get(taskId);
    if (operation.type === "replicate" && own !== undefined) {
      this.step(operation.to, { type: "task", task: own, hasInputs: own.hasInputs });
    }
    if (operation.type === "start") {
      const run = {
        number: operation.number,
        worker: at,
        at_ms: DAY_MS + this.#now,
        copies: [],
      };
      this.step(at, { type: "starting", id, run });
    }
    if (operation.type === "collect") {
      const end = { state: "succeeded", at_ms: operation.run.at_ms } as const;
      const record = runChange(operation.run, { end, copies: [at] });
      this.step(at, { type: "record_update", id: taskId, record });
    }
    while (this.#messages.length > 0) this.#messages.shift()?.();
    this.step(at, { type: "finished", id, outcome: "done" });
  }
}

function costPerTask(count: number): { decisions: number; effects: number } {
  const room = new CalmRoom();
  const ids = Array.from({ length: count }, (_, at) => taskIdIn(INFO.id, at + 1));
  for (const id of ids) {
    const submitted = task({}, { id, count });
    room.step(room.laptop, { type: "task", task: submitted, hasInputs: true, isNew: true });
  }
  room.settle();
  for (const id of ids) {
    const [run, ...others] = room.schedulers.get(room.laptop)?.get(id)?.record.runs ?? [];
    assert.ok(run !== undefined && run.copies.length === 2 && others.length === 0, id);
    room.step(room.laptop, {
      type: "record_update",
      id,
      record: runChange(run, { is_fetched: true }),
    });
    room.settle();
  }
  const schedulers = [...room.schedulers.values()];
  assert.ok(schedulers.every(({ isIdle }) => isIdle));
  const decisions = schedulers.reduce((sum, one) => sum + one.decisions, 0);
  return { decisions: decisions / count, effects: room.effects / count };
}

Deno.test("decisions and effects per task are the same for 100 and 1,000 tasks", () => {
  const small = costPerTask(100);
  const large = costPerTask(1_000);
  const figures = JSON.stringify({ small, large });
  assert.ok(small.decisions > 1, figures);
  assert.ok(large.decisions < 1.05 * small.decisions, figures);
  assert.ok(large.effects < 1.05 * small.effects, figures);
});
