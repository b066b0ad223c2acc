/** Cleans up text that people have pasted, and quotes it safely in error messages. */

const QUOTE_PAIRS = ['""', "''", "``", "“”", "‘’", "„“", "«»"];
/** An invite, even a damaged one. Paths such as `sleap1.4_models` and `sleap1.slp` do not match. */
const INVITE = /[Ss]leap\d{1,4}\.(?:A[\w-]{2}7I[\w-]*|[A-Za-z][\w-]{6,}(?![\w./\\-]))/g;
const PASTE_PROBLEMS: readonly (readonly [RegExp, string])[] = [
  [/^```/, "Remove the Markdown fences (```)"],
  [/^\s*\/\//, "Remove the // comment"],
  [/^[\w ".-]*(?:[:=] ?)?[\u00a0\u200b\u202f\u3000]/, "Retype the non-breaking or invisible space"],
  [/^[\w ".-]*(?:[:=] ?\[?)?[“”‘’„]/, "Replace the curly quotes with straight ones"],
];
/** Characters of a value that an error message repeats. */
const QUOTED_LENGTH_MAX = 80;

/** Removes surrounding white space and one pair of straight or typographic quotes. */
export function unquote(text: string): string {
  const trimmed = text.trim();
  const isQuoted = trimmed.length > 1 && QUOTE_PAIRS.includes(`${trimmed[0]}${trimmed.at(-1)}`);
  return isQuoted ? trimmed.slice(1, -1) : trimmed;
}

/** Finds the first line with a leftover of copying from a web page or chat, to explain a syntax error. */
export function pasteProblem(
  text: string,
): { readonly line: number; readonly reason: string } | undefined {
  for (const [index, line] of text.split("\n").entries()) {
    const reason = PASTE_PROBLEMS.find(([pattern]) => pattern.test(line))?.[1];
    if (reason !== undefined) return { line: index + 1, reason };
  }
  return undefined;
}

/** Whether the text contains an invite, or the beginning of one. */
export function containsInvite(text: string): boolean {
  return text.search(INVITE) !== -1;
}

/** Hides invites and the passwords of URLs, which people paste into the wrong place. */
export function hideSecrets(text: string): string {
  return text.replace(INVITE, "[invite]")
    .replace(/:\/\/[^\s/]{1,512}@/g, "://[hidden]@");
}

/** Prepares an error message for printing: hides secrets, and cuts words longer than any path. */
export function safeMessage(message: string): string {
  return hideSecrets(message).replace(
    /\S{1024,}/g,
    (word) => `${word.slice(0, QUOTED_LENGTH_MAX)}…`,
  );
}

/** Quotes a user's value for an error message: on one line, shortened, and without secrets. */
export function quote(text: string): string {
  const safe = hideSecrets(text).replace(/\p{Cc}/gu, " ");
  const isLong = safe.length > QUOTED_LENGTH_MAX;
  return `"${isLong ? `${safe.slice(0, QUOTED_LENGTH_MAX).toWellFormed()}…` : safe}"`;
}
