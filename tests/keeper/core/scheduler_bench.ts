/** Drives a scheduler by hand, and collects its effects. */

import { ok } from "node:assert/strict";
import type { PeerId } from "../../../lib/base/id.ts";
import { instant } from "../../../lib/base/time.ts";
import {
  type SchedulerEffect,
  type SchedulerInput,
  TaskScheduler,
} from "../../../lib/keeper/core/scheduler.ts";
import type { Task } from "../../../lib/keeper/core/task_record.ts";
import { START_DATE_MS } from "../../support/clocks.ts";
import { INFO, keeper } from "./tasks.ts";

const A = keeper("a");

/** A scheduler whose peers answer every query. */
export class SchedulerBench {
  readonly scheduler: TaskScheduler;
  readonly effects: SchedulerEffect[] = [];
  workers = [A];
  /** A worker that answers no query. */
  silent: PeerId | undefined;
  #now = 0;

  constructor(self: PeerId | undefined, tasks: readonly Task[], workers = [A]) {
    this.scheduler = new TaskScheduler(self);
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
    const effects = this.scheduler.step(input, instant(this.#now), START_DATE_MS + this.#now);
    for (const effect of effects) {
      this.effects.push(effect);
      if (effect.type === "query" && effect.worker !== this.silent) {
        this.step({ ...effect, type: "synced", unknown: [] });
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
