/**
 * Turns SIGINT and SIGTERM into requests to stop. One request often arrives as two signals: wrappers
 * such as `timeout`, `npx` and `deno task` forward a signal that the whole process group also gets.
 */

/** A signal that asks a process to end. */
export type EndSignal = "SIGINT" | "SIGTERM";

/**
 * How long after a request each signal counts as a duplicate. SIGINT's time is short, because a
 * person's second Ctrl-C must count. Too short a time lets one request kill a worker's jobs.
 */
const DUPLICATE_MS: Readonly<Record<EndSignal, number>> = { SIGINT: 250, SIGTERM: 1_500 };
const TICK_MS = 50;

/**
 * Returns a signal handler that calls `onRequest` for each signal that is not a duplicate.
 *
 * Time is counted in timer ticks, not read from a clock. A signal is handled only when the event
 * loop turns, so on a busy machine a clock would make a prompt duplicate look late.
 */
export function withoutDuplicates(
  onRequest: (signal: EndSignal) => void,
  schedule: (tick: () => void, delayMs: number) => void = scheduleUnreferenced,
): (signal: EndSignal) => void {
  let latest = { ageMs: Infinity };
  return (signal) => {
    if (latest.ageMs < DUPLICATE_MS[signal]) return;
    const request = latest = { ageMs: 0 };
    const tick = () => {
      request.ageMs += TICK_MS;
      if (request.ageMs < DUPLICATE_MS.SIGTERM) schedule(tick, TICK_MS);
    };
    schedule(tick, TICK_MS);
    onRequest(signal);
  };
}

function scheduleUnreferenced(tick: () => void, delayMs: number): void {
  Deno.unrefTimer(setTimeout(tick, delayMs));
}

/** Calls `onRequest` for each request to stop. Returns a function that stops listening. */
export function onStopRequest(onRequest: (signal: EndSignal) => void): () => void {
  const handle = withoutDuplicates(onRequest);
  // On Windows, SIGTERM means logging off or shutting down.
  const listeners = (["SIGINT", "SIGTERM"] as const)
    .map((signal) => [signal, () => handle(signal)] as const);
  for (const listener of listeners) Deno.addSignalListener(...listener);
  return () => {
    for (const listener of listeners.splice(0)) Deno.removeSignalListener(...listener);
  };
}
