/** Defines the error that a referee throws. */

/** A violated invariant. */
export class Violation extends Error {}
