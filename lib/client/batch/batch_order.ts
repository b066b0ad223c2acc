/**
 * Which video of a batch is sent next, and what becomes of one whose job came to nothing. Decides from
 * what is known alone: no clock, no room, no file.
 *
 * One video at a time is on its way. So a batch has one request in the room's queue however many videos
 * it has, and whoever asks for one job waits for one video of it, not for sixty; and the uplink of a
 * laptop brings the first video to its worker before it is shared with the second.
 */

import type { FailureKind } from "../../base/failure.ts";

/** How a video stands. */
export type Standing =
  /** Nobody has it yet. */
  | "waits"
  /** It looks for a worker, or is sent to one. */
  | "on_its_way"
  /** A worker predicts on it, or its results come home. */
  | "runs"
  /** Nothing more is done about it. */
  | "over";

/** What follows where a job came to nothing. */
export type RetryDecision =
  /** It is sent again, to whichever worker is free. */
  | "again"
  /** The same after a while: nobody is there now. */
  | "later"
  /** It has failed, and the others go on. */
  | "failed"
  /** It has failed, and so would all that have not begun. */
  | "ends";

/** Times that a video is sent. Higher: one that ends its worker ends more of them; lower: bad luck counts. */
export const TRIES_MAX = 3;
/** Pauses in a row in which a room had nobody. Higher: a laptop waits longer for machines that stay away. */
export const ABSENCES_MAX = 60;

/** The video to send now; `undefined` where none waits, or another one is on its way. */
export function nextVideo(standings: readonly Standing[]): number | undefined {
  if (standings.includes("on_its_way")) return undefined;
  const next = standings.indexOf("waits");
  return next < 0 ? undefined : next;
}

/** Counts a failed attempt, unless it found no worker or server: an outage is not the video's fault. */
export function triesAfter(tries: number, kind: FailureKind | undefined): number {
  return kind === "no_worker" || kind === "server_unreachable" ? tries : tries + 1;
}

/** What is known where a job came to nothing. */
export interface Attempt {
  /** How often the video was sent. */
  readonly tries: number;
  /** Pauses in a row before this, in which the room had nobody. */
  readonly absences: number;
  /** Whether a worker has begun with any video of the batch: then the room and the models are right. */
  readonly hasBegun: boolean;
  /** Whether a worker has begun with this video, and no other may take over. */
  readonly mustStay: boolean;
}

/**
 * What follows from a failure of `kind`; `undefined` is one that only this video can have. A job that was
 * lost with its machine counts as a lost worker.
 */
export function decideRetry(
  kind: FailureKind | undefined,
  { tries, absences, hasBegun, mustStay }: Attempt,
): RetryDecision {
  switch (kind) {
    case "worker_lost":
      return tries < TRIES_MAX && !mustStay ? "again" : "failed";
    case "corrupt":
      return tries < TRIES_MAX ? "again" : "failed";
    case "no_worker":
    case "server_unreachable":
      // Machines restart at night, and a laptop that wakes has no network yet.
      return hasBegun && absences < ABSENCES_MAX ? "later" : "ends";
    case "room_refused":
    case "room_full":
    case "no_place":
      return "ends";
    case "job_failed":
    case "job_cancelled":
    case "job_refused":
    case "protocol":
    case undefined:
      return "failed";
    default:
      return kind satisfies never;
  }
}
