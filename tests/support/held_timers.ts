/** Lets a test decide when a deadline expires, so that the speed of the machine does not matter. */

import { HOUR_MS } from "../../lib/base/time.ts";

type Timer = ReturnType<typeof setTimeout>;

/** The timers of one duration. Disposal restores the global timer functions. */
export interface HeldTimers extends Disposable {
  /** The number of timeouts that have neither fired nor been cleared. */
  readonly pending: number;
  /** Fires the pending timeouts, and then each interval once. */
  fire(): void;
}

/** Holds back each new timeout or interval of exactly `delayMs`. All others run as usual. */
export function holdTimers(delayMs: number): HeldTimers {
  const timeouts = new Map<Timer, () => void>();
  const intervals = new Map<Timer, () => void>();
  const { setTimeout, clearTimeout, setInterval, clearInterval } = globalThis;
  const holding =
    (set: typeof setInterval, held: typeof timeouts) =>
    (callback: () => void, ms?: number, ...rest: []) => {
      if (ms !== delayMs) return set(callback, ms, ...rest);
      const timer = set(callback, HOUR_MS);
      held.set(timer, callback);
      return timer;
    };
  const clear = (timer: Timer) => {
    for (const held of [timeouts, intervals]) held.delete(timer);
    clearTimeout(timer);
  };
  Object.assign(globalThis, {
    setTimeout: holding(setTimeout, timeouts),
    setInterval: holding(setInterval, intervals),
    clearTimeout: clear,
    clearInterval: clear,
  });
  return {
    get pending() {
      return timeouts.size;
    },
    fire() {
      for (const [timer, callback] of [...timeouts]) {
        clear(timer);
        callback();
      }
      for (const callback of [...intervals.values()]) callback();
    },
    [Symbol.dispose]() {
      Object.assign(globalThis, { setTimeout, clearTimeout, setInterval, clearInterval });
    },
  };
}
