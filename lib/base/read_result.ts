/**
 * The three results of reading a file or folder. Only a definite absence may lead to a deletion, a new
 * identity or an empty store, because a share that fails looks like one whose files are gone.
 */

export interface Present<Value> {
  readonly state: "present";
  readonly value: Value;
}

/** The file system has answered that nothing has this name. */
export interface Absent {
  readonly state: "absent";
}

/** Something may be there, but cannot be read now. */
export interface Unknown {
  readonly state: "unknown";
  /** A phrase without the path, such as "permission denied". */
  readonly reason: string;
}

export type ReadResult<Value> = Present<Value> | Absent | Unknown;

export const ABSENT: Absent = { state: "absent" };

export function present<Value>(value: Value): Present<Value> {
  return { state: "present", value };
}

export function unknown(reason: string): Unknown {
  return { state: "unknown", reason };
}
