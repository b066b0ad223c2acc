/** Builds a slot's "busy" refusals and its verdict events. */

import { formatDuration, type Instant, msBetween } from "../../../base/time.ts";
import { kindTraits } from "../../../protocol/job/job_kind.ts";
import type { JobEvent } from "../../../protocol/link/job_message.ts";
import { runnerJobOf } from "../../../sleap/runner/registry.ts";
import { expectedEnd } from "../output/pace.ts";
import type { Refused } from "./refusal.ts";
import type { Verdict } from "./slot_input.ts";
import type { Leased, Running } from "./slot_state.ts";

/** Returns why the slot is busy, and when to retry. */
export function busyHint(state: Leased | Running, now: Instant): Omit<Refused, "code"> {
  if (state.name === "leased") {
    const retryAfterMs = Math.max(0, msBetween(now, state.until));
    return { reason: "The worker is reserved for another job", retryAfterMs };
  }
  const { pace, startedAt, predictedBy, spec } = state;
  const epochsMax = soleEpochsMax(state);
  const sentence = `The worker has been running another job for ${
    formatDuration(Math.max(0, msBetween(startedAt, now)))
  }`;
  if (predictedBy !== undefined) {
    return { reason: sentence, retryAfterMs: Math.max(0, Math.round(msBetween(now, predictedBy))) };
  }
  if (pace === undefined) {
    return {
      reason: kindTraits(spec.kind).trains ? `${sentence}, before its first epoch` : sentence,
    };
  }
  if (epochsMax === undefined) return { reason: `${sentence}, epoch ${pace.epochs}` };
  const reason = `${sentence}, epoch ${pace.epochs} of ${epochsMax}`;
  const freeAt = expectedEnd(pace, epochsMax);
  return freeAt === undefined
    ? { reason }
    : { reason, retryAfterMs: Math.max(0, Math.round(msBetween(now, freeAt))) };
}

/** Returns the epoch limit of a single-model job. One model's pace does not predict the next's. */
export function soleEpochsMax({ epochsMax, spec }: Running): number | undefined {
  return runnerJobOf(spec).logs.length === 1 ? epochsMax : undefined;
}

type Ending = Extract<JobEvent, { duration_ms: number }>;
type Unstamped<Event> = Event extends Ending
  ? Omit<Event, "job_id" | "attempt" | "sequence" | "duration_ms">
  : never;

/** Converts a verdict to an event, without the fields that the slot adds. */
export function verdictFields(verdict: Verdict, version?: string): Unstamped<Ending> {
  switch (verdict.type) {
    case "done": {
      const { results, isStoppedEarly: stopped_early, device } = verdict;
      return {
        type: "job_done",
        results,
        stopped_early,
        ...(version && { trainer_version: version }),
        ...(device && { device }),
        ...(verdict.exportRevision && { export_revision: verdict.exportRevision }),
        ...(verdict.outcomes && { stage_outcomes: verdict.outcomes }),
      } as const;
    }
    case "cancelled": {
      const { reason } = verdict;
      return { type: "job_cancelled", ...(reason === undefined ? {} : { reason }) } as const;
    }
    case "lost": {
      const { reason, suspect } = verdict;
      return { type: "job_lost", reason, ...(suspect && { suspect }) } as const;
    }
    case "failed": {
      const { exitCode: exit_code, reason, hasNoResult, hasFrames } = verdict;
      return {
        type: "job_failed",
        exit_code,
        reason,
        ...(hasNoResult && { has_no_result: true }),
        ...(hasFrames && { has_frames: true }),
      } as const;
    }
    default:
      return verdict satisfies never;
  }
}
