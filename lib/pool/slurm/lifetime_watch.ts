/** Publishes a worker's remaining time, and drains the worker when it is idle or out of time. */

import type { Log } from "../../base/log.ts";
import { type Clock, formatDuration, msBetween, SECOND_MS } from "../../base/time.ts";
import { PROCESS_START } from "../../os/clock.ts";
import { pause } from "../../os/pause.ts";
import { declaredProperties } from "../../protocol/worker/property.ts";
import { timeLeftProperties } from "../../protocol/worker/time_left.ts";
import { checkRetirement, type Lifetime } from "../core/lifetime.ts";
import type { ManagedWorker, WorkerManager } from "./worker_manager.ts";

export interface LifetimeWatchOptions extends Lifetime {
  /** Must count from the start of the process. */
  readonly clock: Clock;
  readonly log: Log;
}

/** The manager of an ordinary worker. Without limits it does nothing. */
export class LifetimeWatch implements WorkerManager {
  readonly #options: LifetimeWatchOptions;

  constructor(options: LifetimeWatchOptions) {
    this.#options = options;
  }

  get #ageMs(): number {
    return msBetween(PROCESS_START, this.#options.clock.now());
  }

  get properties(): WorkerManager["properties"] {
    const { startedBy, timeLimitMs } = this.#options;
    return declaredProperties({
      ...(timeLimitMs < Infinity && timeLeftProperties(timeLimitMs, this.#ageMs)),
      ...(startedBy !== undefined && { started_by: startedBy }),
    });
  }

  async run(worker: ManagedWorker, ended: AbortSignal): Promise<void> {
    const { idleTimeoutMs, log, timeLimitMs } = this.#options;
    if (timeLimitMs < Infinity) {
      const left = formatDuration(Math.max(0, timeLimitMs - this.#ageMs));
      log.write("info", `The worker has ${left} left`, { event: "time_left" });
    } else if (idleTimeoutMs === Infinity) return;
    for (let published = ""; !ended.aborted; await pause(SECOND_MS, ended)) {
      const current = JSON.stringify(this.properties);
      if (current !== published) worker.describe();
      published = current;
      const retirement = checkRetirement(this.#options, {
        ageMs: this.#ageMs,
        idleMs: worker.idleMs(),
      });
      if (retirement === undefined) continue;
      log.write("info", retirement.notice, { event: "retiring" });
      return worker.drain(retirement.notice, retirement.drainMs);
    }
  }
}
