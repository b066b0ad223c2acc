/** Polls a condition until a deadline. */

const POLL_MS = 50;
/** A deadline that only guards against a hang, so a busy machine must not reach it. */
export const HANG_MS = 120_000;

/**
 * Polls `ask` until it returns a value other than `undefined`.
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
    const found = await ask();
    if (found !== undefined) return found;
    if (performance.now() > deadline) {
      throw new Error(`Expected ${what} within ${limitMs} ms, got nothing`);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** @throws {Error} If `holds` does not become true within {@linkcode HANG_MS}. */
export async function waitFor(
  what: string,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  await eventually(what, async () => await holds() || undefined, HANG_MS);
}
