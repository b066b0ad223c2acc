/** Finds the paths in a command line, and expands their wildcards if the shell has not. */

import type { Usage } from "@optique/core/usage";
import { UsageError } from "../../base/usage_error.ts";

const PATH_METAVAR = /^(FILE|FOLDER|PATH)(\|NAME)?$/;

/** An option that takes a value, or the positional arguments. */
interface ValueSlot {
  readonly isPath: boolean;
  readonly takesMany: boolean;
}

/**
 * Returns `args` with each path replaced by its expansion. An option is repeated for each match.
 *
 * @throws {UsageError} If a pattern matches nothing, or several paths where only one is allowed.
 */
export function expandPathArguments(
  args: readonly string[],
  usage: Usage,
  expand: (typed: string) => readonly string[],
): string[] {
  const slots = new Map(valueSlots(usage, false));
  const matches = (typed: string, slot: ValueSlot | undefined) => {
    if (!slot?.isPath) return [typed];
    const paths = expand(typed);
    if (paths.length === 1 || paths.length > 1 && slot.takesMany) {
      // A matched file whose name starts with a dash must not be parsed as an option.
      return paths.map((path) => path !== typed && path.startsWith("-") ? `./${path}` : path);
    }
    throw paths.length === 0
      ? new UsageError(`Nothing matches ${typed}. Check the path.`, { kind: "bad_input" })
      : new UsageError(`${typed} matches ${paths.length} paths, but only one is allowed. Name it.`);
  };
  const words: string[][] = [];
  let isAfterOptions = false;
  const rest = args.values();
  for (const word of rest) {
    if (isAfterOptions || !word.startsWith("-")) {
      words.push(matches(word, slots.get("")));
      continue;
    }
    isAfterOptions = word === "--";
    const [, name = word, joined] = /^([^=]+)=(.*)$/s.exec(word) ?? [];
    const slot = slots.get(name);
    const value = slot === undefined ? undefined : joined ?? rest.next().value;
    if (value === undefined) words.push([word]);
    else if (joined === undefined) words.push(matches(value, slot).flatMap((one) => [name, one]));
    else words.push(matches(value, slot).map((one) => `${name}=${one}`));
  }
  return words.flat();
}

/** Options by name, and the last positional argument under the empty name. */
function valueSlots(usage: Usage, takesMany: boolean): [string, ValueSlot][] {
  return usage.flatMap((term): [string, ValueSlot][] => {
    if (term.type === "exclusive") return term.terms.flatMap((one) => valueSlots(one, takesMany));
    if ("terms" in term) return valueSlots(term.terms, takesMany || term.type === "multiple");
    if (!("metavar" in term) || term.metavar === undefined) return [];
    const slot = { isPath: PATH_METAVAR.test(term.metavar), takesMany };
    return (term.type === "option" ? term.names : [""]).map((name) => [name, slot]);
  });
}
