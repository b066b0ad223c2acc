/**
 * Keeps the computer from sleeping while jobs and transfers run. The display may still turn off, and
 * closing a laptop's lid still puts it to sleep.
 */

import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { MINUTE_MS } from "../base/time.ts";
import { hasSleepingDesktop, openSleepInhibitor, type SleepInhibitor } from "./sleep_inhibitor.ts";

/**
 * How long the computer stays awake after the last hold. An idle computer may sleep as soon as it is
 * allowed to, so this bridges the gaps between a batch's tasks, and between a job and its download.
 */
export const WAKE_LINGER_MS = MINUTE_MS;

/** Calls `action` after `ms`, without keeping the process alive. Returns a function that cancels it. */
type Defer = (action: () => void, ms: number) => () => void;

/** Counts the reasons to stay awake. The system is told only of the first and after the last. */
export class WakeLock {
  readonly #inhibitor: SleepInhibitor;
  readonly #defer: Defer;
  #holds = 0;
  /** Present from the last release until sleep is allowed again. */
  #cancelRelease: (() => void) | undefined;

  constructor(inhibitor: SleepInhibitor, defer: Defer = deferInBackground) {
    this.#inhibitor = inhibitor;
    this.#defer = defer;
  }

  /** Prevents sleep until the result is disposed of, which may be done more than once. */
  hold(): Disposable {
    if (this.#holds++ === 0 && this.#cancelRelease === undefined) this.#inhibitor.set(true);
    this.#cancelRelease?.();
    this.#cancelRelease = undefined;
    const hold = new DisposableStack();
    hold.defer(() => this.#release());
    return hold;
  }

  #release(): void {
    if (--this.#holds > 0) return;
    this.#cancelRelease = this.#defer(() => {
      this.#cancelRelease = undefined;
      this.#inhibitor.set(false);
    }, WAKE_LINGER_MS);
  }
}

function deferInBackground(action: () => void, ms: number): () => void {
  const timer = setTimeout(action, ms);
  Deno.unrefTimer(timer);
  return () => clearTimeout(timer);
}

/** Returns the log entry for a refusal. systemd grants the request only to local sessions. */
export function refusalNotice(reason: string, maySleep: boolean): ["info" | "warning", string] {
  const problem = `Cannot keep this computer awake: ${reason}`;
  if (!maySleep) return ["info", problem];
  return [
    "warning",
    `${problem.replace(/\.$/, "")}. Its desktop may suspend it during a job. Start sleap-rtc ` +
    "from that desktop, or run `sudo systemctl mask sleep.target` to turn off sleep.",
  ];
}

let isEnabled = false;
let processLock: WakeLock | undefined;

/**
 * Lets {@linkcode stayAwake} take effect in this process. Call it before the process drops its
 * permissions. It never fails: if the system refuses, that is logged once.
 */
export async function enableWakeLock(log: Log): Promise<void> {
  if (isEnabled) return;
  isEnabled = true;
  let isReported = false;
  // Read now, while the process may. A refusal is usual on servers, which do not sleep.
  const maySleep = hasSleepingDesktop();
  const refused = (reason: string) => {
    if (!isReported) log.write(...refusalNotice(reason, maySleep));
    isReported = true;
  };
  try {
    const inhibitor = await openSleepInhibitor(refused);
    processLock = inhibitor && new WakeLock(inhibitor);
  } catch (error) {
    refused(errorMessage(error));
  }
}

/** Keeps the computer awake until the result is disposed of, or the process ends. */
export function stayAwake(): Disposable | undefined {
  return processLock?.hold();
}
