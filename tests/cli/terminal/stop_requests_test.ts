/** Tests which signals count as a request to stop, and which as a duplicate of one. */

import { deepEqual } from "node:assert/strict";
import { type EndSignal, withoutDuplicates } from "../../../lib/cli/terminal/stop_requests.ts";

/** Plays signals and pauses in milliseconds, and returns the requests. */
function requestsAfter(steps: readonly (EndSignal | number)[]): EndSignal[] {
  const requests: EndSignal[] = [];
  const timers = new Set<{ atMs: number; tick: () => void }>();
  let nowMs = 0;
  const handle = withoutDuplicates(
    (signal) => requests.push(signal),
    (tick, delayMs) => timers.add({ atMs: nowMs + delayMs, tick }),
  );
  for (const step of steps) {
    if (typeof step === "string") handle(step);
    const endMs = nowMs + (typeof step === "number" ? step : 0);
    for (const timer of timers) {
      if (timer.atMs > endMs) continue;
      timers.delete(timer);
      nowMs = timer.atMs;
      timer.tick();
    }
    nowMs = endMs;
  }
  return requests;
}

const INT = "SIGINT";
const TERM = "SIGTERM";

for (
  const [name, steps, requests] of [
    ["a SIGTERM that a wrapper doubles is one request", [TERM, TERM, 1_000, TERM], [TERM]],
    ["a Ctrl-C that a wrapper forwards is one request", [INT, INT, 200, INT], [INT]],
    ["a Ctrl-C that a wrapper answers with SIGTERM is one request", [INT, 500, TERM], [INT]],
    ["a person's second Ctrl-C is a second request", [INT, 300, INT], [INT, INT]],
    ["a Ctrl-C after SIGTERM is a second request", [TERM, 300, INT], [TERM, INT]],
    ["a later SIGTERM is a second request", [TERM, 2_000, TERM], [TERM, TERM]],
    ["two doubled Ctrl-Cs are two requests", [INT, 50, INT, 250, INT, 50, INT], [INT, INT]],
    ["duplicates do not postpone the next request", [INT, 150, INT, 150, INT], [INT, INT]],
  ] as const
) {
  Deno.test(name, () => deepEqual(requestsAfter(steps), requests));
}
