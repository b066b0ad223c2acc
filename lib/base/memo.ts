/** Spares a computation whose arguments are the very same as last time. */

/**
 * Wraps `compute`, which must depend on its arguments alone, so that it runs only when one of them is
 * another object or value than in the last call.
 *
 * @example
 * ```ts
 * import { memoizeLast } from "./memo.ts";
 * import { equal, notEqual } from "node:assert/strict";
 * const boxed = memoizeLast((value: number) => [value]);
 * equal(boxed(1), boxed(1));
 * notEqual(boxed(1), boxed(2));
 * ```
 */
export function memoizeLast<Args extends readonly unknown[], Result>(
  compute: (...args: Args) => Result,
): (...args: Args) => Result {
  let last: { readonly args: Args; readonly result: Result } | undefined;
  return (...args) => {
    if (last === undefined || !haveSameItems(args, last.args)) {
      last = { args, result: compute(...args) };
    }
    return last.result;
  };
}

/** Whether both hold the very same objects or values, in the same order. */
export function haveSameItems(one: readonly unknown[], other: readonly unknown[]): boolean {
  return one.length === other.length && one.every((item, index) => item === other[index]);
}
