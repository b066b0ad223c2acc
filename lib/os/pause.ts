/** Provides abortable sleeps. */

import { onAbort, onTimeout } from "./deadline.ts";

/** Resolves after `delayMs`, or as soon as `ended` is aborted. */
export async function pause(delayMs: number, ended: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  using _timer = onTimeout(delayMs, resolve);
  using _abort = onAbort(ended, () => resolve());
  await promise;
}

/** Waits for `delayMs`. @throws The signal's own reason, if it is aborted. */
export async function delay(delayMs: number, signal: AbortSignal): Promise<void> {
  await pause(delayMs, signal);
  signal.throwIfAborted();
}
