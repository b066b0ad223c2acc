/** Finds the paths in a command line, to expand their wildcards or to make them absolute. */

import { basename } from "node:path";
import type { Usage } from "@optique/core/usage";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { fromStartFolder } from "../../os/start_folder.ts";

const PATH_METAVAR = /^(FILE|FOLDER|PATH)(\|NAME)?$/;

/** An option that takes a value, or the positional arguments. */
interface ValueSlot {
  /** Empty for the positional arguments. */
  readonly option: string;
  readonly metavar: string;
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
  expand: (typed: string, slot: ValueSlot) => readonly string[],
): string[] {
  const slots = new Map(valueSlots(usage, false).map((slot) => [slot.option, slot]));
  const matches = (typed: string, slot: ValueSlot | undefined) => {
    if (slot === undefined || !PATH_METAVAR.test(slot.metavar)) return [typed];
    const paths = expand(typed, slot);
    if (paths.length === 1 || paths.length > 1 && slot.takesMany) {
      // A matched file whose name starts with a dash must not be parsed as an option.
      return paths.map((path) => path !== typed && path.startsWith("-") ? `./${path}` : path);
    }
    throw paths.length === 0
      ? badInput(`Nothing matches ${typed}. Check the path.`)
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

/** Returns `args` with absolute paths. Standard input, programs and the names of models stay. */
export function resolvePathArguments(args: readonly string[], usage: Usage): string[] {
  return expandPathArguments(args, usage, (typed, { metavar }) => {
    if (typed.trim() === "" || typed === "-" || metavar === "PATH") return [typed];
    const path = fromStartFolder(typed);
    const isName = metavar.endsWith("|NAME") && basename(typed) === typed && !isVisibleSync(path);
    return [isName ? typed : path];
  });
}

function valueSlots(usage: Usage, takesMany: boolean): ValueSlot[] {
  return usage.flatMap((term): ValueSlot[] => {
    if (term.type === "exclusive") return term.terms.flatMap((one) => valueSlots(one, takesMany));
    if ("terms" in term) return valueSlots(term.terms, takesMany || term.type === "multiple");
    if (!("metavar" in term) || term.metavar === undefined) return [];
    const slot = { metavar: term.metavar, takesMany };
    return (term.type === "option" ? term.names : [""]).map((option) => ({ ...slot, option }));
  });
}
