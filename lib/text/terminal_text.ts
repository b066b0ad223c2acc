/** Sanitizes untrusted text for a terminal, and measures, truncates and wraps it. */

import { decodeNames } from "./name_encoding.ts";
import { unicodeWidth } from "./unicode_width.cjs";

/** Characters that move the cursor, change colours, hide text or reverse its direction. */
const HARMFUL =
  // deno-lint-ignore no-control-regex -- control characters are what is sought
  /[\u0000-\u001f\u007f-\u009f\u2028\u2029\ufff9-\ufffb\ud800-\udfff]|(?!\p{Variation_Selector})\p{Default_Ignorable_Code_Point}/gu;
/** Escape sequences that colour text, move the cursor (ECMA-48 5.4) or set the window title. */
const SEQUENCE =
  // deno-lint-ignore no-control-regex -- control characters are what is sought
  /(?:\u001b\[|\u009b)[0-?]*[ -/]*[@-~]|\u001b\][^\u0007\u001b]*(?:\u0007|\u001b\\)/g;
const PRINTABLE_ASCII = /^[ -~]*$/;
/**
 * Text with one column per character, which needs no Unicode tables: printable ASCII, Latin letters,
 * and the punctuation and bars that commands print.
 */
const NARROW = /^[ -~¡-¬¯-ſ–-…→−─-▟✓]*$/;
/** Persian and Indic scripts spell words with joiners between letters. */
const SPELLING = /^[\u0620-\u0dff][\u200c\u200d][\u0620-\u0dff]$/;
/**
 * Maximum combining marks per letter. Burmese needs five, and more would overlap neighbouring
 * lines.
 */
const MARKS_MAX = 5;

/**
 * Puts `text` on one line, strips escape sequences, and replaces other invisible characters with
 * `�`. Encoded names are decoded, here and in {@linkcode jsonText}.
 */
export function cleanText(text: string): string {
  const decoded = decodeNames(text);
  if (PRINTABLE_ASCII.test(decoded)) return decoded;
  return decoded.replace(SEQUENCE, "").replaceAll("\t", " ").replace(/\r?\n/g, " ")
    .replace(
      HARMFUL,
      (letter, at: number, all: string) => SPELLING.test(all.slice(at - 1, at + 2)) ? letter : "�",
    )
    .replace(/(\p{Mark}+)/gu, (marks) => Array.from(marks).slice(0, MARKS_MAX).join(""));
}

/**
 * Serializes `value` as one line of JSON. Harmful characters are escaped, which does not change the
 * parsed value.
 */
export function jsonText(value: unknown): string {
  return escapeHarmful(
    JSON.stringify(value, (_, part) => typeof part === "string" ? decodeNames(part) : part),
  );
}

/** JSON with its harmful characters escaped. */
export function escapeHarmful(json: string): string {
  return json.replace(
    HARMFUL,
    (letter) =>
      letter.split("").map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
        .join(""),
  );
}

/** Returns the width of sanitized text in columns. */
export function widthOf(text: string): number {
  return NARROW.test(text) ? text.length : unicodeWidth(text);
}

/** Truncates sanitized text to `columns`, ending with `…` if anything was cut. */
export function fitText(text: string, columns: number): string {
  if (widthOf(text) <= columns) return text;
  let kept = "";
  let width = 0;
  const letters = NARROW.test(text)
    ? text
    : Array.from(new Intl.Segmenter().segment(text), ({ segment }) => segment);
  for (const letter of letters) {
    width += widthOf(letter);
    if (width > columns - 1) break;
    kept += letter;
  }
  return columns < 1 ? "" : `${kept}…`;
}

/** Wraps sanitized text at word boundaries with a hanging indent. Longer words are not broken. */
export function wrapText(text: string, columns: number): string[] {
  const [first = "", ...words] = text.split(/(?<=\S) /);
  const lines = [first];
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`;
    if (widthOf(longer) <= columns) lines[lines.length - 1] = longer;
    else lines.push(`  ${word}`);
  }
  return lines;
}

const STYLES = { bold: 1, dim: 2, red: 31, green: 32, yellow: 33, cyan: 36 } as const;
/** A terminal text style. */
export type Style = keyof typeof STYLES;

/** Applies `style` if the terminal supports colour. */
export function paint(text: string, style: Style, isColored: boolean): string {
  return isColored && text !== "" ? `\u001b[${STYLES[style]}m${text}\u001b[0m` : text;
}
