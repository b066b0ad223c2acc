/** Drives a scheduler by hand, and collects its effects. */

import { ok } from "node:assert/strict";
import type { PeerId } from "../../../lib/base/id.ts";
import { DAY_MS, instant } from "../../../lib/base/time.ts";
import { LAPTOP_ROLE } from "../../../lib/keeper/core/keeper_role.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import type { SchedulerEffect, SchedulerInput } from "../../../lib/keeper/core/scheduler_step.ts";
import type { Task } from "../../../lib/keeper/core/task_record.ts";
import type { CopyState } from "../../../lib/protocol/job/task.ts";
import { INFO, keeper } from "./tasks.ts";

const A = keeper("a");

/** A scheduler whose peers answer every query. */
export class SchedulerBench {
  readonly scheduler: TaskScheduler;
  readonly effects: SchedulerEffect[] = [];
  workers = [A];
  /** A worker that answers no query. */
  silent: PeerId | undefined;
  /** Workers that answer that they know none of the tasks. */
  wiped: readonly PeerId[];
  /** What this worker's disk says about the files of every run. */
  disk: CopyState | undefined;
  readonly #startDateMs: number;
  #now = 0;

  /** @param day When the process starts, counted from the tasks' submission. */
  constructor(
    self: PeerId | undefined,
    tasks: readonly Task[],
    workers = [A],
    { day = 1, wiped = [], disk }: { day?: number; wiped?: readonly PeerId[]; disk?: CopyState } =
      {},
  ) {
    this.#startDateMs = INFO.submitted_at_ms + day * DAY_MS;
    this.wiped = wiped;
    this.disk = disk;
    this.scheduler = new TaskScheduler(self ? { name: "worker", self } : LAPTOP_ROLE, {
      copyState: () => this.disk,
    });
    this.workers = workers;
    for (const task of tasks) this.step({ type: "task", task, hasInputs: true });
    this.wait(0);
  }

  get task(): Task {
    const task = this.scheduler.get(INFO.id);
    ok(task);
    return task;
  }

  step(input: SchedulerInput): void {
    const effects = this.scheduler.step(input, instant(this.#now), this.#startDateMs + this.#now);
    for (const effect of effects) {
      this.effects.push(effect);
      if (effect.type === "query" && effect.worker !== this.silent) {
        const unknown = this.wiped.includes(effect.worker) ? effect.ids : [];
        this.step({ ...effect, type: "synced", unknown });
      }
    }
  }

  wait(ms: number, each = () => {}): void {
    for (const end = this.#now + ms; this.#now <= end; this.#now += 1_000) {
      this.step({ type: "room", workers: this.workers });
      this.step({ type: "tick" });
      each();
    }
  }

  begun(type: string): Extract<SchedulerEffect, { type: "begin" }>[] {
    return this.effects.flatMap((one) =>
      one.type === "begin" && one.operation.type === type ? one : []
    );
  }

  get releases(): boolean[] {
    return this.effects.flatMap((one) => one.type === "release" ? one.keepsCheckpoints : []);
  }
}
