/** Tracks background tasks, so that their owner can wait for them before it closes. */

import { errorMessage } from "../base/error_message.ts";
import type { JobId } from "../base/id.ts";
import type { Log } from "../base/log.ts";

/** One owner's background tasks. A failure is logged and does not affect the others. */
export class BackgroundTasks {
  readonly #log: Log;
  readonly #running = new Set<Promise<void>>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Starts `work` in the background. If it fails, `failureMessage` is logged with the reason. */
  begin(failureMessage: string, jobId: JobId | undefined, work: () => Promise<void>): void {
    const task = work()
      .catch((error: unknown) => this.warn(failureMessage, error, jobId))
      .finally(() => this.#running.delete(task));
    this.#running.add(task);
  }

  /** Logs a failure. */
  warn(failureMessage: string, error: unknown, jobId: JobId | undefined): void {
    const reason = errorMessage(error);
    this.#log.write("warning", `${failureMessage}: ${reason}`, jobId && { job_id: jobId });
  }

  /** Resolves when no task is running, including those started in the meantime. */
  async done(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }
}
