/** Ends waits at a timeout or an abort. A timeout on a promise does not cancel its work. */

/** Calls `react` when `signal` is aborted, or now if it already is. Disposal stops listening. */
export function onAbort(signal: AbortSignal, react: () => void): Disposable {
  signal.addEventListener("abort", react, { once: true });
  if (signal.aborted) react();
  return { [Symbol.dispose]: () => signal.removeEventListener("abort", react) };
}

/** Calls `react` after `delayMs`, unless the result is disposed of first. */
export function onTimeout(delayMs: number, react: () => void): Disposable {
  const timer = setTimeout(react, delayMs);
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}

/** Like {@linkcode onAbort}, but also calls `end` after `limitMs`, and then sets `isLate`. */
export function onDeadline(
  limitMs: number,
  signal: AbortSignal,
  end: () => void,
): Disposable & { readonly isLate: boolean } {
  const deadline = Object.assign(new DisposableStack(), { isLate: false });
  deadline.use(onTimeout(limitMs, () => {
    deadline.isLate = true;
    end();
  }));
  deadline.use(onAbort(signal, end));
  return deadline;
}

/**
 * Returns the result of `work`, unless the time runs out or `ended` is aborted first. A later
 * result is ignored.
 *
 * @param late The message of the error after `limitMs`, or a function that then returns the error.
 * @throws {Error} That error, or the reason of `ended`.
 */
export async function within<T>(
  work: Promise<T>,
  limitMs: number,
  late: string | (() => Error),
  ended?: AbortSignal,
): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  using _timer = onTimeout(
    limitMs,
    () => reject(typeof late === "string" ? new Error(late) : late()),
  );
  using _abort = ended && onAbort(ended, () => reject(ended.reason));
  return await Promise.race([work, promise]);
}

/** Returns the result of `work`, or `fallback` if it takes longer than `limitMs`. */
export async function withinOr<T>(work: Promise<T>, limitMs: number, fallback: T): Promise<T> {
  const timeout = Promise.withResolvers<T>();
  using _timer = onTimeout(limitMs, () => timeout.resolve(fallback));
  return await Promise.race([work, timeout.promise]);
}

/** Returns the result of `work`. @throws The signal's reason, if it is aborted first. */
export async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  using _abort = onAbort(signal, () => reject(signal.reason));
  return await Promise.race([work, promise]);
}
