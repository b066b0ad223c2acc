/** Defines the deadlines of all tests, and polls a condition until one has passed. */

import { MINUTE_MS } from "../../../../lib/base/time.ts";

const POLL_MS = 50;
const POLL_MS_MAX = 2_000;
/**
 * The deadline for a step that takes seconds on an idle machine. It only guards against a hang, so a
 * machine with ten times more work than cores must not reach it.
 */
export const HANG_MS = 5 * MINUTE_MS;
/** The same for a step of a minute or two, such as an installation, PyTorch or a program in Wine. */
export const LONG_HANG_MS = 20 * MINUTE_MS;

/**
 * Polls `ask` until it returns a value other than `undefined`. Each pause is as long as the last
 * question took, because one that starts a command would otherwise occupy a core for the whole wait.
 *
 * @throws {Error} If that does not happen within `limitMs`.
 */
export async function eventually<T>(
  what: string,
  ask: () => T | undefined | Promise<T | undefined>,
  limitMs: number,
): Promise<T> {
  const deadline = performance.now() + limitMs;
  for (;;) {
    const askedAt = performance.now();
    const found = await ask();
    if (found !== undefined) return found;
    if (performance.now() > deadline) {
      throw new Error(`Expected ${what} within ${limitMs} ms, got nothing`);
    }
    const pauseMs = Math.min(Math.max(performance.now() - askedAt, POLL_MS), POLL_MS_MAX);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** @throws {Error} If `holds` does not become true within {@linkcode HANG_MS}. */
export async function waitFor(
  what: string,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  await eventually(what, async () => await holds() || undefined, HANG_MS);
}
