/** Keeps a command running for each open task of each laptop, as a person who tries again would. */

import { localState } from "../../../../lib/client/local/core/local_state.ts";
import type { JobId } from "../../../../lib/base/id.ts";
import { MINUTE_MS } from "../../../../lib/base/time.ts";
import { isClosedTask, type Task, taskState } from "../../../../lib/keeper/core/task_record.ts";
import type { TaskInfo } from "../../../../lib/protocol/job/task.ts";
import type { SimTime } from "../base/timeline.ts";
import { Violation } from "../referee/violation.ts";
import { report } from "./plan_violation.ts";
import { SimCommand } from "./sim_command.ts";
import type { SimHost } from "./sim_host.ts";
import type { SimKeeper, Stage } from "./sim_keeper.ts";

/** The time that a room needs to exchange its records after the last fault. */
const SETTLE_MS = MINUTE_MS;

/** Asks the laptop's files, as a restarted watch does. */
function isOwed(task: Task, { staged, saved }: SimHost): boolean {
  const { id } = task.info;
  const predictions = saved.has(id) ? "own" : "absent";
  const files = { task, record: undefined, isStaged: staged.has(id), isUnassessed: false };
  return localState({ ...files, predictions }).isOwed;
}

export class SimCommands {
  readonly #stage: Stage;
  readonly #commands = new Map<JobId, SimCommand>();
  /** From when on an exit must agree with the record. `SimCommand` judges earlier ones. */
  #calmAt: SimTime = Infinity;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Notes that the last fault is over. */
  calm(): void {
    this.#calmAt = this.#stage.room.now + SETTLE_MS;
  }

  /** Runs once per second for each laptop. */
  tick(host: SimHost, keeper: SimKeeper, isWanted: (id: JobId) => boolean): void {
    const { scheduler } = keeper;
    for (const task of [...scheduler.tasks]) {
      const { info } = task;
      if (!isWanted(info.id) || !keeper.mayDownload(task) || info.model !== undefined) continue;
      let command = this.#commands.get(info.id);
      if (command?.keeper === keeper && command.outcome !== undefined) this.#check(command, task);
      if (command?.keeper !== keeper || command.outcome !== undefined) {
        this.#commands.delete(info.id);
        // A person also follows a failed task, to see its error.
        const isFailure = taskState(task) === "failed" && !isClosedTask(task);
        if (!(isOwed(task, host) || isFailure) || !this.#stage.room.oneIn(5)) continue;
        command = new SimCommand(info, host, keeper, this.#stage);
        this.#commands.set(info.id, command);
      }
      command.tick();
    }
  }

  /** Describes the first command that has not exited yet, if any. */
  running(): string | undefined {
    for (const [id, command] of this.#commands) {
      const task = command.keeper.scheduler.get(id);
      const isAlive = [...this.#stage.keepers.values()].includes(command.keeper);
      if (!isAlive || task === undefined || command.outcome !== undefined) continue;
      if (!this.#isExcused(task.info)) return report(8, task, "is followed for ever");
    }
    return undefined;
  }

  #check({ endedAt, hasAgreed, outcome }: SimCommand, task: Task): void {
    if (endedAt < this.#calmAt || hasAgreed || this.#isExcused(task.info)) return;
    const what = `is ${taskState(task)}, but its command says: ${outcome?.error ?? "downloaded"}`;
    throw new Violation(report(8, task, what));
  }

  /** Whether a permanent loss has taken the task's only inputs or result. */
  #isExcused(info: TaskInfo): boolean {
    const { referee } = this.#stage;
    return referee.isStranded(referee.of(info)) || referee.isSpent(referee.of(info));
  }
}
