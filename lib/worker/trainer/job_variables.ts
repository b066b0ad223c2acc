/** Builds a job's environment from the worker's, and tells which secrets that leaves out. */

import { variableKey, type Variables, withVariables } from "../../os/platform/environment.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import {
  INHERITED_BY_PYTHON,
  isListed,
  withoutSecret,
} from "../../sleap/runner/inherited_variable.ts";
import type { EnvironmentPlan } from "../../sleap/runner/runner_command.ts";

/** Returns the environment of a job's process, given the worker's environment `own`. */
export function jobVariables(
  plan: EnvironmentPlan,
  own: Variables,
  platform = PLATFORM,
): Record<string, string> {
  const { set = {}, unset = [] } = plan.wrapper ?? {};
  const inherited = listedVariables(plan, own, platform)
    .filter(({ name }) => !unset.includes(variableKey(name, platform)))
    .flatMap(({ name, seen }) => seen === undefined ? [] : [[name, seen] as const]);
  const wrapped = withVariables(Object.fromEntries(inherited), set, platform);
  return withVariables(wrapped, plan.set, platform);
}

/** Tells the worker's owner how to give jobs the secrets that a trainer lacks, if there are any. */
export function withheldAdvice(passed: readonly string[], own: Variables): string | undefined {
  const names = listedVariables({ inherit: INHERITED_BY_PYTHON, passed }, own, PLATFORM)
    .filter(({ name, seen }) => seen !== own[name])
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  return `the password or token in ${
    names.toSorted().join(", ")
  } is kept from jobs; if they need ` +
    "it, and every member may read it, name the variable in the setting worker.pass_variables";
}

/** Returns the variables that a plan's patterns match, each with the value that a job sees. */
function listedVariables(
  { inherit, passed = [] }: Pick<EnvironmentPlan, "inherit" | "passed">,
  own: Variables,
  platform: typeof PLATFORM,
): { readonly name: string; readonly seen: string | undefined }[] {
  const key = (name: string) => variableKey(name, platform);
  const patterns = [...inherit, ...passed].map(key);
  const named = passed.map(key);
  return Object.entries(own)
    .filter(([name]) => isListed(key(name), patterns))
    .map(([name, value]) => ({
      name,
      seen: named.includes(key(name)) ? value : withoutSecret(name, value),
    }));
}
