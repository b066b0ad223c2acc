/** Reads the log of one run from one worker. */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { FAR_FUTURE, msBetween, SECOND_MS } from "../../base/time.ts";
import { ANSWER_MS } from "../../remote/core/client_timing.ts";
import type { VerdictEvent } from "../../files/core/job_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { systemClock } from "../../os/clock.ts";
import type { JobEvent } from "../../protocol/link/job_message.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { jobsOf } from "../../protocol/worker/slots.ts";

/**
 * Workers of earlier releases do not say where a running job's log ends. A replay arrives in one burst,
 * so the first pause marks its end. A trainer that prints constantly leaves only short pauses.
 */
const PAUSE_MS = SECOND_MS;
const SHORT_PAUSE_MS = 50;
const SHORT_PAUSE_AFTER_MS = 5 * SECOND_MS;

/** How far a run's log has been read. Reading can continue from here at any of its sources. */
export interface LogCursor {
  readonly runId: JobId;
  sequence: number;
  /** Where reading ends, unless the log is followed. */
  lastSequence?: number | undefined;
}

/** How a log is read. */
export interface RunLogOptions {
  readonly follow: boolean;
  readonly signal: AbortSignal;
  /** Returns whether the buffer has space for more. */
  take(line: Extract<JobEvent, { type: "job_log" }>): boolean;
}

/**
 * Why reading ended. `paused`: the end is inferred from a pause. `full`: `take` has no more space.
 */
export type RunLogEnd = VerdictEvent | { readonly type: "caught_up" | "paused" | "full" };

/**
 * Passes the lines after `cursor` to `take`, and advances it.
 *
 * @throws {Failure} If the worker refuses or is lost.
 */
export async function readRunLog(
  worker: PeerId,
  cursor: LogCursor,
  keeper: LocalKeeper,
  { follow, signal, take }: RunLogOptions,
): Promise<RunLogEnd> {
  const left = new AbortController();
  const isRunning = keeper.list.workers.flatMap(jobsOf).some((job) => job.job_id === cursor.runId);
  let end: RunLogEnd | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let answeredAt = FAR_FUTURE;
  const leave = (type: "caught_up" | "paused" | "full") => {
    end ??= { type };
    left.abort(new Error("The log is no longer read"));
  };
  const checkEnd = () => {
    clearTimeout(timer);
    if (follow) return;
    if (cursor.sequence >= (cursor.lastSequence ?? Infinity)) return leave("caught_up");
    if (cursor.lastSequence !== undefined || !isRunning) return;
    const isLate = msBetween(answeredAt, systemClock.now()) > SHORT_PAUSE_AFTER_MS;
    timer = setTimeout(() => leave("paused"), isLate ? SHORT_PAUSE_MS : PAUSE_MS);
  };
  const silent = new Failure("worker_lost", `${workerName(worker)} is not responding`);
  try {
    const answer = await keeper.sessions.withLink(
      worker,
      AbortSignal.any([signal, left.signal]),
      (link) => {
        timer = setTimeout(() => left.abort(silent), ANSWER_MS);
        return link.follow(
          { type: "job_follow", job_id: cursor.runId, after_sequence: cursor.sequence },
          (event) => {
            if (end !== undefined || "duration_ms" in event) return;
            const isNew = event.sequence > cursor.sequence;
            cursor.sequence = Math.max(cursor.sequence, event.sequence);
            const hasRoom = !isNew || event.type !== "job_log" || take(event);
            checkEnd();
            if (!hasRoom) leave("full");
          },
          ({ last_sequence }) => {
            answeredAt = systemClock.now();
            cursor.lastSequence ??= last_sequence;
            checkEnd();
          },
        );
      },
    );
    if (answer.type !== "job_refused") return end ?? answer;
    throw new Failure("no_worker", `${workerName(worker)}: ${answer.reason}`);
  } catch (error) {
    signal.throwIfAborted();
    if (end !== undefined) return end;
    throw left.signal.aborted ? silent : error;
  } finally {
    clearTimeout(timer);
  }
}
