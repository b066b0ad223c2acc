/**
 * Measures event loop blocking by counting synchronous calls, which unlike time is the same on
 * every machine.
 */

import { setImmediate } from "node:timers/promises";

/** A step is a synchronous disk call, which blocks the event loop. */
const WAITING = /Sync$/;

/**
 * Returns the most steps that `action` takes in one turn of the event loop.
 *
 * Counts calls on `Deno` and its files, but not on `node:fs`.
 */
export async function stepsInLongestTurn(action: () => Promise<unknown>): Promise<number> {
  let steps = 0;
  let most = 0;
  const restore = [Deno, Deno.FsFile.prototype].flatMap((owner) =>
    Object.getOwnPropertyNames(owner).filter((name) => WAITING.test(name)).map((name) => {
      const original = Reflect.get(owner, name);
      const counted = function (this: unknown, ...given: unknown[]): unknown {
        most = Math.max(most, ++steps);
        return Reflect.apply(original, this, given);
      };
      Reflect.set(owner, name, counted);
      return () => Reflect.set(owner, name, original);
    })
  );
  const over = new AbortController();
  const turns = (async () => {
    while (!over.signal.aborted) {
      await setImmediate();
      steps = 0;
    }
  })();
  try {
    await action();
  } finally {
    over.abort();
    await turns;
    for (const each of restore) each();
  }
  return most;
}
