/** Works out which variables a wrapper script sets and removes, so that jobs can get the same. */

import { isListed, withoutSecret } from "../../sleap/runner/inherited_variable.ts";
import type { WrapperVariables } from "../../sleap/runner/runner_command.ts";
import type { ProcessVariables } from "./sandbox_view.ts";

/** A shell's own state and functions are of no use to Python, and our variables may hold the invite. */
const LEFT_OUT = ["_", "PWD", "OLDPWD", "SHLVL", "BASH_FUNC_*", "SLEAP_RTC_*"];

/** One start of sleap-nn through a wrapper script. */
export interface WrapperStart {
  /** The environment that the script got. */
  readonly before: ProcessVariables;
  /** The environment that it gave to sleap-nn. */
  readonly after: ProcessVariables;
  /** The script's text. */
  readonly script: string;
  /** The folder in which it ran, which no longer exists. */
  readonly folder: string;
  /** The setting `worker.pass_variables`. */
  readonly passed: readonly string[];
}

/**
 * Returns the changes, and the names of the variables whose secrets jobs do not get.
 *
 * The script runs outside the sandbox, where a login shell's profile may export any token.
 * A secret therefore passes only if the settings name it, or the script, which jobs can read anyway.
 */
export function wrapperVariables(
  { before, after, script, folder, passed }: WrapperStart,
): WrapperVariables & { readonly withheld: readonly string[] } {
  const named = new Set([...passed, ...script.match(/\w+/g) ?? []]);
  const set: Record<string, string> = {};
  const withheld: string[] = [];
  for (const [name, value] of Object.entries(after)) {
    if (value === before[name] || isListed(name, LEFT_OUT) || value.includes(folder)) continue;
    const seen = named.has(name) ? value : withoutSecret(name, value);
    if (seen !== undefined) set[name] = seen;
    if (seen !== value) withheld.push(name);
  }
  const unset = Object.keys(before).filter((name) => !(name in after));
  return { set, unset, withheld };
}
