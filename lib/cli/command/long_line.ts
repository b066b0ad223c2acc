/**
 * Keeps the parsing of long command lines linear. Optique tries every option on every word and
 * copies its state each time, so a long list of files is passed through it as one word.
 */

/** No word of a command line can contain this. */
const SEPARATOR = "\0";
/**
 * Leading words of a list that are not packed, since they may be an option's value or a command's
 * single arguments.
 */
const UNPACKED_WORDS = 4;

/** Joins the tail of each list of positional arguments into one word. */
export function packArguments(args: readonly string[]): string[] {
  const groups: string[][] = [];
  let listLength = 0;
  let isAfterOptions = false;
  for (const word of args) {
    const isPositional = word.trim() !== "" && (isAfterOptions || !word.startsWith("-"));
    isAfterOptions ||= word === "--";
    listLength = isPositional ? listLength + 1 : 0;
    if (listLength > UNPACKED_WORDS + 1) groups.at(-1)?.push(word);
    else groups.push([word]);
  }
  return groups.map((group) => group.join(SEPARATOR));
}

/** Splits the packed words in the lists of a parse result. */
export function unpackArguments<T extends object>(flags: T): T {
  const split = (item: unknown): unknown[] =>
    typeof item === "string" ? item.split(SEPARATOR) : [item];
  const lists = Object.entries(flags)
    .flatMap(([key, value]) => Array.isArray(value) ? [[key, value.flatMap(split)]] : []);
  return { ...flags, ...Object.fromEntries(lists) };
}
