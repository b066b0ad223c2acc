/** Checks an invariant of our own code. Input from users and peers is validated, never asserted. */

/** @throws {Error} If the invariant does not hold, which is a bug. */
export function assert(holds: boolean, invariant: string): asserts holds {
  if (!holds) throw new Error(`Broken invariant: ${invariant}`);
}
