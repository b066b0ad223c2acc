/** The error for a request that the user can correct. */

/** Why a request was not carried out. */
export type UsageErrorKind =
  /** An option or a setting is wrong. */
  | "usage"
  /** An input file cannot be used. */
  | "bad_input"
  /** The user pressed Ctrl-C at a prompt. */
  | "interrupted";

/** A wrong option or input file. The message names the problem and the next step. */
export class UsageError extends Error {
  override readonly name = "UsageError";
  readonly kind: UsageErrorKind;

  constructor(message: string, options: ErrorOptions & { readonly kind?: UsageErrorKind } = {}) {
    super(message, options);
    this.kind = options.kind ?? "usage";
  }
}

/** Returns the error for an input file that cannot be used. */
export function badInput(message: string): UsageError {
  return new UsageError(message, { kind: "bad_input" });
}
