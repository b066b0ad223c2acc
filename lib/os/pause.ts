/** Provides abortable sleeps. */

/** Resolves after `delayMs`, or as soon as `ended` is aborted. */
export function pause(delayMs: number, ended: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      ended.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, delayMs);
    ended.addEventListener("abort", end, { once: true });
    if (ended.aborted) end();
  });
}

/** Waits for `delayMs`. @throws The signal's own reason, if it is aborted. */
export async function delay(delayMs: number, signal: AbortSignal): Promise<void> {
  await pause(delayMs, signal);
  signal.throwIfAborted();
}
