/** Shortens a list of names for one line of text. */

/** Maximum number of names in one sentence. */
const NAMED_MAX = 5;

/** Returns the first names and the number of the others, as in `a, b, c, d, e and 2 more`. */
export function someNames(names: readonly string[]): string {
  const first = names.slice(0, NAMED_MAX).join(", ");
  return names.length > NAMED_MAX ? `${first} and ${names.length - NAMED_MAX} more` : first;
}
