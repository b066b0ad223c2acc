/** Waits until a service that was just started is ready, or has failed. */

import { formatDuration, MINUTE_MS, SECOND_MS } from "../base/time.ts";
import { readServiceStatus } from "./service_status.ts";

const POLL_MS = 500;
/** A wait is announced once it has lasted this long. */
const QUIET_MS = 5 * SECOND_MS;
/** A worker's first self-test compiles its trainer's bytecode, which takes minutes on a share. */
const READY_MS_MAX = 15 * MINUTE_MS;

/** A start that the service manager has accepted. */
export interface ServiceStart {
  readonly statusFile: string;
  /** The status of a process that is older than this belongs to an earlier start. */
  readonly requestedAtMs: number;
  /** How long the manager may take to launch the process. */
  readonly launchMs: number;
  isRunning(): Promise<boolean>;
  pause(ms: number): Promise<void>;
  /** Called once, if the wait is long. */
  onSlow(): void;
}

export type StartOutcome =
  | { readonly type: "ready" | "installing_trainer" }
  /** It has reported this error, or is still not ready. */
  | { readonly type: "failed"; readonly message: string }
  /** It is not running, and has reported no error. */
  | { readonly type: "gone" };

/** Polls the service's status until it shows how the start has ended. */
export async function awaitStart(start: ServiceStart): Promise<StartOutcome> {
  let hasRun = false;
  for (let waitedMs = 0; waitedMs < READY_MS_MAX; waitedMs += POLL_MS) {
    // Asked first, because a process reports its error before it exits.
    const isRunning = await start.isRunning();
    const status = await readServiceStatus(start.statusFile);
    const phase = status && status.started_at_ms >= start.requestedAtMs ? status.phase : undefined;
    if (phase?.type === "failed") return phase;
    if (!isRunning && (hasRun || waitedMs >= start.launchMs)) return { type: "gone" };
    if (phase !== undefined && phase.type !== "starting") return { type: phase.type };
    hasRun ||= isRunning;
    if (waitedMs === QUIET_MS) start.onSlow();
    await start.pause(POLL_MS);
  }
  return { type: "failed", message: `It is still starting after ${formatDuration(READY_MS_MAX)}.` };
}
