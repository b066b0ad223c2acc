/** Keeps the curves of the models that a run has finished. Its worker reports only the current one. */

import { errorMessage } from "../base/error_message.ts";
import { Failure } from "../base/failure.ts";
import type { JobId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { addMs, FAR_FUTURE, FAR_PAST, type Instant, SECOND_MS } from "../base/time.ts";
import type { MonitoredRoom } from "../remote/monitor/room_monitor.ts";
import { systemClock } from "../os/clock.ts";
import type { ProgressSummary } from "../protocol/link/progress_message.ts";

/** The delay before a failed replay is retried. */
const RETRY_MS = 30 * SECOND_MS;

/** Returns the last summary of each model before model `number`, from a run's events. */
export type Replay = (runId: JobId, number: number) => Promise<ProgressSummary[]>;

interface Run {
  latest: ProgressSummary;
  earlier: readonly ProgressSummary[];
  /** When to replay its events. */
  replayAt: Instant;
}

/**
 * Remembers each model's last summary while the dashboard is open. The events of this person's runs
 * are also replayed, for the models that finished before it was opened.
 */
export class EarlierModels {
  readonly #replay: Replay;
  readonly #log: Log;
  #runs = new Map<JobId, Run>();

  constructor(replay: Replay, log: Log) {
    this.#replay = replay;
    this.#log = log;
  }

  /** Takes the next snapshot, and returns the earlier models of each run in it. */
  update(
    { workers }: MonitoredRoom,
    isOurs: (runId: JobId) => boolean,
  ): Map<JobId, readonly ProgressSummary[]> {
    const runs = new Map<JobId, Run>();
    for (const { progress } of workers.values()) {
      for (const [runId, latest] of progress) {
        const run = this.#runs.get(runId) ?? { latest, earlier: [], replayAt: FAR_PAST };
        if (latest.model > run.latest.model) {
          run.earlier = [...run.earlier, run.latest];
          run.replayAt = FAR_PAST;
        }
        run.latest = latest;
        runs.set(runId, run);
        const isDue = latest.model > 1 && run.replayAt <= systemClock.now();
        if (isDue && isOurs(runId)) this.#complete(run, runId);
      }
    }
    this.#runs = runs;
    return new Map([...runs].map(([runId, { earlier }]) => [runId, earlier]));
  }

  async #complete(run: Run, runId: JobId): Promise<void> {
    run.replayAt = FAR_FUTURE;
    try {
      run.earlier = await this.#replay(runId, run.latest.model);
    } catch (error) {
      const level = error instanceof Failure ? "info" : "warning";
      this.#log.write(level, `Cannot read the earlier curves of ${runId}: ${errorMessage(error)}`);
      run.replayAt = addMs(systemClock.now(), RETRY_MS);
    }
  }
}
