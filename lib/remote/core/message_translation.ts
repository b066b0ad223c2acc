/** Converts a worker's messages into progress events and errors. */

import { Failure, LostRun, StopRefusal, TrainerFailure, UnknownRun } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { JobEvent } from "../../protocol/link/job_message.ts";
import type { UnknownRequest } from "../../protocol/link/unknown_request.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { JobProgressEvent } from "./client_effect.ts";
import type { JobRefusedAnswer } from "./job_requests.ts";

/** Converts a job event to a progress event, or to a failure if the job ended without results. */
export function toProgressEvent(event: JobEvent): JobProgressEvent | Failure {
  switch (event.type) {
    case "job_accepted":
      return {
        type: "started",
        jobId: event.job_id,
        epochsMax: event.epochs_max ?? undefined,
        ...(event.resumed && { resumed: { run: event.attempt, ...event.resumed } }),
      };
    case "job_metric":
      return { type: "epoch", epoch: event.epoch };
    case "job_log": {
      const { stream, text, by_worker, stage } = event;
      return {
        type: "output",
        stream,
        text,
        ...(stage && { stage }),
        ...(by_worker === true && { isOfWorker: true }),
      };
    }
    case "job_done":
      return { type: "trained", durationMs: event.duration_ms };
    case "job_failed":
      return new TrainerFailure(event.reason, event.exit_code, {
        hasNoResult: event.has_no_result,
        hasFrames: event.has_frames,
      });
    case "job_cancelled": {
      const left = event.reason === undefined ? "" : `; ${event.reason}`;
      const message = `The job was cancelled with \`sleap-rtc cancel\`${left}`;
      return new Failure("job_cancelled", message);
    }
    case "job_lost":
      return new LostRun(`${event.job_id} was lost: ${event.reason}`, event.suspect);
    default:
      return event satisfies never;
  }
}

/**
 * Converts the refusal to follow, cancel or stop a job into a failure. `over` in reply to
 * `job_follow` means that the worker ran the job but stopped before it could record the outcome.
 */
export function followRefusalFailure(
  { code, job_id, reason }: JobRefusedAnswer,
  request: "job_follow" | "job_cancel" | "job_stop",
): Failure {
  if (code === "unknown_job") return new UnknownRun(`${job_id}: ${reason}`);
  if (request === "job_stop" && code === "busy") return new StopRefusal(`${job_id}: ${reason}`);
  const isLost = request === "job_follow" && code === "over";
  if (!isLost) return new Failure("job_refused", `${job_id}: ${reason}`);
  return new LostRun(`${job_id} was lost: its worker stopped before the job finished`);
}

/** Returns the failure for a request that the worker is too old to support. */
export function unsupportedRequestFailure(worker: PeerId, { asked }: UnknownRequest): Failure {
  const name = workerName(worker);
  return new Failure(
    "protocol",
    `${name} runs an older version that does not support ${asked}; update sleap-rtc on that worker`,
  );
}

/** Returns the failure for a request that timed out. */
export function replyTimeoutFailure(what: string, limitMs: number): Failure {
  const message = `The worker did not ${what} within ${limitMs} ms`;
  return new Failure("worker_lost", message);
}
