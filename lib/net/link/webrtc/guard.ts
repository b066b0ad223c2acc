/**
 * Keeps werift's internal failures from ending the process. An unexpected datagram or message
 * causes an unhandled rejection there. They are recognized by their stack, and all others are left
 * alone.
 */

import type { Log } from "../../../base/log.ts";

/** Matches werift's files in Deno's cache or `node_modules`, and its chunk in a bundle. */
const WERIFT_PATH =
  /[\\/]werift[\\/](?:\d+\.\d+\.\d+[^\\/]*[\\/])?lib[\\/]|[\\/]werift_library-\w+\.js:/;
/** Matches the runtime's own stack frames. */
const RUNTIME_PATH = /\b(?:node|ext):/;

/** Active until it is disposed of. */
export interface StrayFailureGuard extends Disposable {
  /** The number of failures absorbed. */
  readonly count: number;
}

/** Whether `failure` was thrown by werift's own code, not by ours that it called. */
export function isFromWerift(failure: unknown): boolean {
  if (!(failure instanceof Error) || failure.stack === undefined) return false;
  const thrower = failure.stack.split("\n")
    .find((line) => /^\s+at .*:\d+:\d+/.test(line) && !RUNTIME_PATH.test(line));
  return thrower !== undefined && WERIFT_PATH.test(thrower);
}

/** Logs, counts and absorbs werift's unhandled failures. An affected link goes silent or closes. */
export function guardAgainstStrayFailures(log: Log): StrayFailureGuard {
  let count = 0;
  const absorb = (event: Event, failure: unknown) => {
    if (!isFromWerift(failure)) return;
    event.preventDefault();
    count++;
    log.write("warning", "Internal error in werift; the affected connection may close", {
      failure: failure instanceof Error ? failure.stack : undefined,
      count,
    });
  };
  const onRejection = (event: PromiseRejectionEvent) => absorb(event, event.reason);
  const onError = (event: ErrorEvent) => absorb(event, event.error);
  globalThis.addEventListener("unhandledrejection", onRejection);
  globalThis.addEventListener("error", onError);
  return {
    get count() {
      return count;
    },
    [Symbol.dispose]() {
      globalThis.removeEventListener("unhandledrejection", onRejection);
      globalThis.removeEventListener("error", onError);
    },
  };
}
