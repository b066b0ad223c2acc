/** A decoded change as plain values, independent of Automerge. */

/** One operation of a change. */
export interface Operation {
  /** `<counter>@<actor>`. If the operation creates an object, this is also the object's ID. */
  readonly id: string;
  readonly action: string;
  /** The object written to: `_root`, or `<counter>@<actor>`. */
  readonly object: string;
  /** A map key, or the ID of a list item. */
  readonly key: string;
  readonly value: unknown;
  /** The IDs of the operations that it overwrites. */
  readonly pred: readonly string[];
}

/**
 * Shortens a hash for use between peers, since a heartbeat lists one per worker. An author that
 * constructs a collision can hide only its own change.
 */
export function versionName(hash: string): string {
  return hash.slice(0, 16);
}

/** A decoded change. */
export interface ChangeInfo {
  readonly actor: string;
  readonly seq: number;
  readonly hash: string;
  readonly deps: readonly string[];
  /** How many compactions preceded it. Releases without compaction omit it. */
  readonly generation: number | undefined;
  /** The counter of its first operation. */
  readonly startOp: number;
  readonly operations: readonly Operation[];
}
