/** Defines the timeouts and the retry interval of `ClientJob`. */

import { SECOND_MS } from "../../base/time.ts";

/** Timeout for a reply. Higher: a hung worker is detected later. Lower: slow ones are dropped. */
export const ANSWER_MS = 10 * SECOND_MS;
/**
 * Timeout for the offer of results. It is long because the worker first hashes the files of a
 * failed job, and the keepalive detects a dead worker anyway. Higher: a dropped request is detected
 * later.
 */
export const OFFER_MS = 300 * SECOND_MS;
/** Delay between a failed connection attempt and the next. */
export const ATTEMPT_EVERY_MS = SECOND_MS;
/** Timeout for the reply to `job_start` after an abort. Higher: Ctrl-C takes longer. */
export const START_ANSWER_MS = 2 * SECOND_MS;

/** Delay before asking again about a job that has not started yet. Higher: its first lines come later. */
export const EARLY_FOLLOW_MS = 100;
