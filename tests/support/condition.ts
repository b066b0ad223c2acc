/** Polls conditions with a deadline, and provides temporary folders for tests. */

import { HANG_MS } from "../suites/system/harness/condition.ts";

/** Polls `look` until it returns a value other than `undefined`. */
export async function eventually<T>(
  what: string,
  look: () => T | undefined,
  limitMs = HANG_MS,
): Promise<T> {
  const deadline = performance.now() + limitMs;
  for (;;) {
    const found = look();
    if (found !== undefined) return found;
    if (performance.now() > deadline) throw new Error(`Expected ${what} in time, got none`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** Polls until `holds` returns true. */
export async function until(what: string, holds: () => boolean, limitMs?: number): Promise<void> {
  await eventually(what, () => holds() ? true : undefined, limitMs);
}

/** Runs `body` with a temporary folder, and removes it afterwards. */
export async function withFolder<T>(body: (folder: string) => T | Promise<T>): Promise<T> {
  const folder = await Deno.makeTempDir();
  try {
    return await body(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
