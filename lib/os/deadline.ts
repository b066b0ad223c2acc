/** Ends waits at a timeout or an abort. A timeout on a promise does not cancel its work. */

/** Calls `react` when `signal` is aborted, or now if it already is. Disposal stops listening. */
export function onAbort(signal: AbortSignal, react: () => void): Disposable {
  signal.addEventListener("abort", react, { once: true });
  if (signal.aborted) react();
  return { [Symbol.dispose]: () => signal.removeEventListener("abort", react) };
}

/** Like {@linkcode onAbort}, but also calls `end` after `limitMs`, and then sets `isLate`. */
export function onDeadline(
  limitMs: number,
  signal: AbortSignal,
  end: () => void,
): Disposable & { readonly isLate: boolean } {
  const deadline = Object.assign(new DisposableStack(), { isLate: false });
  const timer = setTimeout(() => {
    deadline.isLate = true;
    end();
  }, limitMs);
  deadline.defer(() => clearTimeout(timer));
  deadline.use(onAbort(signal, end));
  return deadline;
}

/**
 * Returns the result of `work`, unless the time runs out or `ended` is aborted first. A later
 * result is ignored.
 *
 * @throws {Error} With `message` after `limitMs`, or the reason of `ended`.
 */
export async function within<T>(
  work: Promise<T>,
  limitMs: number,
  message: string,
  ended?: AbortSignal,
): Promise<T> {
  const timeout = Promise.withResolvers<never>();
  const timer = setTimeout(() => timeout.reject(new Error(message)), limitMs);
  const end = () => timeout.reject(ended?.reason);
  ended?.addEventListener("abort", end, { once: true });
  if (ended?.aborted) end();
  try {
    return await Promise.race([work, timeout.promise]);
  } finally {
    clearTimeout(timer);
    ended?.removeEventListener("abort", end);
  }
}

/** Returns the result of `work`, or `fallback` if it takes longer than `limitMs`. */
export async function withinOr<T>(work: Promise<T>, limitMs: number, fallback: T): Promise<T> {
  const timeout = Promise.withResolvers<T>();
  const timer = setTimeout(() => timeout.resolve(fallback), limitMs);
  try {
    return await Promise.race([work, timeout.promise]);
  } finally {
    clearTimeout(timer);
  }
}
