/** Describes errors in a training configuration. */

import type { ConfigSettings } from "./legacy_config.ts";

/** An error in a configuration, with its line. */
export interface ConfigFault {
  /** Counted from 1. */
  readonly line: number;
  readonly message: string;
}

/** Maximum length of a value in a message. */
const SHOWN_MAX = 200;

/** Formats a configuration value for a message. */
export function describe(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  if (typeof value === "object" && value !== null) return "a section";
  return (typeof value === "string" ? JSON.stringify(value) : String(value)).slice(0, SHOWN_MAX);
}

/** Returns the error for a section in which none or several of the alternatives are filled in. */
export function choiceFault(
  read: ConfigSettings,
  path: readonly string[],
  filled: readonly string[],
): ConfigFault {
  const problem = filled.length === 0
    ? "is empty. Fill in one of its sections."
    : `has ${
      filled.join(" and ").slice(0, SHOWN_MAX)
    } filled in. Keep one, and set the others to null.`;
  return { line: read.lineOf(path), message: `${read.keyOf(path)} ${problem}` };
}
