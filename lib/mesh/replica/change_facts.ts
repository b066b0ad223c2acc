/** What a change of the room state says, as plain values. Knows no Automerge. */

/** One operation of a change. */
export interface Operation {
  /** `<counter>@<actor>`: also the object that it makes, where it makes one. */
  readonly id: string;
  readonly action: string;
  /** The object written to: `_root`, or `<counter>@<actor>`. */
  readonly object: string;
  /** A name in a map, or the id of an item in a list. */
  readonly key: string;
  readonly value: unknown;
  /** The operations that it replaces, by their ids. */
  readonly pred: readonly string[];
}

/**
 * What a version is called among peers: each heartbeat names one for every worker, and a whole hash is long.
 * Whoever takes the pains to make two of one name hides a change of its own, and nobody else's.
 */
export function versionName(hash: string): string {
  return hash.slice(0, 16);
}

/** What a change says of itself. */
export interface ChangeFacts {
  readonly actor: string;
  readonly seq: number;
  readonly hash: string;
  readonly deps: readonly string[];
  /** How often its author's history was compacted before it; versions that never compact do not say. */
  readonly generation: number | undefined;
  /** The counter of its first operation. */
  readonly startOp: number;
  readonly operations: readonly Operation[];
}
