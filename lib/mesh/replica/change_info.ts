/** A decoded change as plain values, independent of Automerge. */

import type { ChangeLayout } from "./change_layout.ts";

/** One operation of a change. */
export interface Operation {
  /** `<counter>@<actor>`. If the operation creates an object, this is also the object's ID. */
  readonly id: string;
  readonly action: string;
  /** The object written to: `_root`, or `<counter>@<actor>`. */
  readonly object: string;
  /** The key in a map. It is empty in a list. */
  readonly key: string;
  /** In a list, the ID of the item that it changes, or after which it inserts one. */
  readonly listPosition: string | undefined;
  readonly isInsertion: boolean;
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
  readonly chunk: Uint8Array;
  readonly layout: ChangeLayout;
  readonly actor: string;
  readonly seq: number;
  readonly hash: string;
  readonly deps: readonly string[];
  /** The counter of its first operation. */
  readonly startOp: number;
  readonly operations: readonly Operation[];
}
