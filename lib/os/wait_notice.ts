/** Tells the user what a command is waiting for, once the wait has become noticeable. */

import type { Log } from "../base/log.ts";
import { formatDuration, SECOND_MS } from "../base/time.ts";

/** Lower: a busy worker's ordinary delay is reported. Higher: the command looks frozen. */
export const NOTICE_AFTER_MS = 5 * SECOND_MS;

/**
 * Logs one line unless it is disposed of in time. A wait that is at least half over by then is not
 * reported, because it ends before the user can act.
 *
 * @param subject Completes the sentence "Waiting for …".
 * @param limitMs The time after which the caller stops waiting.
 */
export function noticeWait(log: Log, subject: string, limitMs: number): Disposable {
  const leftMs = limitMs - NOTICE_AFTER_MS;
  const message = `Waiting for ${subject}, for up to ${formatDuration(Math.max(0, leftMs))} more`;
  const timer = leftMs <= NOTICE_AFTER_MS ? undefined : setTimeout(
    () => log.write("warning", message, { event: "command_waiting" }),
    NOTICE_AFTER_MS,
  );
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}
