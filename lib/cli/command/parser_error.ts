/** Rewords the option parser's built-in errors, which Optique can only customize one option at a time. */

const REWRITES: readonly (readonly [RegExp, string])[] = [
  [/Expected a (\S+), but too few arguments\./, "Missing argument $1."],
  [/Expected at least 1 values?, but got only 0\./, "A required argument is missing."],
  [/Expected an? (?:argument|option), but got end of input\./, "A required argument is missing."],
  [/Expected an argument, but got an option: (.*)\./, "Unknown option $1."],
  [/Expected a valid integer, but got (.*)\./, "$1 is not a whole number."],
  [/Expected a safe integer .*?, but got (\S+)\. .*/, "$1 has too many digits."],
  [/Expected a valid number, but got (.*)\./, "$1 is not a number. Write it like 0.5."],
  [
    /Expected a value greater than or equal to (.*?), but got (.*)\./,
    "$2 is too small. Use at least $1.",
  ],
  [
    /Expected a value less than or equal to (.*?), but got (.*)\./,
    "$2 is too large. Use at most $1.",
  ],
  [/Expected one of (.*?), but got (.*)\./, "$2 is not valid. The choices are $1."],
];

/** Returns the error in plain English, or unchanged if it needs no rewording. */
export function rewordParserError(text: string): string {
  // Optique has already wrapped the text to the terminal's width.
  const line = text.replaceAll("\n", "");
  const rewrite = REWRITES.find(([pattern]) => pattern.test(line));
  return rewrite === undefined ? text : line.replace(...rewrite);
}
